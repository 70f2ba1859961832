/**
 * Applies configuration files to a simulated cluster and tests the edge cases of rules F1 to F7. The `file-*` scenarios
 * cover the ordinary cases.
 */

import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { replayRecordings } from '../../../src/simulation/replay/replay.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import {
  addressResource,
  labAddress,
  ETCD_QUORUM,
  nodesConfig,
  packageConfig,
  createChangeFixture,
  THREE_NODES,
} from './fixture.js';

const MORE = { more: { packages: { web: packageConfig(THREE_NODES, 100, 101) } } };
const OTHER = { other: { packages: { web: packageConfig(THREE_NODES, 100, 102) } } };
const TWO = ['alpha', 'beta'];
const all = (name: string | null | undefined, count = 3) => Array.from({ length: count }, () => name);

describe('atomic configuration changes', () => {
  const STEPS_MS = [0, 1, 2, 3, 4, 5, 6, 8, 10, 14, 20, 700, 1520];

  test.each(STEPS_MS)(
    'F2: all nodes end on the same configuration if the coordinator is killed %i ms into an apply and returns 3 s later',
    { tags: 'release' },
    async (ms) => {
      const fixture = await createChangeFixture(MORE);
      const coordinator = await fixture.coordinator();
      await fixture.do(coordinator, 'plan more');
      fixture.ask(coordinator, 'apply more');
      await fixture.pass(ms);
      await fixture.inflict(`kill ${coordinator}`);
      await fixture.pass(3000);
      await fixture.heal(`kill ${coordinator}`);
      await fixture.pass(6000);
      const [name] = fixture.running();
      expect(fixture.running()).toEqual(all(name));
      expect(fixture.lab.currentOwner(labAddress(101)) !== null).toBe(name === 'more');
      if (ms >= 10) expect(name).toBe('more');
      for (const node of THREE_NODES) expect(await fixture.alarms(node)).toEqual([]);
    },
  );

  test('if a node is cut off between validation and commit, the others roll back and the node follows when it reconnects', async () => {
    const fixture = await createChangeFixture(MORE);
    const coordinator = await fixture.coordinator();
    const cut = THREE_NODES.findLast((node) => node !== coordinator)!;
    await fixture.do(coordinator, 'plan more');
    fixture.ask(coordinator, 'apply more');
    await fixture.pass(1);
    await fixture.inflict(`cut ${cut}.eth0`);
    await fixture.pass(14_000);
    expect((await fixture.status(coordinator)).file).toMatchObject({
      number: 3,
      why: `${cut} was unreachable with the new configuration`,
    });
    await fixture.heal(`cut ${cut}.eth0`);
    await fixture.pass(3000);
    expect(fixture.running()).toEqual(all('first'));
    expect((await fixture.status(cut)).file).toMatchObject({ number: 3, state: 'settled' });
    expect(fixture.gaps()).toEqual([]);
  });

  test('baton apply changes nothing without a quorum', async () => {
    const fixture = await createChangeFixture(MORE);
    for (const node of ['beta', 'gamma']) await fixture.inflict(`power-off ${node}`);
    await fixture.pass(2000);
    expect(await fixture.do('alpha', 'apply more')).toMatchObject({ code: 4 });
    expect(fixture.running(['alpha'])).toEqual(['first']);
  });

  test('applying the same file on all nodes at once creates a single revision', async () => {
    const fixture = await createChangeFixture(MORE);
    for (const node of TWO) fixture.ask(node, 'apply more');
    expect(await fixture.do('gamma', 'apply more')).toMatchObject({
      code: 0,
      stdout: 'the configuration is active as revision 2\n',
    });
    await fixture.pass(4000);
    for (const node of THREE_NODES) {
      expect((await fixture.status(node)).file).toMatchObject({ number: 2, state: 'settled' });
    }
  });

  test('F6: a second configuration is rejected while the first can still be rolled back automatically', async () => {
    const fixture = await createChangeFixture({ ...MORE, ...OTHER });
    await fixture.do('alpha', 'apply more');
    expect((await fixture.do('beta', 'apply other')).stderr).toMatch(/revision 2 is still in its probation period/);
    await fixture.pass(3000);
    expect(await fixture.do('beta', 'apply other')).toMatchObject({ code: 0 });
  });

  test(
    'F1: a large configuration file reaches all nodes despite 20 percent packet loss',
    { tags: 'release' },
    async () => {
      const many = Array.from({ length: 300 }, (_, i) => ({
        address: `10.77.${1 + (i >> 7)}.${1 + (i & 127)}`,
        net: 'public',
      }));
      const fixture = await createChangeFixture({
        long: {
          packages: {
            web: packageConfig(THREE_NODES, 100),
            big: { nodes: THREE_NODES, enabled: false, resources: many },
          },
        },
      });
      await fixture.inflict('loss 20%');
      expect(await fixture.do('beta', 'plan long')).toMatchObject({ code: 0 });
    },
  );
});

