/** What operators and programs can tell a cluster about its packages, on whole simulated clusters. */
import { describe, expect, test } from 'vitest';
import { checkCluster } from '../../src/cli/cluster-check.js';
import { ADDRESS, disk, exec, fencedBy, NODES, programLab, service } from './program-lab.js';

const DB = { exclusive: true, resources: [disk(), ADDRESS, exec('db')] };

describe('locks', () => {
  test('a locked package is left alone until its time is up', async () => {
    const it = await programLab(DB, { privates: 0 });
    await it.operate('package lock web --for 70s --owner jürgen --reason index');
    await it.strike('program-die alpha web 2');
    for (const command of ['package move web', 'node halt alpha', 'cluster halt', 'package lock web'])
      expect(Object.values(await it.operate(command)).join()).toContain(
        'locked by jürgen (index); do: baton package unlock web',
      );
    await it.wait(62_000);
    const { locks, now } = (await it.lab.status('beta'))!;
    expect([it.holder(), Math.round((locks![0]!.until! - now) / 2000)]).toEqual(['alpha', 4]);
    await it.wait(10_000);
    expect([it.holder(), (await it.web()).locked]).toEqual(['beta', false]);
  });

  test('it holds over a restart of the daemon, with a service that the operator has stopped', async () => {
    const it = await programLab({ resources: [service('a'), ADDRESS] });
    await it.operate('package lock web');
    await it.strike('program-die alpha web 1');
    await it.strike('restart alpha');
    await it.wait(6000);
    expect([it.holder(), await it.living()]).toEqual(['alpha', [0, 0, 0]]);
  });

  test.each([
    ['cluster halt', 'cluster run'],
    ['package halt web', 'package enable web'],
  ])('one that is down after %s stays down at %s', async (halt, run) => {
    const it = await programLab(DB);
    for (const command of [halt, 'package lock web --for 70s', run]) await it.operate(command);
    await it.wait(65_000);
    expect(it.mounted()).toBe('');
    await it.wait(8000);
    await it.operate('package start web');
    expect(it.mounted()).toBe('alpha');
  });

  test('one that has failed is not tried again while its disk is repaired', async () => {
    const it = await programLab({ ...DB, nodes: ['alpha'], movesWindow: '5s' });
    await it.strike('program-die alpha web 2');
    await it.wait(2000);
    expect(Object.values(await it.operate('package lock web')).join()).toContain('it is down, and stays so');
    await it.wait(8000);
    expect(it.mounted()).toBe('');
    await it.operate('package unlock web');
    await it.wait(2000);
    expect(it.mounted()).toBe('alpha');
  });

  test('a halted package does not start again on a node that was locked meanwhile', async () => {
    const it = await programLab(DB);
    for (const command of ['cluster halt', 'node lock alpha', 'cluster run'])
      expect((await it.operate(command)).code).toBe(0);
    expect(it.mounted()).toBe('beta');
  });

  test('it leaves a lost node all the same, but not for a locked one', async () => {
    const it = await programLab(DB, fencedBy('power'));
    await it.operate('package lock web');
    await it.operate('node lock beta');
    await it.strike('power-off alpha');
    await it.wait(3000);
    expect(it.holder()).toBe('gamma');
    for (const command of ['package unlock web', 'node unlock beta', 'package move web --to beta'])
      expect((await it.operate(command)).code).toBe(0);
  });
});

