/** Tests what follows when IPv6 is disabled on a node of a pair that has an IPv4 and an IPv6 virtual IP. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { proposeLeavingWithoutIpv6 } from '../../../../src/core/placement/policies/refused-address.js';
import { serviceStates } from '../../../../src/render/alarm/service-state.js';
import { parseScenario } from '../../../../src/simulation/load.js';
import { startLabAtOnce } from '../../../kit/simulator.js';
import { scenarioKeysOf, VIRTUAL_IP, VIRTUAL_IPV6 } from '../../../matrix/sites.js';

const PROGRAM = {
  exclusive: false,
  resources: [
    ...[VIRTUAL_IP, VIRTUAL_IPV6].map((address) => ({ address, net: 'lan' })),
    { service: ['/bin/sleep', '999'] },
  ],
};

async function start(keys: object = {}) {
  const site = scenarioKeysOf({ nics: ['eth0'], hasIpv6: true, settings: { package: keys } });
  const lab = await startLabAtOnce(
    parseScenario(JSON.stringify({ title: 'IPv6', ...site, steps: [], until: '1s' }), 'ipv6.yaml'),
  );
  lab.network.clients.get('client')!.ports.use([VIRTUAL_IP]);
  const wait = (seconds: number) => lab.runUntil(lab.now() + 1000 * seconds);
  await wait(10);
  return {
    lab,
    wait,
    play: (fault: string, seconds: number) => lab.injectFault(parseFault(fault)).then(() => wait(seconds)),
    status: async (node: string) => (await lab.status(node))!,
    moves: () =>
      lab
        .journal()
        .flatMap(({ event, from, to, cause }) => (event === 'placed' && from && to !== 'halt' ? `${cause} ${to}` : [])),
  };
}

test.for([
  { why: 'it has only addresses', keys: {} },
  { why: 'its program may move', keys: { ...PROGRAM, reachability: { failover: true } } },
])('the package moves if $why, and no other program is blamed', async ({ keys }) => {
  const { lab, play, wait, moves } = await start(keys);
  await play('disable-ipv6 alpha', 6);
  expect([moves(), lab.currentOwner(VIRTUAL_IPV6)]).toEqual([['address-refused beta'], 'beta']);
  await lab.clearFault(parseFault('disable-ipv6 alpha'));
  await wait(3);
  expect(lab.journal()).toContainEqual(expect.objectContaining({ event: 'mended', cause: 'ipv6-enabled' }));
  expect(lab.journal().filter(({ cause }) => cause === 'removed-by-other')).toEqual([]);
});

test.for([
  { why: 'it has a program', keys: PROGRAM, nodes: ['alpha'] },
  { why: 'no node has IPv6', keys: {}, nodes: ['beta', 'alpha'] },
])('if $why, IPv4 stays served, and both nodes report the address until the repair', async ({ keys, nodes }) => {
  const { lab, play, wait, moves, status } = await start(keys);
  for (const node of nodes) await play(`disable-ipv6 ${node}`, 0);
  await wait(14);
  for (const node of ['alpha', 'beta']) {
    const known = await status(node);
    expect(known.packages[0]!.addressesRefused).toEqual([VIRTUAL_IPV6]);
    expect(serviceStates(known)).toMatchObject([
      { cause: 'address', reason: 'the kernel of alpha refuses to add fd77::100' },
    ]);
  }
  expect([moves(), lab.currentOwner(VIRTUAL_IP)]).toEqual([[], 'alpha']);
  await lab.clearFault(parseFault('disable-ipv6 alpha'));
  await wait(2);
  expect([(await status('beta')).packages[0]!.addressesRefused, lab.currentOwner(VIRTUAL_IPV6)]).toEqual([
    undefined,
    'alpha',
  ]);
});

test('a standby without IPv6 is not ready, but takes over the IPv4 address from a dead node', async () => {
  const { play, moves, status } = await start();
  await play('disable-ipv6 beta', 4);
  expect((await status('alpha')).packages[0]!.ready?.blockers).toEqual([
    { code: 'test-failed', node: 'beta', test: 'ipv6' },
  ]);
  await play('power-off alpha', 8);
  expect([moves(), (await status('beta')).packages[0]!.state]).toEqual([['node-lost beta'], 'running']);
});

test('the move is undone if it cuts off the IPv4 clients', async () => {
  const { play, moves } = await start();
  await play('block-port beta 80', 0);
  await play('disable-ipv6 alpha', 25);
  expect(moves()).toEqual(['address-refused beta', 'moved-back alpha']);
});

test('a daemon that does not report on IPv6 is no destination', () => {
  const web = { name: 'web', nodes: ['alpha', 'beta', 'gamma'], resources: [] };
  const alpha = { reportsIpv6: true, failedTests: ['ipv6'], refusedAddresses: [{ package: 'web', lacksIpv6: true }] };
  const snapshot = { nodes: { alpha, beta: { reportsIpv6: false }, gamma: { reportsIpv6: true } } };
  expect(proposeLeavingWithoutIpv6(snapshot as never, web as never, [], 'alpha')?.better).toEqual(['gamma']);
});