describe('nodes and voters', { tags: 'release' }, () => {
  test('removing the coordinator from the configuration causes no packet loss', async () => {
    const rest = ['beta', 'gamma', 'delta'];
    const fixture = await createChangeFixture(
      { fewer: { nodes: nodesConfig(rest), packages: { web: packageConfig(rest, 100) } } },
      { nodes: [...THREE_NODES, 'delta'] },
    );
    // The coordinator's role follows the active node, so a coordinator is without packages only just after a move.
    expect(await fixture.do('beta', 'package move web --to beta')).toMatchObject({ code: 0 });
    await fixture.pass(700);
    expect(await fixture.coordinator()).toBe('alpha');
    expect(await fixture.do('beta', 'apply fewer')).toMatchObject({ code: 0 });
    await fixture.pass(6000);
    expect((await fixture.status('beta')).file).toMatchObject({ number: 2, state: 'settled' });
    expect(await fixture.alarms('alpha')).toContain('node-removed');
    expect(fixture.gaps()).toEqual([]);
  });

  test('a node that is running a package cannot be removed from the configuration', async () => {
    const rest = ['beta', 'gamma', 'delta'];
    const fixture = await createChangeFixture(
      { fewer: { nodes: nodesConfig(rest), packages: { web: packageConfig(rest, 100) } } },
      { nodes: [...THREE_NODES, 'delta'] },
    );
    expect((await fixture.do('beta', 'apply fewer')).stderr).toMatch(
      /web is running on alpha, which this change removes from the cluster/,
    );
  });

  test('a three-node cluster can add an arbiter and then remove a node without an outage', async () => {
    const two = { quorum: ETCD_QUORUM, nodes: nodesConfig(TWO), packages: { web: packageConfig(TWO, 100) } };
    const fixture = await createChangeFixture({ arbitrated: { quorum: ETCD_QUORUM }, two });
    for (const name of ['arbitrated', 'two']) {
      expect(await fixture.do('alpha', `apply ${name}`)).toMatchObject({ code: 0 });
      await fixture.pass(6000);
    }
    expect((await fixture.status('alpha')).membership!.voters).toEqual(['alpha', 'beta', '@arbiter']);
    expect(fixture.gaps()).toEqual([]);
  });

  test('a standby interface that currently holds the addresses cannot be removed from the configuration', async () => {
    const cluster = { nodes: nodesConfig(THREE_NODES, { standby: ['eth1'] }) };
    const fixture = await createChangeFixture(
      { plain: { nodes: nodesConfig(THREE_NODES) } },
      { cluster, nics: { eth0: 'left', eth1: 'left' } },
    );
    await fixture.do('beta', 'link switch --net public');
    expect((await fixture.do('alpha', 'apply plain')).stderr).toMatch(
      /^beta: eth1 carries the addresses of network public/,
    );
  });

  test.each([
    ['primary', null],
    ['standby', 'link switch --net public'],
  ])(
    "if the %s interface with a node's addresses is removed while the node is down, the addresses and routes move when it returns",
    async (_, words) => {
      const cluster = { nodes: nodesConfig(THREE_NODES, { standby: ['eth1'] }) };
      const beta = nodesConfig(THREE_NODES, { primary: 'eth2' })['beta'];
      const nics = { eth0: 'left', eth1: 'left', eth2: 'left' };
      const routes = { beta: [`default via ${labAddress(254)} dev eth0`] };
      const fixture = await createChangeFixture(
        { other: { nodes: { ...cluster.nodes, beta } } },
        { cluster, nics, routes },
      );
      if (words) await fixture.do('beta', words);
      await fixture.inflict('kill beta');
      await fixture.pass(3000);
      expect(await fixture.do('alpha', 'apply other')).toMatchObject({ code: 0 });
      await fixture.pass(3000);
      await fixture.heal('kill beta');
      await fixture.pass(5000);
      expect(await fixture.lab.kernelState('beta')).toEqual({
        addresses: { eth0: [], eth1: [], eth2: [`${labAddress(2)}/24`] },
        routes: [`default via ${labAddress(254)} dev eth2`],
      });
    },
  );

  test('configuration changes apply without an outage with quorum: none', async () => {
    const fixture = await createChangeFixture(
      { more: { packages: { web: packageConfig(TWO, 100, 101) } } },
      { nodes: TWO, cluster: { quorum: 'none' } },
    );
    for (const [node, name] of [
      ['beta', 'more'],
      ['alpha', 'first'],
    ] as const) {
      expect(await fixture.do(node, `apply ${name}`)).toMatchObject({ code: 0 });
      await fixture.pass(3000);
      expect(fixture.running()).toEqual([name, name]);
    }
    expect(fixture.gaps()).toEqual([]);
  });

  test('a cluster without packages can apply a configuration, gain its first package and lose it again', async () => {
    const nets = { public: { heartbeat: 'public', targets: [labAddress(254)] } };
    const fixture = await createChangeFixture(
      { watching: { nets }, serving: { packages: { web: packageConfig(THREE_NODES, 100) } } },
      { cluster: { packages: undefined } },
    );
    for (const [name, holder] of [
      ['watching', null],
      ['serving', 'alpha'],
      ['first', null],
      ['serving', 'alpha'],
    ]) {
      expect(await fixture.do('beta', `apply ${name}`)).toMatchObject({ code: 0 });
      await fixture.pass(8000);
      expect([...fixture.running(), fixture.lab.currentOwner(labAddress(100))]).toEqual([...all(name), holder]);
    }
  });
});

