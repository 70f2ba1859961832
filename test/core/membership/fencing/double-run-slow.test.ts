/** Tests, on simulated clusters, the alarm that an exclusive package may have run twice (rule X9). */

import { describe, expect, test } from 'vitest';
import { allowViolation } from '../../../kit/simulator.js';
import { start, VIP } from '../simulated-cluster.js';

const NODES = ['alpha', 'beta', 'gamma'];
const EXCLUSIVE = { exclusive: true, resources: [{ address: VIP, net: 'public' }, { service: ['/usr/bin/database'] }] };

async function startExclusive() {
  const cluster = await start('three nodes', EXCLUSIVE);
  const alarmed = async () => {
    const statuses = await Promise.all(NODES.map((node) => cluster.lab.status(node)));
    return NODES.filter((_, i) => statuses[i]?.alarms.some(({ what }) => what === 'ran-twice'));
  };
  return { ...cluster, alarmed };
}

/** Returns a cluster in which gamma was truthfully forced to run the package, while the other nodes are off. */
async function startForced() {
  const cluster = await startExclusive();
  const { lab, inject, wait, run } = cluster;
  for (const node of ['alpha', 'beta']) await inject(`power-off ${node}`);
  await wait(3);
  const forced = await run('gamma', 'cluster run --force');
  expect([forced.code, forced.stdout]).toEqual([0, expect.stringContaining('baton node fenced beta')]);
  expect((await run('gamma', 'node fenced beta')).code).toBe(0);
  await wait(2);
  expect(lab.watcher.answering(VIP)).toEqual(['gamma']);
  return cluster;
}

describe('X9: the alarm ran-twice', () => {
  test.each([false, true])(
    'follows the boot of a majority that is cut off from a forced node, and stays until it is cleared (stopped since: %s)',
    async (isStopped) => {
      const { lab, inject, heal, wait, run, alarmed } = await startForced();
      await inject('split alpha,beta|gamma');
      for (const node of ['alpha', 'beta']) await heal(`power-off ${node}`);
      await wait(6);
      expect([[...lab.watcher.answering(VIP)].sort(), await alarmed()]).toEqual([['beta', 'gamma'], []]);
      if (isStopped) await inject('power-off beta');
      await wait(3);
      await heal('split alpha,beta|gamma');
      if (isStopped) await heal('power-off beta');
      await wait(6);
      expect([lab.watcher.answering(VIP), await alarmed()]).toEqual([['gamma'], NODES]);

      for (const node of NODES) await inject(`restart ${node}`);
      await wait(5);
      expect(await alarmed()).toEqual(NODES);
      expect((await run('alpha', 'package reset-failed web')).code).toBe(0);
      await wait(3);
      expect(await alarmed()).toEqual([]);
    },
  );

  test('follows a false statement that a node is off', async () => {
    allowViolation('S30', 'the operator declares a node off that still runs the program');
    const { inject, heal, wait, run, alarmed } = await startExclusive();
    await inject('freeze beta');
    await wait(4);
    expect((await run('alpha', 'node fenced beta')).code).toBe(0);
    await heal('freeze beta');
    await wait(5);
    expect(await alarmed()).toEqual(NODES);
    expect((await run('beta', 'package reset-failed web')).code).toBe(0);
    await wait(3);
    expect(await alarmed()).toEqual([]);
  });

  test('is not raised if the missing nodes boot within reach of the forced node', async () => {
    const { lab, heal, wait, membership, alarmed } = await startForced();
    for (const node of ['alpha', 'beta']) await heal(`power-off ${node}`);
    await wait(8);
    expect([(await membership()).voters, lab.watcher.answering(VIP), await alarmed()]).toEqual([NODES, ['gamma'], []]);
  });

  test('is not raised if the majority never started the package', async () => {
    const { lab, inject, heal, wait, run, alarmed } = await startExclusive();
    await run('beta', 'package move web --to gamma');
    for (const node of ['alpha', 'beta']) await inject(`power-off ${node}`);
    await wait(3);
    await run('gamma', 'cluster run --force');
    await inject('split alpha,beta|gamma');
    for (const node of ['alpha', 'beta']) await heal(`power-off ${node}`);
    await wait(6);
    await heal('split alpha,beta|gamma');
    await wait(6);
    expect([lab.watcher.answering(VIP), await alarmed()]).toEqual([['gamma'], []]);
  });

  test('is not raised if an isolated node had stopped the package in time', async () => {
    const { lab, inject, heal, wait, run, alarmed } = await startExclusive();
    await inject('split alpha,gamma|beta');
    await wait(6);
    expect((await run('alpha', 'node fenced beta')).code).toBe(0);
    await heal('split alpha,gamma|beta');
    await wait(5);
    expect([lab.watcher.answering(VIP), await alarmed()]).toEqual([['alpha'], []]);
  });
});

describe('X2: a start under an existing placement', () => {
  const parameters = { device: '/dev/db', directory: '/srv/db', fstype: 'ext4' };
  const DISK = { ocf: { agent: 'ocf:heartbeat:Filesystem', parameters } };
  const startWithDisk = () => start('three nodes', { ...EXCLUSIVE, resources: [DISK, ...EXCLUSIVE.resources] });

  test('waits for a peer that has the disk, says so, and follows the reboot of that peer', async () => {
    const { lab, inject, heal, wait, run } = await startWithDisk();
    for (const node of ['alpha', 'beta']) await inject(`power-off ${node}`);
    await wait(3);
    for (const command of ['cluster run --force', 'node fenced beta']) await run('gamma', command);
    await wait(2);
    await inject('power-off gamma');
    for (const node of ['alpha', 'beta']) await heal(`power-off ${node}`);
    await wait(5);
    expect(lab.watcher.answering(VIP)).toEqual(['beta']);
    // Without alpha's vote, beta cannot win the next election before gamma does.
    await inject('disk-frozen alpha');
    await heal('power-off gamma');
    await wait(2);
    await heal('disk-frozen alpha');
    await wait(6);
    expect(lab.network.hosts.get('gamma')!.keeper.runningPrograms('web')).toEqual([]);
    const alarm = (await lab.status('gamma'))!.alarms.find(({ what }) => what === 'package-down');
    expect(alarm?.details?.['reasons']).toContainEqual({ code: 'unclean', node: 'beta', package: 'web' });
    await inject('power-off beta');
    await heal('power-off beta');
    await wait(5);
    expect(lab.watcher.answering(VIP)).toHaveLength(1);
  });

  test('happens on the same node after all nodes have booted together', async () => {
    const { lab, inject, heal, wait } = await startWithDisk();
    for (const node of NODES) await inject(`power-off ${node}`);
    for (const node of NODES) await heal(`power-off ${node}`);
    await wait(4);
    expect(lab.watcher.answering(VIP)).toEqual(['beta']);
  });

  test('is not needed when the daemons of the active node and a standby restart together', async () => {
    const { inject, wait, outages } = await startWithDisk();
    const before = outages();
    for (const node of ['alpha', 'beta']) await inject(`restart ${node}`);
    await wait(5);
    expect(outages()).toEqual(before);
  });
});
