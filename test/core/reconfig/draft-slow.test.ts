/** Restarts simulated nodes with an edited file that was never applied (rules F8 and F9). */

import { expect, test } from 'vitest';
import { createChangeFixture, ETCD_QUORUM, labAddress, nodesConfig, packageConfig, THREE_NODES } from './fixture.js';

const TWO = ['alpha', 'beta'];

async function startCluster(nodes: string[], more = {}, cluster = {}) {
  const edited = { packages: { web: packageConfig(nodes, 100, 102) }, ...more };
  const fixture = await createChangeFixture({ edited }, { nodes, cluster, story: { later: edited } });
  const restartWithDraft = async (node: string, waitMs = 3000): Promise<void> => {
    for (const fault of ['draft-file', 'restart']) await fixture.inflict(`${fault} ${node}`);
    await fixture.pass(waitMs);
  };
  return { ...fixture, restartWithDraft, owner: (last: number) => fixture.lab.currentOwner(labAddress(last)) };
}

test('F8: a node with a draft stays in the cluster, and takes over with the active configuration', async () => {
  const it = await startCluster(TWO, {}, { quorum: ETCD_QUORUM });
  await it.restartWithDraft('beta');
  expect(it.gaps()).toEqual([]);
  await it.inflict('power-off alpha');
  await it.pass(5000);
  expect([it.owner(100), it.owner(102)]).toEqual(['beta', null]);
});

test.each([
  ['one of three nodes', THREE_NODES, {}, ['gamma'], false],
  ['two of three nodes', THREE_NODES, {}, ['gamma', 'beta'], true],
  ['two of three nodes, if the port changes', THREE_NODES, { port: 5999 }, ['gamma', 'beta'], false],
  ['all three nodes, if the port changes', THREE_NODES, { port: 5999 }, ['gamma', 'beta', 'alpha'], true],
])('F9: a restart of %s', async (_, nodes, more, restarted, isActivated) => {
  const it = await startCluster(nodes, more);
  for (const node of restarted) await it.restartWithDraft(node, 2000);
  await it.pass(5000);
  expect(it.owner(100)).not.toBeNull();
  expect(it.owner(102) !== null).toBe(isActivated);
});

test('F9: a peer that already runs the file counts, as a daemon of an earlier version does', async () => {
  const it = await startCluster(TWO, {}, { quorum: ETCD_QUORUM });
  await it.restartWithDraft('alpha');
  for (const fault of ['new-file', 'restart']) await it.inflict(`${fault} beta`);
  await it.pass(6000);
  expect(it.owner(102)).not.toBeNull();
});

test.each([
  ['two nodes without a quorum', TWO, { quorum: 'none' }],
  ['two nodes with an arbiter', TWO, { quorum: ETCD_QUORUM }],
  ['three nodes', THREE_NODES, {}],
])('F9: a rolling restart of %s applies the file, and interrupts nothing', async (_, nodes, cluster) => {
  const it = await startCluster(nodes, {}, cluster);
  for (const node of nodes) await it.restartWithDraft(node, 1500);
  await it.pass(5000);
  expect([it.owner(102) !== null, it.gaps()]).toEqual([true, []]);
  for (const node of nodes) {
    expect(await it.status(node)).toMatchObject({ file: { number: 2, state: 'settled' }, alarms: [] });
  }
});

test('F6: a node that is already stopping when the file is applied does not fail the probation', async () => {
  const it = await startCluster(THREE_NODES);
  await it.restartWithDraft('alpha');
  await it.restartWithDraft('beta', 0);
  while (!(await it.lab.status('beta'))?.membership?.quorum) await it.pass(10);
  await it.inflict('stop gamma');
  await it.pass(15_000);
  expect((await it.status('alpha')).file).toMatchObject({ number: 2, state: 'settled' });
});

test('F9: a node that was off catches up with the file', async () => {
  const it = await startCluster(THREE_NODES);
  await it.inflict('power-off gamma');
  for (const node of TWO) await it.restartWithDraft(node);
  await it.heal('power-off gamma');
  await it.pass(5000);
  expect(await it.status('gamma')).toMatchObject({ file: { number: 2, state: 'settled' }, alarms: [] });
});

test.each([
  { why: 'is stopped', fault: 'stop gamma', number: 2 },
  { why: 'loses power', fault: 'power-off gamma', number: 3 },
])('F6: a node that $why during the probation leaves revision $number active', async ({ fault, number }) => {
  const it = await startCluster(THREE_NODES);
  await it.restartWithDraft('alpha');
  await it.restartWithDraft('beta', 0);
  while ((await it.lab.status('alpha'))?.file?.state !== 'trial') await it.pass(50);
  await it.inflict(fault);
  await it.pass(15_000);
  expect((await it.status('alpha')).file).toMatchObject({ number, state: 'settled' });
  if (number === 2) return;
  // The file was rolled back, so further restarts neither apply it nor restart with it.
  for (const node of TWO) await it.restartWithDraft(node);
  await it.pass(12_000);
  expect([(await it.status('alpha')).file?.number, it.owner(102)]).toEqual([3, null]);
});