test.each<[number, string, string?]>([
  [9_000_043, 'a standby interface that is not ready becomes the primary'],
  [9_200_277, 'a MAC that the network rejected moves away with its package'],
  [9_854_974, 'a primary interface is removed just after the addresses failed back to it'],
  [9_861_727, 'a daemon restarts just as an address goes to another of its packages'],
  [9_000_123, 'a package is removed while a move of it is requested'],
  [9_941_449, 'a standby interface is removed while a virtual MAC is active on it'],
  [9_947_431, 'a package is moved away from a node that restarts with a full disk', 'given-time'],
  [10_041_372, 'a move is committed while its source node restarts, then reverted', 'given-time'],
])('regression seed %i violates no invariant: %s', { tags: 'release' }, (seed, _, aim = 'apply') => {
  const words = ['bin/baton.js', 'scenario', 'explore', '--aim', aim, '--seeds', `${seed}`, '--shrink', '0'];
  expect(spawnSync(process.execPath, words).status).toBe(0);
});

describe('programs', { tags: 'release' }, () => {
  const service = (name: string) => ({ service: { command: ['/lab/program', name] } });
  const web = (exclusive: boolean, ...names: string[]) => ({
    packages: { web: { nodes: THREE_NODES, exclusive, resources: [addressResource(100), ...names.map(service)] } },
  });

  test('adding, replacing and removing programs starts and stops them as the configuration specifies', async () => {
    const files = {
      two: web(false, 'a', 'b'),
      other: web(false, 'a', 'c'),
      none: { packages: { mail: packageConfig(THREE_NODES, 110) } },
    };
    const fixture = await createChangeFixture(files, { cluster: web(false, 'a') });
    for (const name of ['two', 'other']) {
      await fixture.do('beta', `apply ${name}`);
      await fixture.pass(3000);
      expect(await fixture.lab.programs('alpha', 'web')).toBe(2);
    }
    expect(fixture.gaps()).toEqual([]);
    await fixture.do('beta', 'apply none');
    await fixture.pass(3000);
    expect(await fixture.lab.programs('alpha', 'web')).toBe(0);
  });

  test('the programs of an exclusive package can be changed only while the package is stopped', async () => {
    const fixture = await createChangeFixture({ other: web(true, 'b') }, { cluster: web(true, 'a') });
    expect((await fixture.do('beta', 'apply other')).stderr).toMatch(/web is an exclusive package and must be stopped/);
    await fixture.do('beta', 'package halt web');
    await fixture.pass(500);
    expect(await fixture.do('beta', 'apply other')).toMatchObject({ code: 0 });
    expect(await fixture.do('beta', 'package start web')).toMatchObject({ code: 0 });
  });

  test('baton apply is rejected in maintenance mode', async () => {
    const fixture = await createChangeFixture(MORE);
    await fixture.do('alpha', 'cluster halt --keep-packages');
    expect((await fixture.do('beta', 'apply more')).stderr).toMatch(/maintenance/);
  });
});

