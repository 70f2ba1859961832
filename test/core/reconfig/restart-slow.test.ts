/** Tests restarts with a grace period (rules U1 to U3) in each kind of cluster. */

import { expect, test } from 'vitest';
import { labAddress, ETCD_QUORUM, packageConfig, createChangeFixture, THREE_NODES } from './fixture.js';

const TWO = ['alpha', 'beta'];
const KINDS = {
  'three nodes': {},
  'two nodes and an arbiter': { nodes: TWO, cluster: { quorum: ETCD_QUORUM } },
  'quorum: none': { nodes: TWO, cluster: { quorum: 'none' } },
};

test.each(Object.entries(KINDS))(
  'U2: with %s, restarting daemons twice for 8 s each loses no packets',
  async (_, kind) => {
    const fixture = await createChangeFixture({}, kind);
    for (const node of [...TWO, ...TWO]) {
      await fixture.inflict(`slow-restart ${node} 8s`);
      await fixture.pass(12_000);
    }
    expect(fixture.gaps()).toEqual([]);
    expect(fixture.lab.allOwners(labAddress(100))).toEqual(['alpha']);
  },
);

test('U3: once a restart has completed, a failure of that node fails over at normal speed', async () => {
  const fixture = await createChangeFixture({});
  await fixture.inflict('restart alpha');
  await fixture.pass(2000);
  await fixture.inflict('power-off alpha');
  await fixture.pass(1300);
  expect(fixture.lab.currentOwner(labAddress(100))).toBe('beta');
});

test('while one node is restarting, a failure of another node fails over at normal speed', async () => {
  const nodes = [...THREE_NODES, 'delta'];
  const fixture = await createChangeFixture(
    {},
    { nodes, cluster: { quorum: ETCD_QUORUM, packages: { web: packageConfig(nodes, 100) } } },
  );
  await fixture.inflict('slow-restart delta 10s');
  await fixture.pass(3000);
  expect((await fixture.status('beta')).peers.find(({ node }) => node === 'delta')).toMatchObject({
    isRestarting: true,
  });
  await fixture.inflict('power-off alpha');
  await fixture.pass(1300);
  expect(fixture.lab.currentOwner(labAddress(100))).toBe('beta');
});

test.each([
  ['without a gate', { cluster: { fence: 'none' } }, []],
  [
    'with an edited configuration file',
    { story: { later: { packages: { web: packageConfig(THREE_NODES, 100, 101) } } } },
    ['new-file alpha'],
  ],
])('U1: a restarting daemon does not ask the cluster to postpone failover %s', async (_, kind, faults) => {
  const fixture = await createChangeFixture({}, kind);
  for (const fault of [...faults, 'slow-restart alpha 8s']) await fixture.inflict(fault);
  await fixture.pass(500);
  expect((await fixture.status('beta')).peers.find(({ node }) => node === 'alpha')!.isRestarting).toBeUndefined();
});

test('a configuration change that follows a restart at once waits for the restart to complete instead of being refused', async () => {
  const fixture = await createChangeFixture(
    { more: { packages: { web: packageConfig(['alpha'], 100, 101) } } },
    { nodes: ['alpha'] },
  );
  await fixture.inflict('slow-restart alpha 300ms');
  while ((await fixture.lab.status('alpha')) !== null) await fixture.pass(1);
  while ((await fixture.lab.status('alpha')) === null) await fixture.pass(1);
  expect(await fixture.do('alpha', 'apply more')).toMatchObject({ code: 0, stderr: '' });
});