describe('maintenance', () => {
  test.each(['alpha', 'beta'])(
    'K1, K2: all daemons stop and start, and %s serves on, neither shut nor reset',
    async (holder) => {
      const { topology, file } = fencedBy('power');
      const it = await programLab(
        { ...DB, onLeaseLoss: 'reboot' },
        { topology, file: { ...file, watchdog: { timeout: '4s' } } },
      );
      await it.operate(`package move web --to ${holder}`);
      it.commands();
      const seen = new Set<string | null>();
      it.lab.watcher.onLooked = () => seen.add(it.holder());
      expect((await it.operate('cluster halt --keep-packages')).code).toBe(0);
      await it.strike(`stop ${holder}`);
      await it.wait(4000);
      for (const command of ['cluster run', 'package move web']) expect((await it.operate(command)).code).toBe(1);
      for (const node of NODES) if (node !== holder) await it.strike(`stop ${node}`);
      await it.wait(100_000);
      for (const node of NODES) await it.heal(`stop ${node}`);
      await it.wait(4000);
      expect((await it.operate('cluster run')).code).toBe(0);
      expect([[...seen], it.commands(), await it.alarms(holder)]).toEqual([[holder], [], '']);
      expect(it.lab.network.hosts.get(holder)!.gate.leaseLeftMs).toBeLessThan(1000);
    },
  );

  test.each([0, 1, 3, 10, 30, 300])('K3: the holder freezes %i ms into the end: never two holders', async (afterMs) => {
    const it = await programLab({ resources: [ADDRESS, exec('a')] });
    await it.operate('package move web --to beta');
    await it.operate('cluster halt --keep-packages');
    it.lab.network.daemons.get('gamma')!.ask({ ask: 'cluster-run' }, () => {});
    await it.wait(afterMs);
    await it.strike('freeze-for beta 4s');
    await it.wait(7000);
    expect([it.lab.overlaps(), (await it.web()).state]).toEqual([[], 'running']);
  });

  test('K2: a holder that boots with the document of a maintenance that is over starts nothing', async () => {
    const it = await programLab({ ...DB, failover: 'manual' });
    await it.operate('cluster halt --keep-packages');
    await it.strike('power-off alpha');
    await it.wait(3000);
    for (const command of ['node fenced alpha', 'cluster run', 'package start web'])
      expect((await it.operate(command)).code).toBe(0);
    await it.strike('split alpha|beta,gamma');
    await it.heal('power-off alpha');
    await it.wait(4000);
    expect([it.mounted(), it.lab.overlaps()]).toEqual(['beta', []]);
  });
});

test('a program that reports: degraded is an alarm, failed a restart, and silence moves it', async () => {
  const it = await programLab({ resources: [ADDRESS, { ...service('a', { restarts: 1 }), reportsWithin: '5s' }] });
  it.commands();
  expect((await it.operate('agent report web ok')).code).toBe(1);
  for (const [said, alarm, commands] of [
    ['degraded --text slow', 'program-degraded: web is degraded: a reports degraded: slow', []],
    ['ok', '', []],
    ['failed', '', ['alpha start a']],
  ] as const) {
    await it.operate(`agent report web ${said}`, 'alpha');
    await it.wait(4000);
    expect([await it.alarms('alpha'), it.commands()]).toEqual([alarm, commands]);
  }
  await it.wait(2000);
  expect(it.holder()).toBe('beta');
});

test('a warm program runs wherever the package may come, and a move does not touch it', async () => {
  const it = await programLab({ ...DB, resources: [{ ...exec('cache'), warm: true }, disk(), ADDRESS] });
  it.commands();
  await it.operate('package move web');
  expect([it.commands(), await it.living()]).toEqual([
    ['alpha halt Filesystem', 'beta start Filesystem'],
    [1, 2, 1],
  ]);
  await it.strike('restart alpha');
  await it.strike('program-die gamma web 1');
  await it.wait(12_000);
  expect(it.commands()).toEqual(['gamma halt cache', 'gamma start cache']);
  await it.operate('node halt alpha');
  await it.strike('stop gamma');
  await it.wait(2000);
  expect(await it.living()).toEqual([0, 2, 0]);
});

test.each([
  [true, 'beta', null],
  [false, null, 'beta'],
])('givesWay: %s', async (givesWay, ...holders) => {
  const web = { addresses: [ADDRESS], nodes: ['alpha', 'beta'], priority: 1 };
  const batch = { addresses: ['10.77.0.110'], nodes: ['beta'], excludes: ['web'], givesWay };
  const it = await programLab({}, { packages: { web, batch } });
  await it.strike('power-off alpha');
  await it.wait(6000);
  expect([it.holder(), it.lab.holder('10.77.0.110')]).toEqual(holders);
  await it.heal('power-off alpha');
  await it.wait(9000);
  expect([it.holder(), it.lab.holder('10.77.0.110')]).toEqual(['alpha', 'beta']);
});