describe('a manually edited configuration file', { tags: 'release' }, () => {
  const story = { later: OTHER.other };

  async function editedOn(nodes: string[]) {
    const fixture = await createChangeFixture({ ...MORE, ...OTHER }, { story });
    await fixture.do('alpha', 'apply more');
    await fixture.pass(3000);
    for (const node of nodes) for (const verb of ['new-file', 'restart']) await fixture.inflict(`${verb} ${node}`);
    await fixture.pass(6000);
    return fixture;
  }

  test.each(['more', 'other'])(
    'a manually edited configuration runs only on the node restarted with it, until the file "%s" is applied there',
    async (name) => {
      const fixture = await editedOn(['gamma']);
      expect(fixture.running()).toEqual(['more', 'more', 'other']);
      expect((await fixture.status('gamma')).file).toMatchObject({ number: 2, departs: 'edited' });
      expect(await fixture.do('gamma', `apply ${name}`)).toMatchObject({ code: 0 });
      await fixture.pass(4000);
      expect(fixture.running()).toEqual(all(name));
      expect(fixture.gaps()).toEqual([]);
    },
  );

  test('a manually edited configuration becomes the next revision once a majority of nodes restart with it', async () => {
    const fixture = await editedOn(['beta', 'gamma']);
    expect(fixture.running()).toEqual(all('other'));
    expect(fixture.lab.currentOwner(labAddress(102))).not.toBeNull();
  });
});

test('recordings of a configuration change replay without a violation', { tags: 'release' }, async () => {
  const record = directoryForTest('change');
  const fixture = await createChangeFixture(MORE, { record });
  await fixture.do('alpha', 'apply more');
  await fixture.pass(2500);
  await fixture.lab.destroy();
  const replayed = await replayRecordings(readdirSync(record).map((name) => join(record, name)));
  expect(replayed.timeline.filter(({ entry }) => entry.event === 'file')).toHaveLength(6);
  expect(replayed.violation).toBeUndefined();
});

test.each([[[]], [['flush-firewall alpha']]])(
  'N7: the firewall still blocks removed virtual IPs that remain on a NIC if the active node freezes while removing them (extra faults: %j)',
  { tags: 'release' },
  async (faults) => {
    const dropped = Array.from({ length: 60 }, (_, i) => 101 + i);
    const cluster = { packages: { web: packageConfig(THREE_NODES, 100, ...dropped) } };
    const fixture = await createChangeFixture(
      { fewer: { packages: { web: packageConfig(THREE_NODES, 100) } } },
      { cluster },
    );
    await fixture.do('beta', 'plan fewer');
    // Each step is slow enough that lease grants arrive while the netlink worker is busy.
    await fixture.inflict('kernel-slow alpha 10ms');
    fixture.ask('beta', 'apply fewer');
    await fixture.pass(250);
    for (const fault of faults) await fixture.inflict(fault);
    await fixture.pass(200);
    await fixture.inflict('freeze alpha');
    expect((await fixture.lab.kernelState('alpha')).addresses['eth0']!.length).toBeGreaterThan(2);
    await fixture.pass(1500);
    expect(dropped.flatMap((last) => fixture.lab.currentOwner(labAddress(last)) ?? [])).toEqual([]);
  },
);
