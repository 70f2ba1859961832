/** Tests the commands and reports that operators and programs send about packages, on whole simulated clusters. */

import { describe, expect, test } from 'vitest';
import { checkClusterPrerequisites } from '../../../src/cli/cluster-check.js';
import { allowViolation } from '../../kit/simulator.js';
import {
  ADDRESS,
  filesystemResource,
  execResource,
  withFenceAgents,
  NODES,
  startProgramLab,
  serviceResource,
} from './program-lab.js';

const DB = { exclusive: true, resources: [filesystemResource(), ADDRESS, execResource('db')] };

describe('locks', () => {
  test('a locked package is not moved, stopped or restarted until its lock expires', async () => {
    const it = await startProgramLab(DB, { privates: 0 });
    await it.operate('package lock web --for 70s --owner jürgen --reason index');
    await it.strike('program-die alpha web 2');
    for (const command of ['package move web', 'node halt alpha', 'cluster halt', 'package lock web']) {
      expect(Object.values(await it.operate(command)).join()).toContain(
        'locked by jürgen (index). To unlock it, run: baton package unlock web',
      );
    }
    await it.wait(62_000);
    const { locks, now } = (await it.lab.status('beta'))!;
    expect([it.holder(), Math.round((locks![0]!.until! - now) / 2000)]).toEqual(['alpha', 4]);
    await it.wait(10_000);
    expect([it.holder(), (await it.web()).locked]).toEqual(['beta', false]);
  });

  test('a package lock survives a daemon restart, so a service that the operator stopped stays stopped', async () => {
    const it = await startProgramLab({ resources: [serviceResource('a'), ADDRESS] });
    await it.operate('package lock web');
    await it.strike('program-die alpha web 1');
    await it.strike('restart alpha');
    await it.wait(6000);
    expect([it.holder(), await it.living()]).toEqual(['alpha', [0, 0, 0]]);
  });

  test.each([
    ['cluster halt', 'cluster run'],
    ['package halt web', 'package enable web'],
  ])(
    'a locked package that was stopped by the command "%s" is not started by the command "%s"',
    { tags: 'release' },
    async (halt, run) => {
      const it = await startProgramLab(DB);
      for (const command of [halt, 'package lock web --for 70s', run]) await it.operate(command);
      await it.wait(65_000);
      expect(it.mounted()).toBe('');
      await it.wait(8000);
      await it.operate('package start web');
      expect(it.mounted()).toBe('alpha');
    },
  );

  test(
    'a failed package is not retried while it is locked, for example for a disk repair',
    { tags: 'release' },
    async () => {
      const it = await startProgramLab({ ...DB, nodes: ['alpha'], movesWindow: '5s' });
      await it.strike('program-fail alpha web start 2');
      await it.strike('program-die alpha web 2');
      await it.wait(2500);
      expect(Object.values(await it.operate('package lock web')).join()).toContain(
        'is not running, and will not start while it is locked',
      );
      await it.heal('program-fail alpha web start 2');
      await it.wait(8000);
      expect(it.mounted()).toBe('');
      await it.operate('package unlock web');
      await it.wait(2000);
      expect(it.mounted()).toBe('alpha');
    },
  );

  test('a stopped package does not start again on a node that was locked in the meantime', async () => {
    const it = await startProgramLab(DB);
    for (const command of ['cluster halt', 'node lock alpha', 'cluster run']) {
      expect((await it.operate(command)).code).toBe(0);
    }
    expect(it.mounted()).toBe('beta');
  });

  test(
    'a locked package still fails over from an offline node, but not to a locked node',
    { tags: 'release' },
    async () => {
      const it = await startProgramLab(DB, withFenceAgents('power'));
      await it.operate('package lock web');
      await it.operate('node lock beta');
      await it.strike('power-off alpha');
      await it.wait(3000);
      expect(it.holder()).toBe('gamma');
      for (const command of ['package unlock web', 'node unlock beta', 'package move web --to beta']) {
        expect((await it.operate(command)).code).toBe(0);
      }
    },
  );
});

describe('maintenance', () => {
  test.each(['alpha', 'beta'])(
    'K1, K2: during maintenance %s keeps serving while all daemons stop and start, and is neither fenced nor reset',
    async (holder) => {
      allowViolation('S6', 'In maintenance mode, a daemon that stops must leave its virtual IP in place.');
      const { topology, file } = withFenceAgents('power');
      const it = await startProgramLab(
        { ...DB, onLeaseLoss: 'reboot' },
        { topology, file: { ...file, watchdog: { timeout: '4s' } } },
      );
      await it.operate(`package move web --to ${holder}`);
      it.commands();
      const seen = new Set<string | null>();
      const checkInvariants = it.lab.watcher.onLooked;
      it.lab.watcher.onLooked = () => {
        checkInvariants();
        seen.add(it.holder());
      };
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

  test.each([0, 1, 3, 10, 30, 300])(
    'K3: there are never two active nodes if the active node freezes %i ms after maintenance is ended',
    { tags: 'release' },
    async (afterMs) => {
      const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] });
      await it.operate('package move web --to beta');
      await it.operate('cluster halt --keep-packages');
      it.lab.network.daemons.get('gamma')!.ask({ ask: 'cluster-run' }, () => {});
      await it.wait(afterMs);
      await it.strike('freeze-for beta 4s');
      await it.wait(7000);
      expect([it.lab.overlaps(), (await it.web()).state]).toEqual([[], 'running']);
    },
  );

  test('K2: a formerly active node starts nothing if it boots with a stored cluster state from a maintenance period that has since ended', async () => {
    const it = await startProgramLab({ ...DB, failover: 'manual' });
    await it.operate('cluster halt --keep-packages');
    await it.strike('power-off alpha');
    await it.wait(3000);
    for (const command of ['node fenced alpha', 'cluster run', 'package start web']) {
      expect((await it.operate(command)).code).toBe(0);
    }
    await it.strike('split alpha|beta,gamma');
    await it.heal('power-off alpha');
    await it.wait(4000);
    expect([it.mounted(), it.lab.overlaps()]).toEqual(['beta', []]);
  });
});

