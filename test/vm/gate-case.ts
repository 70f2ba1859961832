/**
 * Runs this tree's compiled kernel tests in the guest, to test the gate and the reading of kernel state on Linux 6.1,
 * which has no owner flag.
 */
import { assertThat, type VmCase, type VmFixture } from './case.js';

const TESTS_WITHIN_MS = 560_000;

/**
 * Selects the gate tests by title. It omits the tests that repeat a stop a hundred times, and the one with 500
 * addresses, which an emulated processor cannot write within `renewLateMax`.
 */
const GATE =
  'starts closed|only for owned addresses|stale neighbor entry|behind DNAT becomes|connect to it as a client|nft\\(8\\)|other nftables tables|closed state after .nft flush ruleset|too little time left';

async function runTests(fixture: VmFixture, file: string, names: string): Promise<void> {
  const machine = await fixture.boot('guest');
  const { code, text } = await machine.run(
    `node tests.js ./dist/test/drivers/linux/${file}-kernel.test.js '${names}'`,
    TESTS_WITHIN_MS,
  );
  for (const line of text.split('\n').filter((one) => one.startsWith('ok '))) fixture.report(line);
  assertThat(code === 0, text);
}

export const GATE_CASES: readonly VmCase[] = [
  {
    name: 'gate',
    title: "the gate's own kernel tests on this older kernel",
    run: (fixture) => runTests(fixture, 'gate', GATE),
  },
  {
    name: 'gate-passing',
    title: 'forwarded traffic passes a closed gate, including in a VRF and through IPVS',
    run: (fixture) => runTests(fixture, 'gate-passing', ''),
  },
];
