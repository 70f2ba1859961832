/** Tests, on simulated clusters with default timing, that the active node keeps serving when others fail or leave. */

import { describe, expect, test } from 'vitest';
import { start, VIP, type Kind } from './simulated-cluster.js';

describe('H1, H2: the role follows the package', () => {
  test.each<Kind>(['quorum: none', 'etcd', 'onArbiterLoss: keep', 'an arbiter disk', 'three nodes', 'four nodes'])(
    'the loss of the first coordinator then needs no election, with %s',
    async (kind) => {
      const { lab, inject, wait, membership, term, outages } = await start(kind);
      await inject('power-off alpha');
      await wait(5);
      expect(await membership()).toMatchObject({ coordinator: 'beta', term });
      expect(outages()).toEqual([]);
      expect(lab.journal().filter(({ cause }) => cause === 'dual' || cause === 'not-renewed')).toEqual([]);
    },
  );

  test('but it stays with a coordinator that runs a package too', async () => {
    const packages = { web: { addresses: [VIP] }, mail: { addresses: ['10.77.0.110'] } };
    const { wait, membership } = await start('three nodes', {}, { packages });
    await wait(10);
    expect((await membership()).coordinator).toBe('alpha');
  });

  test('a coordinator that stops in order passes the role on with its package', async () => {
    const { lab, inject, wait, membership, term } = await start('three nodes');
    await inject('stop beta');
    await wait(5);
    expect(await membership('alpha')).toMatchObject({ coordinator: lab.currentOwner(VIP), term });
  });
});

describe('D1, D2: a disk that hangs or fails causes no outage while nothing has to move', () => {
  test.each<[Kind, string[]]>([
    ['quorum: none', ['disk-frozen beta', 'power-off alpha']],
    ['etcd', ['disk-frozen beta', 'power-off alpha']],
    ['etcd', ['disk-frozen beta', 'restart alpha']],
    ['onArbiterLoss: keep', ['disk-frozen beta', 'power-off alpha']],
    ['four nodes', ['disk-full beta', 'power-off alpha']],
    ['four nodes', ['disk-frozen alpha', 'disk-frozen gamma', 'power-off delta']],
  ])('%s, %j', async (kind, faults) => {
    const { inject, wait, outages } = await start(kind);
    for (const fault of faults) await inject(fault);
    await wait(10);
    expect(outages()).toEqual([]);
  });

  test('but a package whose service then fails still leaves that node', async () => {
    const { lab, inject, wait } = await start('etcd', { checks: [{ tcp: 80 }] });
    await inject('disk-frozen beta');
    await inject('restart alpha');
    await wait(5);
    expect(lab.currentOwner(VIP)).toBe('beta');
    await inject('service-off beta web');
    await wait(6);
    expect(lab.currentOwner(VIP)).toBe('alpha');
  });
});

test.each<[Kind, number]>([
  ['three nodes', 100],
  ['three nodes', 500],
  ['four nodes', 500],
  ['etcd', 500],
  ['quorum: none', 500],
])(
  'D3: with %s, a failover completes although every disk is %i times slower',
  { tags: 'release' },
  async (kind, times) => {
    const { lab, inject, wait } = await start(kind);
    for (const node of lab.network.daemons.keys()) await inject(`disk-slow ${node} ${times}`);
    await inject('power-off beta');
    await wait(30);
    const owner = lab.currentOwner(VIP);
    expect(owner).toMatch(/alpha|gamma|delta/);
    await wait(15);
    expect(lab.currentOwner(VIP)).toBe(owner);
  },
);

test('A4: a standby that is cut off from the arbiter begins no term', async () => {
  const { inject, heal, wait, membership, term, outages } = await start('etcd');
  await inject('disk-frozen beta');
  await inject('cut alpha.eth0');
  await wait(4);
  await heal('cut alpha.eth0');
  await wait(4);
  expect([(await membership('alpha')).term, outages()]).toEqual([term, []]);
});

describe('O1: the poll frames of a returning first node arrive before its heartbeats', () => {
  async function startReturn() {
    const cluster = await start('quorum: none');
    await cluster.inject('power-off alpha');
    await cluster.wait(4);
    await cluster.inject('close-port beta');
    await cluster.heal('power-off alpha');
    while (!cluster.lab.network.daemons.get('alpha')!.node) await cluster.wait(0.01);
    return cluster;
  }

  test('the last node keeps serving', async () => {
    const { heal, wait, outages } = await startReturn();
    await wait(0.2);
    await heal('close-port beta');
    await wait(5);
    expect(outages()).toEqual([]);
  });

  test('it gives way if the heartbeats stay blocked', async () => {
    const { lab, wait } = await startReturn();
    await wait(0.9);
    expect(lab.watcher.answering(VIP)).toEqual([]);
    await wait(5);
    expect(lab.watcher.answering(VIP)).toEqual(['alpha']);
  });
});

test('A8: a coordinator that fails a required check leaves the arbiter to the node that passes it', async () => {
  const { lab, inject, wait } = await start('etcd', { checks: [{ tcp: 5432, required: true }] });
  await inject('split alpha|beta');
  await wait(3);
  expect(lab.currentOwner(VIP)).toBe('beta');
  await inject('service-off beta web');
  await wait(8);
  expect(lab.currentOwner(VIP)).toBe('alpha');
});

test('S25: a package stays when all nodes have kept losing their leases, whichever recovers first', async () => {
  const { lab, inject, heal, wait } = await start('three nodes');
  for (let i = 0; i < 3; i++) {
    await inject('switch-mute left');
    await wait(1);
    await heal('switch-mute left');
    await wait(2);
  }
  await wait(12);
  expect(lab.journal().filter(({ event, cause }) => event === 'alarm-cleared' && cause === 'node-slow')).toHaveLength(
    3,
  );
  expect(lab.journal().filter(({ cause }) => cause === 'loses-lease')).toEqual([]);
});
