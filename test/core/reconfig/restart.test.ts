/** Restarts that are given time (rules U1 to U3), in each kind of cluster. */
import { expect, test } from 'vitest';
import { at, ETCD, on, standOf, THREE } from './stand.js';

const TWO = ['alpha', 'beta'];
const KINDS = {
  'three nodes': {},
  'two nodes and an arbiter': { nodes: TWO, cluster: { quorum: ETCD } },
  'quorum: none': { nodes: TWO, cluster: { quorum: 'none' } },
};

test.each(Object.entries(KINDS))('U2: %s, each restarted twice for 8 s, and no packet is lost', async (_, kind) => {
  const stand = await standOf({}, kind);
  for (const node of [...TWO, ...TWO]) {
    await stand.inflict(`slow-restart ${node} 8s`);
    await stand.pass(12_000);
  }
  expect(stand.gaps()).toEqual([]);
  expect(stand.lab.holders(at(100))).toEqual(['alpha']);
});

test('U3: once the next daemon is there, its death is answered as fast as ever', async () => {
  const stand = await standOf({});
  await stand.inflict('restart alpha');
  await stand.pass(2000);
  await stand.inflict('power-off alpha');
  await stand.pass(1300);
  expect(stand.lab.holder(at(100))).toBe('beta');
});

test('another node that dies meanwhile is answered as fast as ever', async () => {
  const nodes = [...THREE, 'delta'];
  const stand = await standOf({}, { nodes, cluster: { quorum: ETCD, packages: { web: on(nodes, 100) } } });
  await stand.inflict('slow-restart delta 10s');
  await stand.pass(3000);
  expect((await stand.status('beta')).peers.find(({ node }) => node === 'delta')).toMatchObject({ isRestarting: true });
  await stand.inflict('power-off alpha');
  await stand.pass(1300);
  expect(stand.lab.holder(at(100))).toBe('beta');
});

test.each([
  ['without a gate', { cluster: { fence: 'none' } }, []],
  ['with a file that was edited', { story: { later: { packages: { web: on(THREE, 100, 101) } } } }, ['new-file alpha']],
])('U1: no time is asked for %s', async (_, kind, blows) => {
  const stand = await standOf({}, kind);
  for (const blow of [...blows, 'slow-restart alpha 8s']) await stand.inflict(blow);
  await stand.pass(500);
  expect((await stand.status('beta')).peers.find(({ node }) => node === 'alpha')!.isRestarting).toBeUndefined();
});
