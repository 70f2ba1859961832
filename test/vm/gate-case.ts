/**
 * Runs this tree's compiled kernel tests in the guest, to test the gate and the reading of kernel state on Linux 6.1.
 */

import { assertThat, type VmCase, type VmFixture } from './case.js';

interface Selection {
  /** The path of the test file, without its extension. */
  file: string;
  /** Parts of the titles of the tests to run. Each part must match a test. */
  titles: string[];
}

export const GATE_SELECTIONS = {
  // Each test starts Node.js at least once, which is slow to emulate, so only a part of the file runs.
  gate: {
    file: 'test/drivers/linux/gate-kernel.test',
    titles: [
      ...['starts closed', 'only for owned addresses', 'stale neighbor entry', 'behind DNAT becomes'],
      ...['connect to it as a client', 'nft(8)', 'other nftables tables', 'closed state after', 'too little time left'],
    ],
  },
  // The first part matches every test. The others require the tests that a kernel without the feature would skip.
  transit: {
    file: 'test/drivers/linux/gate-transit-kernel.test',
    titles: ['', 'in a VRF', 'address of a VRF', 'behind IPVS'],
  },
  packets: { file: 'test/drivers/linux/gate-packets-kernel.test', titles: [''] },
  clients: { file: 'test/drivers/linux/client-watcher-kernel.test', titles: [''] },
  reload: { file: 'test/drivers/linux/gate-relay-kernel.test', titles: ['survives firewall reloads'] },
} satisfies Record<string, Selection>;

export async function runGateTests(fixture: VmFixture, { file, titles }: Selection): Promise<void> {
  const machine = await fixture.boot('guest');
  // The tests look for these features in /proc, which loads no module.
  await machine.runOrThrow('modprobe -a vrf ip_vs br_netfilter');
  const args = titles.map((title) => `'${title}'`).join(' ');
  const { code, text } = await machine.run(`node tests.js ./dist/${file}.js ${args}`);
  for (const line of text.split('\n').filter((one) => one.startsWith('ok '))) fixture.report(line);
  assertThat(code === 0, text);
}

export const GATE_CASES: readonly VmCase[] = [
  {
    name: 'gate',
    title: "the gate's own kernel tests on this older kernel",
    run: (fixture) => runGateTests(fixture, GATE_SELECTIONS.gate),
  },
  {
    name: 'gate-passing',
    title: 'forwarded traffic passes a closed gate, and the gate works in a VRF and with IPVS',
    run: (fixture) => runGateTests(fixture, GATE_SELECTIONS.transit),
  },
  {
    name: 'gate-reload',
    title: 'a drain survives a firewall reload',
    run: (fixture) => runGateTests(fixture, GATE_SELECTIONS.reload),
  },
];
