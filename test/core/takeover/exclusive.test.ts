/** Packages that no two nodes may run, on whole simulated clusters. Each test fails, too, if the simulated disk is harmed. */
import { describe, expect, test } from 'vitest';
import type { ProgramRun } from '../../src/input.js';
import { findingOf, resultOf, sightOf } from '../../src/takeover/program/result.js';
import { ADDRESS, disk, exec, fencedBy, NODES, programLab } from './program-lab.js';

const DB = { exclusive: true, resources: [disk(), ADDRESS, exec('db')] };
const CUT_OFF = 'split alpha|beta,gamma';
const WATCHDOG = { file: { watchdog: { timeout: '4s' } } };

describe('X1: when it leaves a node that is lost', () => {
  test.each([
    [[], null, 'alpha'],
    [['ports'], null, 'alpha'],
    [['power'], 'beta', 'beta'],
    [['ports', 'power'], 'beta', 'beta'],
    [['storage'], 'beta', 'alpha,beta'],
    [['storage', 'power'], 'beta', 'beta'],
  ])('agents that cut %j: holder %s', async (cuts, holder, mounted) => {
    const it = await programLab(DB, fencedBy(...cuts));
    await it.strike('freeze alpha');
    await it.wait(6000);
    expect([it.holder(), it.mounted()]).toEqual([holder, mounted]);
    if (holder !== null) return;
    expect(await it.alarms()).toContain('only if alpha is surely off: baton node fenced alpha');
    await it.strike('power-off alpha');
    expect((await it.operate('node fenced alpha')).code).toBe(0);
    expect(it.mounted()).toBe('beta');
  });

  test('a goodbye with the disk mounted is fenced', async () => {
    const it = await programLab(DB, fencedBy('power'));
    await it.strike('program-fail alpha web halt 2');
    await it.strike('stop alpha');
    await it.wait(6000);
    expect([it.holder(), it.lab.network.hosts.get('alpha')!.powered]).toEqual(['beta', false]);
  });
});

test('X2: a renamed package waits for the node that may have it under its old name', async () => {
  const later = { packages: { db: { nodes: NODES, ...DB } } };
  const it = await programLab(DB, { story: { later } });
  await it.strike('kill alpha');
  for (const node of NODES) await it.strike(`new-file ${node}`);
  for (const node of ['beta', 'gamma']) await it.strike(`restart ${node}`);
  it.commands();
  await it.wait(8000);
  expect(await it.alarms()).toContain('alpha is not heard, and may have db');
  await it.heal('kill alpha');
  await it.wait(3000);
  expect(it.commands()).toEqual(['alpha halt db', 'alpha halt Filesystem', 'alpha start Filesystem', 'alpha start db']);
});

test.each(['alpha', 'beta'])('X3: what %s let go at its stop starts elsewhere later, without a fence', async (node) => {
  const it = await programLab(DB);
  await it.operate(`package move web --to ${node}`);
  await it.operate('package disable web');
  await it.strike(`stop ${node}`);
  await it.wait(4000);
  expect((await it.operate('package start web --to gamma')).code).toBe(0);
});

test('X4: a mount without a record is found, and never touched', async () => {
  const it = await programLab(DB);
  await it.strike('keeper-forget alpha');
  await it.strike('restart alpha');
  await it.wait(4000);
  expect([(await it.web()).state, it.mounted()]).toEqual(['unclean', 'alpha']);
  expect(await it.alarms('alpha')).toContain('Filesystem is there, and baton did not start it');
});

