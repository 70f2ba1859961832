/** Tests, on simulated clusters, when a stopping node lends its vote, and how the vote returns. */

import { describe, expect, test } from 'vitest';
import { start, VIP, type Kind } from './simulated-cluster.js';

const WITH_ARBITER = ['alpha', 'beta', '@arbiter'];
const THREE_NODES = ['alpha', 'beta', 'gamma'];

/** Returns a cluster in which the halted alpha has stopped and lent its vote to beta, because of the earlier fault. */
async function startWithLoan(kind: Kind, earlier: string) {
  const cluster = await start(kind);
  const { inject, wait, run, membership } = cluster;
  await inject(earlier);
  await wait(4);
  expect((await run('beta', 'node halt alpha')).code).toBe(0);
  await inject('stop alpha');
  await wait(3);
  expect((await membership()).voters).toEqual(['beta']);
  return cluster;
}

describe('V5: a node that stops in order lends its vote', () => {
  test.each<[Kind, string]>([
    ['etcd', 'arbiter-off'],
    ['an arbiter disk', 'arbiter-off'],
    ['three nodes', 'power-off gamma'],
  ])('if it is halted, with %s, after %s', async (kind, earlier) => {
    const { wait, outages } = await startWithLoan(kind, earlier);
    await wait(3);
    expect(outages()).toEqual([]);
  });

  test('and the halt command says so only then', async () => {
    const { inject, wait, run } = await start('etcd');
    expect((await run('alpha', 'node halt alpha --dry-run')).stdout).not.toContain('lends');
    await inject('arbiter-off');
    await wait(4);
    expect((await run('alpha', 'node halt alpha --dry-run')).stdout).toContain('lends');
  });

  test('if only its daemon restarts', async () => {
    const { inject, wait, membership, outages } = await start('etcd');
    await inject('arbiter-off');
    await wait(4);
    await inject('slow-restart alpha 4s');
    await wait(3);
    expect((await membership()).voters).toEqual(['beta']);
    await wait(5);
    expect([(await membership()).voters, outages()]).toEqual([WITH_ARBITER, []]);
  });

  const ABSENCES: [Kind, string, number, string[]][] = [
    ['etcd', 'arbiter-off', 590, WITH_ARBITER],
    ['etcd', 'arbiter-off', 605, ['beta']],
    ['three nodes', 'power-off gamma', 590, THREE_NODES],
    ['three nodes', 'power-off gamma', 605, ['beta']],
  ];
  for (const [kind, earlier, seconds, voters] of ABSENCES) {
    test(
      `only after ten minutes otherwise: with ${kind}, ${earlier} and ${seconds} s, the voters are ${voters.join(', ')}`,
      { tags: kind === 'three nodes' ? [] : ['release'] },
      async () => {
        const clients = { client: { switch: 'left', addresses: ['10.77.0.50/24'] } };
        const timing = { poll: '2s', heartbeat: '400ms', nodeTimeout: '2s' };
        const { inject, wait, membership } = await start(kind, {}, { timing, clients });
        await inject(earlier);
        await wait(seconds);
        await inject('stop alpha');
        await wait(5);
        expect((await membership()).voters).toEqual(voters);
      },
    );
  }

  test('also if both halted standbys leave at once, and they vote again when they are back', async () => {
    const { inject, heal, wait, run, membership, outages } = await start('three nodes');
    for (const node of ['alpha', 'gamma']) await run('beta', `node halt ${node}`);
    for (const node of ['alpha', 'gamma']) await inject(`stop ${node}`);
    await wait(5);
    for (const node of ['alpha', 'gamma']) await heal(`stop ${node}`);
    await wait(5);
    expect([(await membership()).voters, outages()]).toEqual([THREE_NODES, []]);
  });

  test('and a node that has just failed is not among the remaining voters', async () => {
    const { inject, wait, run, membership, outages } = await start('three nodes');
    await run('beta', 'node halt alpha');
    await inject('power-off gamma');
    await wait(0.7);
    await inject('stop alpha');
    await wait(8);
    expect([(await membership()).voters, outages()]).toEqual([['beta'], []]);
  });

  test('also if it was the active node', async () => {
    const { lab, inject, wait, run, membership } = await start('etcd');
    await inject('arbiter-off');
    await wait(4);
    await run('beta', 'node halt beta');
    await inject('stop beta');
    await wait(8);
    expect([lab.currentOwner(VIP), (await membership('alpha')).voters]).toEqual(['alpha', ['alpha']]);
  });

  test('but not if the others keep the quorum', async () => {
    const { inject, wait, run, membership } = await start('etcd');
    await run('beta', 'node halt alpha');
    await inject('stop alpha');
    await wait(5);
    expect((await membership()).voters).toEqual(WITH_ARBITER);
  });

  test('not if no package runs', async () => {
    const { inject, wait, run, membership } = await start('etcd');
    await run('beta', 'package halt web');
    await run('beta', 'node halt alpha');
    await inject('arbiter-off');
    await wait(4);
    await inject('stop alpha');
    await wait(5);
    expect((await membership()).voters).toEqual(WITH_ARBITER);
  });

  test.each([0, 4])('and not if a site shuts down, with %i s between the nodes', async (seconds) => {
    const { lab, inject, heal, wait } = await start('three nodes');
    for (const node of ['gamma', 'alpha', 'beta']) {
      await inject(`stop ${node}`);
      await wait(seconds);
    }
    await wait(8);
    for (const node of THREE_NODES) await inject(`power-off ${node}`);
    for (const node of ['alpha', 'gamma']) await heal(`power-off ${node}`);
    await wait(6);
    expect(lab.watcher.answering(VIP)).toHaveLength(1);
  });
});

