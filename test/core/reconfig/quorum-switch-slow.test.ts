/** Switches a simulated pair between `quorum: none` and a quorum, and interrupts the switch at each of its steps. */

import { expect, test } from 'vitest';
import type { ClusterState } from '../../../src/core/membership/replication/cluster-state.js';
import { createChangeFixture, ETCD_QUORUM, labAddress, nodesConfig, packageConfig, THREE_NODES } from './fixture.js';

const PAIR = ['alpha', 'beta'];
const NONE = { quorum: 'none', nodes: nodesConfig(PAIR), packages: { web: packageConfig(PAIR, 100) } };
const ALL_VOTERS = ['alpha', 'beta', '@arbiter'];

async function createPair(files: object = { next: { quorum: ETCD_QUORUM } }, options: object = {}) {
  const fixture = await createChangeFixture(files, { nodes: PAIR, cluster: NONE, ...options });
  const stateOf = (node: string) => fixture.lab.network.daemons.get(node)!.node!.state.membership;
  return {
    ...fixture,
    stateOf,
    voters: (node: string) => stateOf(node).record.document!.voters.next.map(({ name }) => name),
    serving: () => fixture.lab.watcher.answering(labAddress(100)),
    /** Runs until the node has such a cluster state, on its disk or not. */
    async until(node: string, isReached: (clusterState: ClusterState) => boolean): Promise<void> {
      for (let i = 0; i < 50_000 && !isReached(stateOf(node).record.document!); i++) await fixture.pass(0.1);
      expect(isReached(stateOf(node).record.document!), 'the step was not reached').toBe(true);
    },
  };
}

test('F10, F13, F14: a pair gets an arbiter and gives it up again, without a lost packet', async () => {
  const pair = await createPair();
  expect(await pair.do('beta', 'apply next')).toMatchObject({ code: 0 });
  await pair.pass(4000);
  expect(PAIR.map(pair.voters)).toEqual([ALL_VOTERS, ALL_VOTERS]);
  expect(await pair.do('beta', 'apply first')).toMatchObject({ code: 0 });
  await pair.pass(4000);
  expect(PAIR.map((node) => [pair.stateOf(node).kind, pair.voters(node).length])).toEqual([
    ['solo', 1],
    ['solo', 1],
  ]);
  expect(pair.gaps()).toEqual([]);
  await pair.inflict('power-off alpha');
  await pair.pass(3000);
  expect(pair.serving()).toEqual(['beta']);
});

test('F10, F13: a pair gets a third node without a lost packet, and then survives the loss of its coordinator', async () => {
  const next = { quorum: undefined, nodes: nodesConfig(THREE_NODES) };
  const pair = await createPair({ next }, { nodes: THREE_NODES, story: { differs: { gamma: next } } });
  await pair.do('alpha', 'apply next');
  await pair.pass(4000);
  expect(THREE_NODES.map(pair.voters)).toEqual([THREE_NODES, THREE_NODES, THREE_NODES]);
  expect(pair.gaps()).toEqual([]);
  await pair.inflict('power-off alpha');
  await pair.pass(3000);
  expect(pair.serving()).toEqual(['beta']);
});

test.each([
  ['the arbiter', { quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.8:2379'] } } } }, /the arbiter/],
  ['the third node', { quorum: undefined, nodes: nodesConfig(THREE_NODES) }, /gamma did not come online/],
])('F11: the change is rolled back without a lost packet if %s does not answer', async (_, next, why) => {
  const pair = await createPair({ next });
  await pair.do('alpha', 'apply next');
  await pair.pass(14_000);
  expect((await pair.status('beta')).file).toMatchObject({
    number: 3,
    state: 'settled',
    why: expect.stringMatching(why) as unknown,
  });
  expect(pair.running()).toEqual(['first', 'first']);
  expect(pair.gaps()).toEqual([]);
});

test('F10: the switch is refused while a node is offline', async () => {
  const pair = await createPair();
  await pair.inflict('power-off beta');
  await pair.pass(2000);
  expect(JSON.stringify(await pair.do('alpha', 'apply next'))).toMatch(/requires all nodes to be online/);
  expect(pair.running(['alpha'])).toEqual(['first']);
});

test('F10: either node still takes over alone during the probation', async () => {
  const pair = await createPair();
  await pair.do('alpha', 'apply next');
  await pair.pass(500);
  expect(pair.running()).toEqual(['next', 'next']);
  await pair.inflict('power-off alpha');
  await pair.pass(2000);
  expect(pair.serving()).toEqual(['beta']);
});

test.each<[string, (clusterState: ClusterState) => boolean]>([
  ['names the only leader', ({ toQuorum }) => toQuorum?.leader !== undefined],
  ['begins the voter change', ({ voters }) => voters.previous !== undefined],
])('F12, F13: no split brain follows a partition at the moment when the coordinator %s', async (_, isReached) => {
  const pair = await createPair();
  await pair.do('alpha', 'apply next');
  await pair.until('alpha', isReached);
  await pair.until('beta', ({ toQuorum, alone }) => toQuorum?.leader === 'alpha' || !alone);
  await pair.inflict('split alpha|beta');
  // This outlasts the time after which a node rolls back on its own (rule F7).
  await pair.pass(8000);
  expect([pair.serving(), pair.running()]).toEqual([['alpha'], ['next', 'next']]);
  await pair.heal('split alpha|beta');
  await pair.pass(4000);
  expect(PAIR.map(pair.voters)).toEqual([ALL_VOTERS, ALL_VOTERS]);
  expect(pair.lab.overlaps()).toEqual([]);
});

test('F13, F14: a disk arbiter is given up and added again without a lost packet, and then decides a failover', async () => {
  const cluster = { ...NONE, quorum: { arbiter: { disk: '/dev/shared' }, startWait: '200ms' } };
  const pair = await createPair({ none: { quorum: 'none' } }, { cluster });
  for (const file of ['none', 'first']) {
    await pair.do('alpha', `apply ${file}`);
    await pair.pass(3000);
    expect(pair.voters('beta')).toHaveLength(file === 'none' ? 1 : 3);
  }
  expect(pair.gaps()).toEqual([]);
  await pair.inflict('power-off alpha');
  await pair.pass(3000);
  expect(pair.serving()).toEqual(['beta']);
});
