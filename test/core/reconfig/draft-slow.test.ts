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
