/** Lets a simulated node return alone with a file that is older than the cluster's revision (rule F15). */

import { expect, test } from 'vitest';
import { createChangeFixture, ETCD_QUORUM, labAddress, packageConfig } from './fixture.js';

const TWO = ['alpha', 'beta'];
const MORE = { packages: { web: packageConfig(TWO, 100, 101), mail: packageConfig(TWO, 110) } };

async function startCluster(quorum: object = ETCD_QUORUM) {
  const files = { more: MORE, other: { packages: { web: packageConfig(TWO, 100, 102) } } };
  const fixture = await createChangeFixture(files, { nodes: TWO, cluster: { quorum } });
  return {
    ...fixture,
    owner: (last: number) => fixture.lab.currentOwner(labAddress(last)),
    /** Runs the commands on alpha while beta is off, and then leaves beta alone. */
    async missOnBeta(...commands: string[]) {
      await fixture.inflict('power-off beta');
      await fixture.pass(2000);
      for (const command of commands) {
        expect(await fixture.do('alpha', command)).toMatchObject({ code: 0 });
        await fixture.pass(3000);
      }
      await fixture.inflict('power-off alpha');
      await fixture.heal('power-off beta');
      await fixture.pass(10_000);
      expect((await fixture.status('beta')).file).toMatchObject({
        number: 1,
        state: 'outdated',
        missing: { number: 2 },
      });
    },
    async bringBackAlpha() {
      await fixture.heal('power-off alpha');
      await fixture.pass(6000);
    },
  };
}

test('F15: the alarm outlasts a restart, and the revision returns with the orders for its own packages', async () => {
  const it = await startCluster({ ...ETCD_QUORUM, arbiter: { disk: '/dev/shared' } });
  await it.missOnBeta('apply more', 'package halt mail');
  await it.inflict('restart beta');
  await it.pass(2500);
  expect([it.owner(100), it.owner(101)]).toEqual(['beta', null]);
  expect(await it.alarms('beta')).toContain('file-outdated');
  await it.bringBackAlpha();
  for (const node of TWO) {
    expect((await it.status(node)).file).toMatchObject({ number: 2, state: 'settled' });
    expect(await it.alarms(node)).toEqual([]);
  }
  expect([it.owner(101) !== null, it.owner(110)]).toEqual([true, null]);
  const [alpha, beta] = TWO.map((node) => it.lab.network.daemons.get(node)!.files.onDisk);
  expect([alpha, beta]).toEqual([expect.stringContaining(labAddress(101)), alpha]);
});

test('F15: the node with the revision resumes it alone if the outdated node has failed', async () => {
  const it = await startCluster();
  await it.missOnBeta('apply more');
  await it.inflict('power-off beta');
  await it.bringBackAlpha();
  expect([it.owner(101), (await it.status('alpha')).file?.number]).toEqual(['alpha', 2]);
});

test.each([
  ['first', 'apply more'],
  ['other', 'apply more --confirm 1m'],
])('F15: applying the file "%s" replaces a revision that is missing after "%s"', async (file, missed) => {
  const it = await startCluster();
  await it.missOnBeta(missed);
  expect(await it.do('beta', `apply ${file}`)).toMatchObject({ code: 0 });
  await it.pass(3000);
  expect((await it.status('beta')).file).toMatchObject({ number: 3, state: 'settled' });
  expect(await it.alarms('beta')).not.toContain('file-outdated');
  await it.bringBackAlpha();
  expect(it.running()).toEqual([file, file]);
});

test('F15: a revision that was never confirmed resumes its probation, and is rolled back', async () => {
  const it = await startCluster();
  await it.missOnBeta('apply more --confirm 8s');
  await it.bringBackAlpha();
  expect((await it.status('beta')).file).toMatchObject({ number: 2, state: 'unconfirmed' });
  await it.pass(8000);
  expect(it.running()).toEqual(['first', 'first']);
});

test('F15: a node that rolled back on its own returns to a revision that was confirmed without it', async () => {
  const it = await startCluster();
  expect(await it.do('alpha', 'apply more --confirm 1m')).toMatchObject({ code: 0 });
  await it.pass(3000);
  await it.inflict('cut beta.eth0');
  await it.pass(2000);
  expect(await it.do('alpha', 'apply --keep')).toMatchObject({ code: 0 });
  await it.pass(5000);
  expect((await it.status('beta')).file).toMatchObject({ departs: 'went-back' });
  await it.inflict('power-off alpha');
  await it.heal('cut beta.eth0');
  await it.pass(8000);
  expect([it.owner(101), (await it.status('beta')).file?.number]).toEqual(['beta', 2]);
});

test('E11: a node that missed the revision ends the wait of the only voter after its boot', async () => {
  const cluster = await startCluster({ ...ETCD_QUORUM, onArbiterLoss: 'keep' });
  await cluster.inflict('power-off beta');
  await cluster.pass(4000);
  expect(await cluster.do('alpha', 'apply more')).toMatchObject({ code: 0 });
  for (const fault of ['arbiter-off', 'power-off alpha']) await cluster.inflict(fault);
  await cluster.bringBackAlpha();
  expect((await cluster.status('alpha')).membership).toMatchObject({ waitingFor: 'boot' });
  await cluster.heal('power-off beta');
  await cluster.pass(5000);
  expect(cluster.owner(101)).toBe('alpha');
});
