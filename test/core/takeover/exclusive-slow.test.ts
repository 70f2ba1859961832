/**
 * Tests exclusive packages, which must never run on two nodes, on whole simulated clusters. Each test also fails if the
 * simulated disk is corrupted.
 */

import { describe, expect, test } from 'vitest';
import { drillBlockers } from '../../../src/companion/drill/blockers.js';
import type { ProgramRun } from '../../../src/core/input.js';
import { monitorResult, commandResult, interpretProgramProbe } from '../../../src/core/takeover/program/result.js';
import { diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { ADDRESS, filesystemResource, execResource, withFenceAgents, NODES, startProgramLab } from './program-lab.js';

const DB = { exclusive: true, resources: [filesystemResource(), ADDRESS, execResource('db')] };
const CUT_OFF = 'split alpha|beta,gamma';
const WATCHDOG = { file: { watchdog: { timeout: '4s' } } };

describe('X1: failover of an exclusive package from an offline node', () => {
  test.each([
    [[], null, 'alpha'],
    [['ports'], null, 'alpha'],
    [['power'], 'beta', 'beta'],
    [['ports', 'power'], 'beta', 'beta'],
    [['storage'], 'beta', 'alpha,beta'],
    [['storage', 'power'], 'beta', 'beta'],
  ])(
    'a package with shared storage fails over from a frozen node only if fencing makes that safe (agents cut %j, new active node: %s)',
    async (cuts, holder, mounted) => {
      const it = await startProgramLab(DB, withFenceAgents(...cuts));
      await it.strike('freeze alpha');
      await it.wait(6000);
      expect([it.holder(), it.mounted()]).toEqual([holder, mounted]);
      if (holder !== null) return;
      expect(await it.alarms()).toContain('If you are certain that alpha is powered off, run: baton node fenced alpha');
      await it.strike('power-off alpha');
      expect((await it.operate('node fenced alpha')).code).toBe(0);
      expect(it.mounted()).toBe('beta');
    },
  );

  test.each([
    ['no fence agent', {}, {}, true],
    ['an agent that only cuts ports', {}, withFenceAgents('ports'), true],
    ['an agent that cuts the power', {}, withFenceAgents('power'), false],
    ['a watchdog', { onLeaseLoss: 'reboot' }, WATCHDOG, false],
    ['failover: manual', { failover: 'manual' }, {}, false],
    ['a single node', { nodes: ['alpha'] }, {}, false],
  ])('the list of problems judges an exclusive package with %s', async (_, keys, setup, lacksFencing) => {
    const it = await startProgramLab({ ...DB, ...keys }, setup);
    await it.wait(6000);
    for (const node of NODES) {
      const status = (await it.lab.status(node))!;
      expect(status.packages[0]).toMatchObject({ state: 'running', node: 'alpha' });
      expect(diagnose(status).map(({ kind }) => kind)).toEqual(lacksFencing ? ['no-fencing'] : []);
      expect(drillBlockers(status, 'web')).toEqual([]);
    }
  });

  test('a node whose daemon stops with the disk still mounted is fenced', async () => {
    const it = await startProgramLab(DB, withFenceAgents('power'));
    await it.strike('program-fail alpha web halt 2');
    await it.strike('stop alpha');
    await it.wait(6000);
    expect([it.holder(), it.lab.network.hosts.get('alpha')!.powered]).toEqual(['beta', false]);
  });
});

test('X2: a renamed exclusive package waits for an offline node that may still run it under its old name', async () => {
  const later = { packages: { db: { nodes: NODES, ...DB } } };
  const it = await startProgramLab(DB, { story: { later } });
  await it.strike('kill alpha');
  for (const node of NODES) await it.strike(`new-file ${node}`);
  for (const node of ['beta', 'gamma']) await it.strike(`restart ${node}`);
  it.commands();
  await it.wait(8000);
  expect(await it.alarms()).toContain('alpha is offline and may still be running db');
  await it.heal('kill alpha');
  await it.wait(3000);
  expect(it.commands()).toEqual(['alpha halt db', 'alpha halt Filesystem', 'alpha start Filesystem', 'alpha start db']);
});

test.each(['alpha', 'beta'])(
  'X3: a package with shared storage that node %s stopped cleanly at shutdown can later start elsewhere without fencing',
  async (node) => {
    const it = await startProgramLab(DB);
    await it.operate(`package move web --to ${node}`);
    await it.operate('package disable web');
    await it.strike(`stop ${node}`);
    await it.wait(4000);
    expect((await it.operate('package start web --to gamma')).code).toBe(0);
  },
);

test('X4: a mount that baton has no record of is detected and left alone', async () => {
  const it = await startProgramLab(DB);
  await it.strike('keeper-forget alpha');
  await it.strike('restart alpha');
  await it.wait(4000);
  expect([(await it.web()).state, it.mounted()]).toEqual(['unclean', 'alpha']);
  expect(await it.alarms('alpha')).toContain('Filesystem is active, but baton did not start it');
});

describe('X5: a failed stop command', () => {
  test.each(['program-fail alpha web halt 2', 'program-hang alpha web halt'])(
    'after the fault "%s", a package with shared storage counts as possibly still running until its program is seen to be gone',
    async (fault) => {
      const it = await startProgramLab({ ...DB, forceHalt: true });
      await it.strike(fault);
      it.commands();
      expect((await it.operate('package move web')).code).toBe(1);
      expect(it.commands().join()).toBe(
        'alpha halt db,alpha halt Filesystem,alpha force Filesystem,alpha halt Filesystem',
      );
      await it.strike('restart alpha');
      await it.wait(14_000);
      expect([(await it.web()).state, it.holder()]).toEqual(['unclean', null]);
      expect((await it.operate('package clear web', 'alpha')).code).toBe(1);
      await it.strike('program-die alpha web 1');
      await it.wait(2000);
      expect([(await it.web()).state, await it.alarms('alpha')]).toEqual(['running', '']);
    },
  );

  test('a program that cannot be probed counts as possibly still running until an operator clears it, and only then are the resources that it depends on stopped', async () => {
    const it = await startProgramLab({ ...DB, resources: [filesystemResource(), ADDRESS, { script: '/db' }] });
    await it.strike('program-fail alpha web halt 2');
    await it.operate('package halt web');
    await it.heal('program-fail alpha web halt 2');
    expect((await it.operate('package clear web', 'beta')).code).toBe(1);
    expect(it.mounted()).toBe('alpha');
    expect((await it.operate('package clear web', 'alpha')).code).toBe(0);
    await it.wait(1000);
    expect([it.mounted(), (await it.web()).state]).toEqual(['', 'halted']);
  });
});

test('X6: a node that resumes while fenced from storage kills its programs, does not unmount, and stays fenced until it reboots', async () => {
  const it = await startProgramLab(DB, withFenceAgents('storage'));
  await it.strike('freeze-for alpha 4s');
  it.commands();
  await it.wait(8000);
  expect([it.commands(), await it.living()]).toEqual([
    ['beta start Filesystem', 'beta start db'],
    [1, 2, 0],
  ]);
  expect(await it.alarms('alpha')).toContain('stale-storage');
  for (const command of ['node unfence alpha', 'package move web --to alpha']) {
    expect((await it.operate(command)).code).toBe(1);
  }
  await it.strike('power-off alpha');
  await it.heal('power-off alpha');
  await it.wait(4000);
  expect((await it.operate('package move web --to alpha')).code).toBe(0);
});

test('a node that becomes coordinator while fenced from storage unfences itself', async () => {
  const it = await startProgramLab(DB, withFenceAgents('storage'));
  await it.strike('power-off alpha');
  await it.wait(3000);
  await it.strike('fence-fail storage');
  await it.heal('power-off alpha');
  await it.wait(3000);
  const coordinator = async () => (await it.lab.status('alpha'))!.membership!.coordinator;
  // The role would return to an active node.
  await it.operate('package halt web');
  for (let tries = 0; tries < 10 && (await coordinator()) !== 'alpha'; tries++) {
    await it.strike(`freeze-for ${await coordinator()} 700ms`);
    await it.wait(2000);
  }
  await it.heal('fence-fail storage');
  await it.wait(7000);
  expect([await coordinator(), it.lab.network.sim.storage.reaches('alpha')]).toEqual(['alpha', true]);
});

test.each([
  [['restart alpha'], 'alpha', 0],
  [['stop alpha'], 'beta', 0],
  [[CUT_OFF], 'beta', 0],
  [['program-hang alpha web halt', CUT_OFF], 'beta', 1],
  [['kill alpha', CUT_OFF], 'beta', 1],
])(
  'X7: the watchdog resets a node only if it cannot release its shared storage (faults %j, active node afterward %s, resets %i)',
  async (faults, holder, resets) => {
    const it = await startProgramLab({ ...DB, onLeaseLoss: 'reboot' }, WATCHDOG);
    for (const fault of faults) await it.strike(fault);
    await it.wait(16_000);
    expect([it.holder(), it.lab.network.hosts.get('alpha')!.boot]).toEqual([holder, resets]);
  },
);

test.each([
  ['halt', 2],
  ['kill', 1],
])('with onLeaseLoss: %s and a stop command that hangs, %i programs are left running', async (onLeaseLoss, left) => {
  const it = await startProgramLab({
    ...DB,
    onLeaseLoss,
    resources: [filesystemResource(), ADDRESS, execResource('db', { timeout: '9s' })],
  });
  await it.strike('program-hang alpha web halt');
  await it.strike(CUT_OFF);
  await it.wait(5000);
  expect(await it.living()).toEqual([left, 0, 0]);
});

test.each([
  [0, 'done', 'well', 'there'],
  [1, 'here', 'ill', 'unknown'],
  [2, 'here', 'ill', 'unwell'],
  [3, 'here', 'ill', 'unknown'],
  [4, 'here', 'ill', 'unknown'],
  [5, 'here', 'ill', 'unwell'],
  [6, 'everywhere', 'ill', 'unknown'],
  [7, 'here', 'ill', 'gone'],
  [8, 'here', 'well', 'there'],
  [9, 'here', 'ill', 'unknown'],
  [190, 'here', 'degraded', 'there'],
  [191, 'here', 'degraded', 'there'],
])('OCF exit code %i is interpreted as %s for a start, %s for a monitor and %s for a probe', (code, ...meanings) => {
  const run = { kind: 'ocf', outcome: { how: 'exited', code } } as ProgramRun;
  expect([commandResult(run), monitorResult(run), interpretProgramProbe(run)]).toEqual(meanings);
});

test('an OCF monitor runs each deeper check level at its configured interval', async () => {
  const it = await startProgramLab({
    ...DB,
    resources: [filesystemResource({ depths: { 10: '900ms', 20: '1900ms' } }), ADDRESS],
  });
  await it.wait(2000);
  const levels = it.ran.flatMap(({ run, environment }) =>
    run.does === 'monitor' ? environment['OCF_CHECK_LEVEL'] : [],
  );
  expect(levels.slice(0, 6).join()).toBe('0,0,10,0,20,10');
});

test('a stop command that exits with 1 because onLeaseLoss killed its program does not disable the package', async () => {
  const it = await startProgramLab({
    ...DB,
    onLeaseLoss: 'kill',
    resources: [filesystemResource(), ADDRESS, execResource('db', { timeout: '9s' })],
  });
  await it.strike('program-slow alpha web halt 2s');
  it.lab.network.daemons.get('gamma')!.ask({ ask: 'package-move', package: 'web' }, () => {});
  await it.wait(200);
  await it.heal('program-slow alpha web halt 2s');
  await it.strike(CUT_OFF);
  await it.wait(3000);
  await it.heal(CUT_OFF);
  await it.wait(3000);
  expect(await it.web()).toMatchObject({ state: 'running', enabled: true });
});

test('a stop command that exits with 1 because its program died with the process supervisor does not disable the package', async () => {
  const it = await startProgramLab({ resources: [execResource('a'), ADDRESS] });
  await it.strike('program-slow alpha web halt 500ms');
  it.lab.network.daemons.get('gamma')!.ask({ ask: 'package-move', package: 'web' }, () => {});
  await it.wait(200);
  await it.strike('keeper-kill alpha');
  await it.wait(3000);
  expect(await it.web()).toMatchObject({ state: 'running', enabled: true });
});