describe('X5: a halt that fails', () => {
  test.each(['program-fail alpha web halt 2', 'program-hang alpha web halt'])(
    '%s: unclean until seen gone',
    async (fault) => {
      const it = await programLab({ ...DB, forceHalt: true });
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

  test('what nobody can look at waits for an operator, and what is below it is halted only then', async () => {
    const it = await programLab({ ...DB, resources: [disk(), ADDRESS, { script: '/db' }] });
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

test('X6: a node that wakes up cut from the storage kills, does not unmount, and stays cut until it has booted', async () => {
  const it = await programLab(DB, fencedBy('storage'));
  await it.strike('freeze-for alpha 4s');
  it.commands();
  await it.wait(8000);
  expect([it.commands(), await it.living()]).toEqual([
    ['beta start Filesystem', 'beta start db'],
    [1, 2, 0],
  ]);
  expect(await it.alarms('alpha')).toContain('stale-storage');
  for (const command of ['node unfence alpha', 'package move web --to alpha'])
    expect((await it.operate(command)).code).toBe(1);
  await it.strike('power-off alpha');
  await it.heal('power-off alpha');
  await it.wait(4000);
  expect((await it.operate('package move web --to alpha')).code).toBe(0);
});

test('a node that is elected while it is cut from the storage opens itself', async () => {
  const it = await programLab(DB, fencedBy('storage'));
  await it.strike('power-off alpha');
  await it.wait(3000);
  await it.strike('fence-fail storage');
  await it.heal('power-off alpha');
  await it.wait(3000);
  const coordinator = async () => (await it.lab.status('alpha'))!.membership!.coordinator;
  for (let tries = 0; tries < 10 && (await coordinator()) !== 'alpha'; tries++) {
    await it.strike(`freeze-for ${await coordinator()} 700ms`);
    await it.wait(2000);
  }
  await it.heal('fence-fail storage');
  await it.wait(7000);
  expect([await coordinator(), it.lab.network.world.storage.reaches('alpha')]).toEqual(['alpha', true]);
});

test.each([
  [['restart alpha'], 'alpha', 0],
  [['stop alpha'], 'beta', 0],
  [[CUT_OFF], 'beta', 0],
  [['program-hang alpha web halt', CUT_OFF], 'beta', 1],
  [['kill alpha', CUT_OFF], 'beta', 1],
])('X7: the watchdog after %j: holder %s, %i resets', async (faults, holder, resets) => {
  const it = await programLab({ ...DB, onLeaseLoss: 'reboot' }, WATCHDOG);
  for (const fault of faults) await it.strike(fault);
  await it.wait(16_000);
  expect([it.holder(), it.lab.network.hosts.get('alpha')!.boot]).toEqual([holder, resets]);
});

test.each([
  ['halt', 2],
  ['kill', 1],
])('onLeaseLoss: %s leaves %i programs to a halt that hangs', async (onLeaseLoss, left) => {
  const it = await programLab({ ...DB, onLeaseLoss, resources: [disk(), ADDRESS, exec('db', { timeout: '9s' })] });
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
])('OCF code %i of a start, a monitor, a look: %s, %s, %s', (code, ...meanings) => {
  const run = { kind: 'ocf', outcome: { how: 'exited', code } } as ProgramRun;
  expect([resultOf(run), findingOf(run), sightOf(run)]).toEqual(meanings);
});

test('an OCF monitor goes deeper as often as the file says', async () => {
  const it = await programLab({ ...DB, resources: [disk({ depths: { 10: '900ms', 20: '1900ms' } }), ADDRESS] });
  await it.wait(2000);
  const levels = it.ran.flatMap(({ run, environment }) =>
    run.does === 'monitor' ? environment['OCF_CHECK_LEVEL'] : [],
  );
  expect(levels.slice(0, 6).join()).toBe('0,0,10,0,20,10');
});

test('a halt that ends with 1 because onLeaseLoss has killed its program disables nothing', async () => {
  const it = await programLab({
    ...DB,
    onLeaseLoss: 'kill',
    resources: [disk(), ADDRESS, exec('db', { timeout: '9s' })],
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

test('a halt that ends with 1 because its program went with the keeper disables nothing', async () => {
  const it = await programLab({ resources: [exec('a'), ADDRESS] });
  await it.strike('program-slow alpha web halt 500ms');
  it.lab.network.daemons.get('gamma')!.ask({ ask: 'package-move', package: 'web' }, () => {});
  await it.wait(200);
  await it.strike('keeper-kill alpha');
  await it.wait(3000);
  expect(await it.web()).toMatchObject({ state: 'running', enabled: true });
});