const REFUSALS = [
  { why: 'ends within five minutes', forMs: 20_000, isApplied: true, tags: [] },
  { why: 'lasts longer', forMs: 310_000, isApplied: false, tags: ['release'] },
];
for (const { why, forMs, isApplied, tags } of REFUSALS) {
  test(`F9: a refusal that ${why} is shown, and no restart overrides it`, { tags }, async () => {
    const it = await startCluster(TWO, {}, { quorum: ETCD_QUORUM });
    expect((await it.do('alpha', 'cluster halt --keep-packages')).code).toBe(0);
    for (const node of TWO) await it.restartWithDraft(node);
    await it.pass(forMs);
    const { alarms } = await it.status('alpha');
    expect([it.owner(102), alarms.find(({ what }) => what === 'file-rejected')?.text]).toEqual([
      null,
      expect.stringContaining('maintenance mode'),
    ]);
    await it.do('alpha', 'cluster run');
    await it.pass(5000);
    expect(it.owner(102) !== null).toBe(isApplied);
  });
}

test.each([
  { why: 'the others are gone, so that there is no coordinator', faults: ['power-off gamma', 'power-off delta'] },
  // The cluster has no arbiter. In a cluster without any fault, invariant S25 would object to the joint restart.
  { why: 'the coordinator refuses to remove half of the voters', faults: ['arbiter-off'] },
])('F9: two of four nodes restart with a file that lists only them, if $why', async ({ faults }) => {
  const pair = { nodes: nodesConfig(TWO), quorum: 'none', packages: { web: packageConfig(TWO, 100, 102) } };
  const it = await startCluster([...THREE_NODES, 'delta'], pair);
  for (const fault of faults) await it.inflict(fault);
  for (const node of TWO) await it.restartWithDraft(node);
  await it.pass(15_000);
  for (const node of TWO) expect((await it.status(node)).peers).toHaveLength(1);
});

const ABSENT_ARBITER = { quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.8:2379'] } } } };
const withMissingNic = (nodes: string[], node: string) => ({
  nodes: { ...nodesConfig(nodes), ...nodesConfig([node], { standby: ['eth7'] }) },
});

test.each([
  ['an arbiter that does not answer', TWO, ABSENT_ARBITER, { quorum: 'none' }, TWO],
  [
    'a disk arbiter that does not exist',
    TWO,
    { quorum: { arbiter: { disk: '/dev/shared' } } },
    { quorum: ETCD_QUORUM },
    TWO,
  ],
  [
    'an interface that a node lacks which has not restarted',
    THREE_NODES,
    withMissingNic(THREE_NODES, 'gamma'),
    {},
    TWO,
  ],
  ['an interface that the only node lacks', ['alpha'], withMissingNic(['alpha'], 'alpha'), {}, ['alpha']],
])('F9: a draft with %s is rejected', async (_, nodes, more, cluster, restarted) => {
  const it = await startCluster(nodes, more, cluster);
  for (const node of restarted) await it.restartWithDraft(node);
  await it.pass(2000);
  expect([it.owner(100) !== null, it.owner(102)]).toEqual([true, null]);
  for (const node of restarted) expect(await it.alarms(node)).toEqual(['file-rejected']);
});

test('F9: a rejected draft is checked again at the next restart of any node, and not before', async () => {
  const it = await startCluster(THREE_NODES, { quorum: ETCD_QUORUM });
  await it.inflict('arbiter-off');
  for (const node of TWO) await it.restartWithDraft(node, 2000);
  await it.heal('arbiter-off');
  await it.pass(4000);
  expect([it.owner(102), await it.alarms('alpha')]).toEqual([null, ['file-rejected']]);
  await it.restartWithDraft('gamma', 7000);
  expect([it.owner(102) !== null, await it.alarms('alpha')]).toEqual([true, []]);
});

test('F9: a draft that only baton apply refuses is activated', async () => {
  const it = await startCluster(TWO, { nodes: nodesConfig(['beta', 'alpha']) }, { quorum: 'none' });
  expect((await it.do('alpha', 'apply edited')).code).not.toBe(0);
  for (const node of TWO) await it.restartWithDraft(node);
  await it.pass(4000);
  expect(it.owner(102)).not.toBeNull();
});

test('F8: the restart of a single node activates a file that suits its host', async () => {
  const it = await startCluster(['alpha']);
  await it.restartWithDraft('alpha');
  expect([it.owner(102), await it.alarms('alpha')]).toEqual(['alpha', []]);
});
