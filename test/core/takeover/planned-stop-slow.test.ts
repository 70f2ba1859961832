/** Stops a simulated systemd unit that needs longer than baton's ordinary timeout to save its data (rule R8). */

import { describe, expect, test } from 'vitest';
import { ADDRESS, NODES, startProgramLab } from './program-lab.js';

/** Few frames per second keep a simulation of several minutes short. */
const TIMING = { poll: '5s', heartbeat: '2s', nodeTimeout: '10s' };
const UNIT = { systemd: 'store.service' };
const SAVE_MS = 100_000;
const packageWith = (resources: object[], keys = {}) => ({ nodes: NODES, exclusive: false, resources, ...keys });

async function startSlowUnit(keys = {}, setup: { packages?: object; story?: object } = {}) {
  const web = { addresses: [ADDRESS], ...packageWith([ADDRESS, UNIT], keys) };
  const it = await startProgramLab(web, {
    timing: TIMING,
    privates: 0,
    ...setup,
    packages: { web, ...setup.packages },
  });
  await it.wait(30_000);
  expect(await it.living()).toEqual([1, 0, 0]);
  return {
    ...it,
    slowDown: (name = 'web', node = 'alpha') => it.strike(`program-slow ${node} ${name} halt ${SAVE_MS}ms`),
    ask: (command: string) => it.lab.startCommand('gamma', command.split(' ')),
    kills: () => it.ran.filter(({ run }) => run.does === 'kill').length,
  };
}

describe('R8: a planned stop lets the unit finish', () => {
  test.each([
    { command: 'package move web --to beta', living: [0, 1, 0] },
    { command: 'package halt web', living: [0, 0, 0] },
    { command: 'node halt alpha', living: [0, 1, 0] },
    { command: 'cluster halt', living: [0, 0, 0] },
    { command: 'apply other-unit', exclusive: false, living: [1, 0, 0], revision: 2 },
    { command: 'apply other-nodes', living: [0, 1, 0], revision: 2 },
  ])('$command', async ({ command, exclusive = true, living, revision = 1 }) => {
    const files = {
      'other-unit': { packages: { web: packageWith([ADDRESS, { systemd: 'other.service' }]) } },
      'other-nodes': { packages: { web: packageWith([ADDRESS, UNIT], { exclusive, nodes: ['beta', 'gamma'] }) } },
    };
    const it = await startSlowUnit({ exclusive }, { story: { files } });
    await it.slowDown();
    it.ask(command);
    await it.wait(SAVE_MS - 10_000);
    expect(await it.alarms('alpha')).toContain('slow-stop');
    await it.wait(50_000);
    expect([it.kills(), await it.living()]).toEqual([0, living]);
    expect(await it.alarms('alpha')).not.toContain('slow-stop');
    expect((await it.lab.status('alpha'))!.file?.number ?? 1).toBe(revision);
  });

  test('a shutdown outlasts its ordinary limits', async () => {
    const it = await startSlowUnit();
    await it.strike('program-slow alpha web halt 10m');
    await it.strike('stop alpha');
    await it.wait(590_000);
    expect([await it.living(), await it.alarms('alpha')]).toEqual([[1, 0, 0], expect.stringContaining('slow-stop')]);
    await it.wait(30_000);
    expect([it.kills(), await it.living()]).toEqual([0, [0, 1, 0]]);
  });

  test('a dependent package may take its time too', async () => {
    const app = { addresses: [], ...packageWith([{ systemd: 'app.service' }], { dependsOn: ['web'] }) };
    const it = await startSlowUnit({}, { packages: { app } });
    await it.slowDown('app');
    it.ask('package move web --to beta');
    await it.wait(SAVE_MS + 20_000);
    expect([it.kills(), await it.lab.programs('beta', 'app')]).toEqual([0, 1]);
  });

  test('neither a restart of batond nor the short loss of its lease ends the stop', async () => {
    const it = await startSlowUnit({ exclusive: true });
    await it.strike('program-slow alpha web halt 200s');
    it.ask('package move web --to beta');
    await it.wait(70_000);
    await it.strike('restart alpha');
    await it.wait(10_000);
    await it.strike('split alpha|beta,gamma');
    await it.wait(30_000);
    await it.heal('split alpha|beta,gamma');
    await it.wait(120_000);
    expect([it.kills(), await it.living()]).toEqual([0, [0, 1, 0]]);
  });

  test('a hung stop in a failback raises the alarm, and is killed after an hour', async () => {
    const it = await startSlowUnit({ failback: 'automatic', failbackDelay: '20s' });
    await it.strike('power-off alpha');
    await it.wait(30_000);
    await it.strike('program-hang beta web halt');
    await it.heal('power-off alpha');
    while (!it.ran.some(({ node, run }) => node === 'beta' && run.does === 'halt')) await it.wait(1000);
    await it.wait(55_000);
    expect(await it.alarms('beta')).not.toContain('slow-stop');
    await it.wait(10_000);
    expect(await it.alarms('beta')).toMatch(
      /slow-stop: .*store\.service.*: systemctl kill --signal=KILL store\.service/,
    );
    await it.wait(3_520_000);
    expect([it.kills(), await it.living()]).toEqual([0, [0, 1, 0]]);
    await it.wait(30_000);
    expect([it.kills(), await it.living()]).toEqual([1, [1, 0, 0]]);
  });
});

describe('R8: any other stop keeps the ordinary timeout', () => {
  const MOVE = 'package move web --to beta';

  test.each([
    {
      why: 'the file sets timeout to its default',
      keys: { resources: [{ systemd: { unit: 'a.service', timeout: '60s' } }] },
      command: MOVE,
    },
    {
      why: 'the file sets stopTimeout',
      keys: { resources: [{ systemd: { unit: 'a.service', stopTimeout: '60s' } }] },
      command: MOVE,
    },
    { why: 'a health check fails', keys: { checks: [{ tcp: '127.0.0.1:6379' }] }, fault: 'service-off alpha web' },
    { why: 'the lease is lost', keys: { exclusive: true }, fault: 'split alpha|beta,gamma' },
    {
      why: 'the lease is lost during a move',
      keys: { exclusive: true },
      command: MOVE,
      fault: 'split alpha|beta,gamma',
    },
  ])('$why', async ({ keys, command, fault }) => {
    const it = await startSlowUnit(keys);
    await it.strike('program-hang alpha web halt');
    if (command) it.ask(command);
    await it.wait(2000);
    if (fault) await it.strike(fault);
    await it.wait(50_000);
    expect(it.kills()).toBe(0);
    await it.wait(50_000);
    expect([it.kills(), (await it.living())[0]]).toEqual([1, 0]);
  });

  test('a dependent package does not delay the failover of its dependency', async () => {
    const app = { addresses: [], ...packageWith([{ systemd: 'app.service' }], { dependsOn: ['web'] }) };
    const it = await startSlowUnit({ checks: [{ tcp: '127.0.0.1:6379' }] }, { packages: { app } });
    await it.strike('program-hang alpha app halt');
    await it.strike('service-off alpha web');
    await it.wait(80_000);
    expect([it.kills(), await it.living()]).toEqual([1, [0, 1, 0]]);
  });
});