test('a program that reports degraded raises an alarm, one that reports failed is restarted, and one that stops reporting fails over', async () => {
  const it = await startProgramLab({
    resources: [ADDRESS, { ...serviceResource('a', { restarts: 1 }), reportsWithin: '5s' }],
  });
  it.commands();
  expect((await it.operate('agent report web ok')).code).toBe(1);
  for (const [said, alarm, commands] of [
    ['degraded --text slow', 'program-degraded: web (10.77.0.100, a) is degraded: a reports degraded: slow', []],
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

test('a warm-standby program runs on every node that may take over the package, and a move does not touch it', async () => {
  const it = await startProgramLab({
    ...DB,
    resources: [{ ...execResource('cache'), warm: true }, filesystemResource(), ADDRESS],
  });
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
])(
  'a lower-priority package is stopped to make room for a failover only if it sets givesWay (givesWay: %s)',
  async (givesWay, ...holders) => {
    const web = { addresses: [ADDRESS], nodes: ['alpha', 'beta'], priority: 1 };
    const batch = { addresses: ['10.77.0.110'], nodes: ['beta'], excludes: ['web'], givesWay };
    const it = await startProgramLab({}, { packages: { web, batch } });
    await it.strike('power-off alpha');
    await it.wait(6000);
    expect([it.holder(), it.lab.currentOwner('10.77.0.110')]).toEqual(holders);
    await it.heal('power-off alpha');
    await it.wait(9000);
    expect([it.holder(), it.lab.currentOwner('10.77.0.110')]).toEqual(['alpha', 'beta']);
  },
);

test.each(['package move web', 'node halt alpha', 'takeover alpha', 'package halt web', 'cluster halt'])(
  '"%s" performs the steps that --dry-run lists, in the same order',
  { tags: 'release' },
  async (command) => {
    const shop = {
      addresses: [],
      exclusive: false,
      dependsOn: ['web'],
      resources: [{ ...execResource('late'), deferred: true }, execResource('shop')],
    };
    const it = await startProgramLab({}, { packages: { shop, web: { addresses: [ADDRESS], ...DB } } });
    it.commands();
    const said = Object.values(await it.operate(`${command} --dry-run`)).join();
    // The text says "stop" for the action that programs and JSON call "halt".
    const steps = [...said.matchAll(/\d\. on (\w+): (\w+ \S+)/g)].map(
      ([, node, step]) => `${node} ${step!.replace(/^stop/, 'halt')}`,
    );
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

test('--dry-run lists the warm-standby programs that will be stopped and started', async () => {
  const it = await startProgramLab({
    resources: [{ ...execResource('cache'), warm: true }, execResource('a'), ADDRESS],
  });
  for (const command of ['node halt gamma', 'package halt web', 'package start web', 'node run gamma']) {
    it.commands();
    const said = Object.values(await it.operate(`${command} --dry-run`)).join();
    // The text says "stop" for the action that programs and JSON call "halt".
    const steps = [...said.matchAll(/\d\. on (\w+): (\w+ [a-z]+)/g)].map(
      ([, node, step]) => `${node} ${step!.replace(/^stop/, 'halt')}`,
    );
    await it.operate(command);
    await it.wait(2000);
    expect(steps.join()).toContain('cache');
    expect(it.commands().sort()).toEqual(steps.sort());
  }
});

test("every node reports prerequisites that are missing on another node or differ from the active node's", async () => {
  const it = await startProgramLab(DB);
  const see = async (...digests: (string | null)[]) => {
    for (const [i, node] of NODES.entries()) {
      const daemon = it.lab.network.daemons.get(node)!;
      daemon.node!.step(daemon.now(), { kind: 'equipment-seen', packages: { web: { 'the user db': digests[i]! } } });
    }
    await it.wait(1000);
  };
  await see('1', '2', null);
  for (const node of NODES) {
    expect(await it.alarms(node)).toMatch(
      /^adoptive-not-ready: .* db on beta differs from the one on alpha; .* missing or unusable on gamma$/,
    );
  }
  expect(checkClusterPrerequisites((await it.lab.status('beta'))!)).toHaveLength(2);
  await see('1', '1', '1');
  expect([await it.alarms('alpha'), checkClusterPrerequisites((await it.lab.status('beta'))!)]).toEqual(['', []]);
});

test('S9: a package that started while its cable was unplugged is announced when the link returns', async () => {
  const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] });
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
