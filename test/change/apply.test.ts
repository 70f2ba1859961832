/** Cluster files that are applied to a simulated cluster: the rules F1 to F7, each at its borders. The scenarios `file-*` have the plain cases. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { replay } from '../../src/drill/replay/replay.js';
import { address, at, ETCD, nodesOf, on, standOf, THREE } from './stand.js';

const MORE = { more: { packages: { web: on(THREE, 100, 101) } } };
const OTHER = { other: { packages: { web: on(THREE, 100, 102) } } };
const TWO = ['alpha', 'beta'];
const all = (name: string | null | undefined, count = 3) => Array.from({ length: count }, () => name);

describe('all or none', () => {
  const STEPS_MS = [0, 1, 2, 3, 4, 5, 6, 8, 10, 14, 20, 700, 1520];

  test.each(STEPS_MS)('F2: the coordinator is killed %i ms after it was asked, and is back 3 s later', async (ms) => {
    const stand = await standOf(MORE);
    const coordinator = await stand.coordinator();
    await stand.do(coordinator, 'plan more');
    stand.ask(coordinator, 'apply more');
    await stand.pass(ms);
    await stand.inflict(`kill ${coordinator}`);
    await stand.pass(3000);
    await stand.heal(`kill ${coordinator}`);
    await stand.pass(6000);
    const [name] = stand.running();
    expect(stand.running()).toEqual(all(name));
    expect(stand.lab.holder(at(101)) !== null).toBe(name === 'more');
    if (ms >= 10) expect(name).toBe('more');
    for (const node of THREE) expect(await stand.alarms(node)).toEqual([]);
  });

  test('a link is cut between check and commit: the others go back without that node, and it follows', async () => {
    const stand = await standOf(MORE);
    const coordinator = await stand.coordinator();
    const cut = THREE.findLast((node) => node !== coordinator)!;
    await stand.do(coordinator, 'plan more');
    stand.ask(coordinator, 'apply more');
    await stand.pass(1);
    await stand.inflict(`cut ${cut}.eth0`);
    await stand.pass(14_000);
    expect((await stand.status(coordinator)).file).toMatchObject({ number: 3, why: `${cut} is not heard under it` });
    await stand.heal(`cut ${cut}.eth0`);
    await stand.pass(3000);
    expect(stand.running()).toEqual(all('first'));
    expect((await stand.status(cut)).file).toMatchObject({ number: 3, state: 'settled' });
    expect(stand.gaps()).toEqual([]);
  });

  test('without a majority nothing is changed', async () => {
    const stand = await standOf(MORE);
    for (const node of ['beta', 'gamma']) await stand.inflict(`power-off ${node}`);
    await stand.pass(2000);
    expect(await stand.do('alpha', 'apply more')).toMatchObject({ code: 4 });
    expect(stand.running(['alpha'])).toEqual(['first']);
  });

  test('one file asked for on all nodes at once is one revision', async () => {
    const stand = await standOf(MORE);
    for (const node of TWO) stand.ask(node, 'apply more');
    expect(await stand.do('gamma', 'apply more')).toMatchObject({ code: 0, stdout: 'it is revision 2\n' });
    await stand.pass(4000);
    for (const node of THREE) expect((await stand.status(node)).file).toMatchObject({ number: 2, state: 'settled' });
  });

  test('F6: of two files the second is refused while the first is on trial', async () => {
    const stand = await standOf({ ...MORE, ...OTHER });
    await stand.do('alpha', 'apply more');
    expect((await stand.do('beta', 'apply other')).stderr).toMatch(/revision 2 is on trial/);
    await stand.pass(3000);
    expect(await stand.do('beta', 'apply other')).toMatchObject({ code: 0 });
  });

  test('F1: a long text reaches all nodes through a net that loses a fifth', async () => {
    const many = Array.from({ length: 300 }, (_, i) => ({
      address: `10.77.${1 + (i >> 7)}.${1 + (i & 127)}`,
      net: 'public',
    }));
    const stand = await standOf({
      long: { packages: { web: on(THREE, 100), big: { nodes: THREE, enabled: false, resources: many } } },
    });
    await stand.inflict('loss 20%');
    expect(await stand.do('beta', 'plan long')).toMatchObject({ code: 0 });
  });
});

describe('nodes and voters', () => {
  test('the coordinator leaves the cluster, and the others go on without a lost packet', async () => {
    const files = Object.fromEntries(
      [...THREE, 'delta'].slice(1).map((gone) => {
        const nodes = [...THREE, 'delta'].filter((node) => node !== gone);
        return [`no${gone}`, { nodes: nodesOf(nodes), packages: { web: on(nodes, 100) } }];
      }),
    );
    const stand = await standOf(files, { nodes: ['delta', ...THREE], cluster: { packages: { web: on(THREE, 100) } } });
    if ((await stand.coordinator()) === 'alpha') {
      await stand.inflict('restart alpha');
      await stand.pass(3000);
    }
    const coordinator = await stand.coordinator();
    expect(await stand.do('alpha', `apply no${coordinator}`)).toMatchObject({ code: 0 });
    await stand.pass(6000);
    expect((await stand.status('alpha')).file).toMatchObject({ number: 2, state: 'settled' });
    expect(await stand.alarms(coordinator)).toContain('node-removed');
    expect(stand.gaps()).toEqual([]);
  });

  test('a node that holds a package does not leave the file', async () => {
    const rest = ['beta', 'gamma', 'delta'];
    const stand = await standOf(
      { fewer: { nodes: nodesOf(rest), packages: { web: on(rest, 100) } } },
      { nodes: [...THREE, 'delta'] },
    );
    expect((await stand.do('beta', 'apply fewer')).stderr).toMatch(/web runs on alpha, which leaves the cluster/);
  });

  test('an arbiter is added to three nodes, and then one of them leaves', async () => {
    const two = { quorum: ETCD, nodes: nodesOf(TWO), packages: { web: on(TWO, 100) } };
    const stand = await standOf({ arbitrated: { quorum: ETCD }, two });
    for (const name of ['arbitrated', 'two']) {
      expect(await stand.do('alpha', `apply ${name}`)).toMatchObject({ code: 0 });
      await stand.pass(6000);
    }
    expect((await stand.status('alpha')).membership!.voters).toEqual(['alpha', 'beta', '@arbiter']);
    expect(stand.gaps()).toEqual([]);
  });

  test('a node that returns alone, and can get the new text from nobody, serves under its own; the other follows that', async () => {
    const files = { more: { packages: { web: on(TWO, 100, 101) } } };
    const stand = await standOf(files, { nodes: TWO, cluster: { quorum: { ...ETCD, onArbiterLoss: 'surrender' } } });
    await stand.inflict('power-off beta');
    await stand.pass(3000);
    expect(await stand.do('alpha', 'apply more')).toMatchObject({ code: 0 });
    await stand.pass(3000);
    await stand.inflict('power-off alpha');
    await stand.heal('power-off beta');
    await stand.pass(20_000);
    expect(stand.lab.holder(at(100))).toBe('beta');
    await stand.heal('power-off alpha');
    await stand.pass(10_000);
    expect(stand.running()).toEqual(['first', 'first']);
    expect((await stand.status('beta')).file).toMatchObject({ number: 3, cause: 'own-file', by: 'beta' });
  });

  test('a standby that has the addresses does not leave the file', async () => {
    const cluster = { nodes: nodesOf(THREE, { standby: ['eth1'] }) };
    const stand = await standOf(
      { plain: { nodes: nodesOf(THREE) } },
      { cluster, nics: { eth0: 'left', eth1: 'left' } },
    );
    await stand.do('beta', 'link switch --net public');
    expect((await stand.do('alpha', 'apply plain')).stderr).toMatch(/^beta: eth1 has the addresses of net public/);
  });

  test.each([
    ['primary', null],
    ['standby', 'link switch --net public'],
  ])(
    'a node was away while the %s with its addresses left the file: they move, with their routes',
    async (_, words) => {
      const cluster = { nodes: nodesOf(THREE, { standby: ['eth1'] }) };
      const beta = nodesOf(THREE, { primary: 'eth2' })['beta'];
      const nics = { eth0: 'left', eth1: 'left', eth2: 'left' };
      const routes = { beta: [`default via ${at(254)} dev eth0`] };
      const stand = await standOf({ other: { nodes: { ...cluster.nodes, beta } } }, { cluster, nics, routes });
      if (words) await stand.do('beta', words);
      await stand.inflict('kill beta');
      await stand.pass(3000);
      expect(await stand.do('alpha', 'apply other')).toMatchObject({ code: 0 });
      await stand.pass(3000);
      await stand.heal('kill beta');
      await stand.pass(5000);
      expect(await stand.lab.truth('beta')).toEqual({
        addresses: { eth0: [], eth1: [], eth2: [`${at(2)}/24`] },
        routes: [`default via ${at(254)} dev eth2`],
      });
    },
  );

  test('with quorum: none', async () => {
    const stand = await standOf(
      { more: { packages: { web: on(TWO, 100, 101) } } },
      { nodes: TWO, cluster: { quorum: 'none' } },
    );
    for (const [node, name] of [
      ['beta', 'more'],
      ['alpha', 'first'],
    ] as const) {
      expect(await stand.do(node, `apply ${name}`)).toMatchObject({ code: 0 });
      await stand.pass(3000);
      expect(stand.running()).toEqual([name, name]);
    }
    expect(stand.gaps()).toEqual([]);
  });

  test('a link monitor takes a file, gets its first package, and loses it again', async () => {
    const nets = { public: { heartbeat: 'public', targets: [at(254)] } };
    const stand = await standOf(
      { watching: { nets }, serving: { packages: { web: on(THREE, 100) } } },
      { cluster: { packages: undefined } },
    );
    for (const [name, holder] of [
      ['watching', null],
      ['serving', 'alpha'],
      ['first', null],
      ['serving', 'alpha'],
    ]) {
      expect(await stand.do('beta', `apply ${name}`)).toMatchObject({ code: 0 });
      await stand.pass(8000);
      expect([...stand.running(), stand.lab.holder(at(100))]).toEqual([...all(name), holder]);
    }
  });
});

test.each<[number, string, string?]>([
  [9_000_043, 'a standby that is unfit becomes the primary'],
  [9_200_277, 'a MAC that the net has refused leaves the node with its package'],
  [9_854_974, 'a primary leaves the file just after the addresses have come back to it'],
  [9_861_727, 'a daemon restarts just as an address goes to another of its packages'],
  [9_000_123, 'a package leaves the file while its move is asked for'],
  [9_941_449, 'a standby leaves the file while a MAC speaks from it'],
  [9_947_431, 'a package is moved away from a node that restarts with a full disk', 'given-time'],
  [10_041_372, 'a move is committed while its giver restarts, and taken back', 'given-time'],
])('seed %i: %s', (seed, _, aim = 'apply') => {
  const words = ['bin/baton.js', 'scenario', 'explore', '--aim', aim, '--seeds', `${seed}`, '--shrink', '0'];
  expect(spawnSync(process.execPath, words).status).toBe(0);
});

describe('programs', () => {
  const service = (name: string) => ({ service: { command: ['/lab/program', name] } });
  const web = (exclusive: boolean, ...names: string[]) => ({
    packages: { web: { nodes: THREE, exclusive, resources: [address(100), ...names.map(service)] } },
  });

  test('one is added, one replaced, and the package removed: each runs where and while the file says so', async () => {
    const files = {
      two: web(false, 'a', 'b'),
      other: web(false, 'a', 'c'),
      none: { packages: { mail: on(THREE, 110) } },
    };
    const stand = await standOf(files, { cluster: web(false, 'a') });
    for (const name of ['two', 'other']) {
      await stand.do('beta', `apply ${name}`);
      await stand.pass(3000);
      expect(await stand.lab.programs('alpha', 'web')).toBe(2);
    }
    expect(stand.gaps()).toEqual([]);
    await stand.do('beta', 'apply none');
    await stand.pass(3000);
    expect(await stand.lab.programs('alpha', 'web')).toBe(0);
  });

  test('those of an exclusive package change only while it is halted', async () => {
    const stand = await standOf({ other: web(true, 'b') }, { cluster: web(true, 'a') });
    expect((await stand.do('beta', 'apply other')).stderr).toMatch(/web is exclusive, and has to be halted/);
    await stand.do('beta', 'package halt web');
    await stand.pass(500);
    expect(await stand.do('beta', 'apply other')).toMatchObject({ code: 0 });
    expect(await stand.do('beta', 'package start web')).toMatchObject({ code: 0 });
  });

  test('nothing is applied during a maintenance', async () => {
    const stand = await standOf(MORE);
    await stand.do('alpha', 'cluster halt --keep-packages');
    expect((await stand.do('beta', 'apply more')).stderr).toMatch(/maintenance/);
  });
});

describe('a file edited by hand', () => {
  const story = { later: OTHER.other };

  async function editedOn(nodes: string[]) {
    const stand = await standOf({ ...MORE, ...OTHER }, { story });
    await stand.do('alpha', 'apply more');
    await stand.pass(3000);
    for (const node of nodes) for (const verb of ['new-file', 'restart']) await stand.inflict(`${verb} ${node}`);
    await stand.pass(6000);
    return stand;
  }

  test.each(['more', 'other'])(
    'runs on the one node that is restarted with it, until %s is applied there',
    async (name) => {
      const stand = await editedOn(['gamma']);
      expect(stand.running()).toEqual(['more', 'more', 'other']);
      expect((await stand.status('gamma')).file).toMatchObject({ number: 2, departs: 'edited' });
      expect(await stand.do('gamma', `apply ${name}`)).toMatchObject({ code: 0 });
      await stand.pass(4000);
      expect(stand.running()).toEqual(all(name));
      expect(stand.gaps()).toEqual([]);
    },
  );

  test('becomes the next revision when a majority was restarted with it', async () => {
    const stand = await editedOn(['beta', 'gamma']);
    expect(stand.running()).toEqual(all('other'));
    expect(stand.lab.holder(at(102))).not.toBeNull();
  });
});

test('recordings of a change are replayed', async () => {
  const record = mkdtempSync(join(tmpdir(), 'baton-change-'));
  onTestFinished(() => rmSync(record, { recursive: true }));
  const stand = await standOf(MORE, { record });
  await stand.do('alpha', 'apply more');
  await stand.pass(2500);
  await stand.lab.destroy();
  const replayed = await replay(readdirSync(record).map((name) => join(record, name)));
  expect(replayed.timeline.filter(({ entry }) => entry.event === 'file')).toHaveLength(6);
  expect(replayed.violation).toBeUndefined();
});

test.each([[[]], [['flush-firewall alpha']]])(
  'N7: the gate forgets no address that still lies on a NIC, when the holder stands still during their removal: %j',
  async (faults) => {
    const dropped = Array.from({ length: 60 }, (_, i) => 101 + i);
    const cluster = { packages: { web: on(THREE, 100, ...dropped) } };
    const stand = await standOf({ fewer: { packages: { web: on(THREE, 100) } } }, { cluster });
    await stand.do('beta', 'plan fewer');
    // Each step takes so long that grants come while the hands are at work.
    await stand.inflict('kernel-slow alpha 10ms');
    stand.ask('beta', 'apply fewer');
    await stand.pass(250);
    for (const fault of faults) await stand.inflict(fault);
    await stand.pass(200);
    await stand.inflict('freeze alpha');
    expect((await stand.lab.truth('alpha')).addresses['eth0']!.length).toBeGreaterThan(2);
    await stand.pass(1500);
    expect(dropped.flatMap((last) => stand.lab.holder(at(last)) ?? [])).toEqual([]);
  },
);