describe('V6: lent votes return', () => {
  test.each<[Kind, string, string, string[]]>([
    ['etcd', 'arbiter-off', 'arbiter-off', WITH_ARBITER],
    ['etcd', 'arbiter-off', 'stop alpha', WITH_ARBITER],
    ['an arbiter disk', 'arbiter-off', 'arbiter-off', WITH_ARBITER],
    ['three nodes', 'power-off gamma', 'power-off gamma', THREE_NODES],
    ['three nodes', 'power-off gamma', 'stop alpha', THREE_NODES],
  ])('with %s after %s, as soon as %s is repaired', async (kind, earlier, repaired, voters) => {
    const { inject, heal, wait, membership, outages } = await startWithLoan(kind, earlier);
    await inject('restart beta');
    await wait(4);
    expect((await membership()).voters).toEqual(['beta']);
    await heal(repaired);
    await wait(6);
    expect([(await membership()).voters, outages()]).toEqual([voters, []]);
  });

  test('so that a voter that was offline throughout can replace the borrower', async () => {
    const { lab, inject, heal, wait } = await startWithLoan('three nodes', 'power-off gamma');
    await heal('stop alpha');
    await wait(5);
    await inject('power-off beta');
    await heal('power-off gamma');
    await wait(6);
    expect(lab.watcher.answering(VIP)).toEqual(['gamma']);
  });

  test('but not to a removed node', async () => {
    const { heal, wait, run, membership } = await startWithLoan('three nodes', 'power-off gamma');
    expect((await run('beta', 'node remove gamma')).code).toBe(0);
    await heal('stop alpha');
    await heal('power-off gamma');
    await wait(6);
    expect((await membership()).voters).toEqual(['alpha', 'beta']);
  });
});

test('E11: two voters that remain of five wait after a boot, because the other three may have been forced', async () => {
  const { lab, inject, heal, wait, run, membership } = await start('five nodes');
  const others = ['gamma', 'delta', 'epsilon'];
  for (const node of ['delta', 'epsilon']) await inject(`power-off ${node}`);
  await wait(4);
  expect((await membership()).voters).toEqual(THREE_NODES);
  for (const node of ['alpha', 'beta']) await inject(`power-off ${node}`);
  for (const node of ['delta', 'epsilon']) await heal(`power-off ${node}`);
  await wait(3);
  expect((await run('gamma', 'cluster run --force')).code).toBe(0);
  await inject(`split alpha,beta|${others.join()}`);
  for (const node of ['alpha', 'beta']) await heal(`power-off ${node}`);
  await wait(5);
  expect([lab.watcher.answering(VIP), (await membership()).waitingFor]).toEqual([['gamma'], 'boot']);
});

describe('E11: the only voter', () => {
  async function reboot({ inject, heal, wait }: Awaited<ReturnType<typeof start>>) {
    await inject('power-off beta');
    await wait(1);
    await heal('power-off beta');
    await wait(5);
  }

  test.each<[Kind, string, string]>([
    ['etcd', 'arbiter-off', 'arbiter-off'],
    ['etcd', 'arbiter-off', 'stop alpha'],
    ['an arbiter disk', 'arbiter-off', 'arbiter-off'],
    ['onArbiterLoss: keep', 'arbiter-off', 'arbiter-off'],
    ['three nodes', 'power-off gamma', 'power-off gamma'],
  ])(
    'waits after a boot with %s after %s, even across a restart, until %s is repaired',
    async (kind, earlier, repaired) => {
      const cluster = await startWithLoan(kind, earlier);
      const { lab, inject, heal, wait, membership } = cluster;
      await reboot(cluster);
      await inject('restart beta');
      await wait(5);
      expect([lab.watcher.answering(VIP), (await membership()).waitingFor]).toEqual([[], 'boot']);
      await heal(repaired);
      await wait(5);
      expect(lab.watcher.answering(VIP)).toEqual(['beta']);
    },
  );

  test('counts a node that has lost its state', async () => {
    const cluster = await startWithLoan('three nodes', 'power-off gamma');
    await cluster.inject('disk-lost gamma');
    await reboot(cluster);
    await cluster.heal('power-off gamma');
    await cluster.wait(5);
    expect(cluster.lab.watcher.answering(VIP)).toEqual(['beta']);
  });

  test('serves after a boot if an operator forces it, and then across a restart', async () => {
    const cluster = await startWithLoan('three nodes', 'power-off gamma');
    const { lab, inject, heal, wait, run } = cluster;
    await reboot(cluster);
    await wait(10);
    expect((await run('beta', 'cluster run --force')).code).toBe(0);
    await inject('stop beta');
    await wait(3);
    await heal('stop beta');
    await wait(4);
    expect(lab.watcher.answering(VIP)).toEqual(['beta']);
  });

  test('does not count removed nodes', async () => {
    const cluster = await startWithLoan('three nodes', 'power-off gamma');
    for (const node of ['alpha', 'gamma']) expect((await cluster.run('beta', `node remove ${node}`)).code).toBe(0);
    await reboot(cluster);
    expect(cluster.lab.watcher.answering(VIP)).toEqual(['beta']);
  });

  test('does not start beside a node that has seen a force, even if they are a majority', async () => {
    const { lab, inject, heal, wait, run, membership } = await startWithLoan('three nodes', 'power-off gamma');
    await inject('power-off beta');
    await heal('power-off gamma');
    await heal('stop alpha');
    await wait(3);
    expect((await run('alpha', 'cluster run --force')).code).toBe(0);
    await wait(2);
    await inject('power-off gamma');
    await heal('power-off beta');
    await wait(6);
    expect([lab.watcher.answering(VIP), (await membership()).waitingFor]).toEqual([[], 'coordinator']);
  });
});