test.each(['package move web', 'node halt alpha', 'takeover alpha', 'package halt web', 'cluster halt'])(
  '%s does what --dry-run says, in that order',
  async (command) => {
    const shop = {
      addresses: [],
      exclusive: false,
      dependsOn: ['web'],
      resources: [{ ...exec('late'), deferred: true }, exec('shop')],
    };
    const it = await programLab({}, { packages: { shop, web: { addresses: [ADDRESS], ...DB } } });
    it.commands();
    const said = Object.values(await it.operate(`${command} --dry-run`)).join();
    const steps = [...said.matchAll(/\d\. on (\w+): (\w+ \S+)/g)].map(([, node, step]) => `${node} ${step}`);
    await it.operate(command);
    await it.wait(2000);
    const has: Record<string, boolean> = { alpha: true };
    const done = it.ran
      .filter(({ run }) => run.does === 'start' || run.does === 'halt')
      .flatMap(({ node, run, hasAddress }) => {
        const address = hasAddress === (has[node] ?? false) ? [] : [`${node} ${run.does} ${ADDRESS.address}`];
        has[node] = hasAddress;
        return [...address, `${node} ${run.does} ${run.name}`];
      });
    expect(steps.length).toBeGreaterThanOrEqual(5);
    expect(done).toEqual(steps);
  },
);

test('--dry-run names the warm programs that are halted and started', async () => {
  const it = await programLab({ resources: [{ ...exec('cache'), warm: true }, exec('a'), ADDRESS] });
  for (const command of ['node halt gamma', 'package halt web', 'package start web', 'node run gamma']) {
    it.commands();
    const said = Object.values(await it.operate(`${command} --dry-run`)).join();
    const steps = [...said.matchAll(/\d\. on (\w+): (\w+ [a-z]+)/g)].map(([, node, step]) => `${node} ${step}`);
    await it.operate(command);
    await it.wait(2000);
    expect(steps.join()).toContain('cache');
    expect(it.commands().sort()).toEqual(steps.sort());
  }
});

test('every node tells what another one lacks, or has otherwise than the holder', async () => {
  const it = await programLab(DB);
  const see = async (...digests: (string | null)[]) => {
    for (const [i, node] of NODES.entries()) {
      const daemon = it.lab.network.daemons.get(node)!;
      daemon.node!.step(daemon.now(), { kind: 'equipment-seen', packages: { web: { 'the user db': digests[i]! } } });
    }
    await it.wait(1000);
  };
  await see('1', '2', null);
  for (const node of NODES)
    expect(await it.alarms(node)).toMatch(
      /^adoptive-not-ready: .* db on beta differs from that on alpha; .* missing or unusable on gamma$/,
    );
  expect(checkCluster((await it.lab.status('beta'))!)).toHaveLength(2);
  await see('1', '1', '1');
  expect([await it.alarms('alpha'), checkCluster((await it.lab.status('beta'))!)]).toEqual(['', []]);
});

test('S9: a package that came up while its cable was out is announced when that is back', async () => {
  const it = await programLab({ resources: [ADDRESS, exec('a')] });
  await it.operate('package disable web');
  await it.strike('program-slow beta web start 800ms');
  it.lab.network.daemons.get('gamma')!.ask({ ask: 'package-move', package: 'web', to: 'beta' }, () => {});
  await it.wait(400);
  await it.strike('cut beta.eth0');
  await it.wait(6000);
  const before = it.lab.journal().length;
  await it.heal('cut beta.eth0');
  await it.wait(2000);
  expect(it.lab.journal().slice(before)).toContainEqual(
    expect.objectContaining({ node: 'beta', event: 'announced', address: ADDRESS.address }),
  );
});
