/** Restarts simulated nodes with an edited file that was never applied (rules F8 and F9). */
import { expect, test } from 'vitest';
import { createChangeFixture, ETCD_QUORUM, labAddress, packageConfig, THREE_NODES } from './fixture.js';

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
