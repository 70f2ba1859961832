/**
 * Tests exclusive programs that are started outside baton on a standby (rule X8), and monitors that hang, on simulated
 * clusters.
 */

import { describe, expect, test } from 'vitest';
import { ADDRESS, filesystemResource, execResource, withFenceAgents, NODES, startProgramLab } from './program-lab.js';

const unit = (more = {}) => ({ systemd: { unit: 'db.service', every: '500ms', timeout: '1s', ...more } });
const DB = { exclusive: true, resources: [filesystemResource(), ADDRESS, unit(), execResource('app')] };
const [MOUNT, UNIT, APP] = [1, 2, 3].map((n) => `program-stray beta web ${n}`) as [string, string, string];
/** A wait that is longer than the probe interval. */
const PROBED_MS = 11_000;

async function running(web: object = DB, ground = {}) {
  const it = await startProgramLab(web, ground);
  it.commands();
  return it;
}

describe('a systemd unit that was started outside baton on a standby', () => {
  test("a package's systemd unit that was started outside baton on a standby node is reported and stopped without disturbing the active node", async () => {
    const it = await running();
    await it.strike(UNIT);
    await it.wait(PROBED_MS);
    expect([it.commands(), await it.living()]).toEqual([['beta halt db.service'], [3, 0, 0]]);
    const raised = it.lab.journal().filter(({ event, cause }) => event === 'alarm-raised' && cause === 'unclean');
    expect(raised.map(({ evidence }) => evidence!['text'])).toEqual([
      expect.stringMatching(
        /db.service of the exclusive package web \(.*\) is active on beta.* Clients still use alpha/,
      ),
    ]);
    expect(await it.alarms('beta')).toBe('');
    expect((await it.operate('package move web --to beta')).code).toBe(0);
  });

  test("a package's systemd unit that was started outside baton is killed if its stop command fails", async () => {
    const it = await running();
    await it.strike('program-hang beta web halt');
    await it.strike(UNIT);
    await it.wait(PROBED_MS + 5000);
    expect([it.commands(), await it.living()]).toEqual([
      ['beta halt db.service', 'beta kill db.service'],
      [3, 0, 0],
    ]);
  });

  test("a package's systemd unit that was started outside baton is stopped when the daemon finds it at startup", async () => {
    const it = await running();
    await it.strike(UNIT);
    await it.strike('restart beta');
    await it.wait(3000);
    expect([it.commands(), await it.living()]).toEqual([['beta halt db.service'], [3, 0, 0]]);
  });

  test.each([
    ['package lock web', 'package unlock web', 'web is locked'],
    ['package halt web', null, 'web was stopped by an operator'],
    ['cluster halt --keep-packages', 'cluster run', 'the cluster is in maintenance'],
  ])(
    'a package\'s systemd unit that was started outside baton is reported but not stopped after "%s"',
    async (command, undo, reason) => {
      const it = await running();
      expect((await it.operate(command)).code).toBe(0);
      await it.strike(UNIT);
      await it.wait(2 * PROBED_MS);
      expect((await it.living())[1]).toBe(1);
      expect(await it.alarms('beta')).toContain(`baton does not stop it, because ${reason}`);
      if (undo === null) return;
      await it.operate(undo);
      await it.wait(3000);
      expect(await it.living()).toEqual([3, 0, 0]);
    },
  );
});

test('a program that another package has started on the standby node is not treated as started outside baton', async () => {
  const other = { nodes: ['beta'], exclusive: false, resources: [execResource('shared')] };
  const web = { nodes: ['alpha', 'beta'], exclusive: true, resources: [ADDRESS, execResource('shared')] };
  const it = await running({}, { file: { packages: { web, other } } });
  await it.strike('program-stray beta web 1');
  await it.wait(PROBED_MS);
  expect([it.commands(), await it.alarms('beta')]).toEqual([[], '']);
});

test("a package's file system that was mounted outside baton is never unmounted, the unit that uses it is killed, and the package starts on no other node", async () => {
  const it = await running();
  for (const fault of [MOUNT, UNIT]) await it.strike(fault);
  await it.wait(PROBED_MS);
  expect(await it.alarms('beta')).toMatch(/^stale-storage: Filesystem .* do not unmount/);
  expect((await it.operate('package move web --to gamma')).code).toBe(1);
  expect([it.commands(), it.holder()]).toEqual([['beta kill db.service'], 'alpha']);
  await it.strike('stop alpha');
  await it.wait(PROBED_MS);
  expect([await it.living(), it.holder()]).toEqual([[0, 1, 0], null]);
  await it.heal(MOUNT);
  await it.wait(3000);
  expect(it.holder()).toBe('beta');
});

describe("a monitor that may be seeing the active node's instance", () => {
  test('a monitor that finds its program running on a standby node raises an alarm, but the stop command runs only when no node runs the package', async () => {
    const it = await running(DB, withFenceAgents('power'));
    await it.strike(APP);
    await it.wait(2 * PROBED_MS);
    expect([it.commands(), it.holder()]).toEqual([[], 'alpha']);
    expect(await it.alarms('beta')).toContain('change its monitor command to test the local host only');
    await it.strike('power-off alpha');
    await it.wait(5000);
    expect(it.commands().slice(0, 2)).toEqual(['beta halt app', 'beta start Filesystem']);
  });

  test('a monitor that finds its program running on a standby node is ignored after "package clear --force" until it has reported the program as gone', async () => {
    const it = await running();
    await it.strike(APP);
    await it.wait(PROBED_MS);
    expect((await it.operate('package clear web --force', 'beta')).code).toBe(0);
    await it.wait(PROBED_MS);
    expect(await it.alarms('beta')).toBe('');
    await it.heal(APP);
    await it.wait(PROBED_MS);
    await it.strike(APP);
    await it.wait(PROBED_MS);
    expect(await it.alarms('beta')).toContain('unclean: app');
  });

  test('a monitor that finds its program running on a standby node does not make the watchdog reset that node when it loses its lease', async () => {
    const it = await running({ ...DB, onLeaseLoss: 'reboot' }, { file: { watchdog: { timeout: '4s' } } });
    await it.strike(APP);
    await it.wait(PROBED_MS);
    await it.strike('split beta|alpha,gamma');
    await it.wait(10_000);
    expect(NODES.map((node) => it.lab.network.hosts.get(node)!.boot)).toEqual([0, 0, 0]);
  });
});

test('a probe that hangs raises no alarm and delays neither a takeover nor a shutdown', async () => {
  const it = await running({ exclusive: true, resources: [ADDRESS, unit({ monitorTimeout: '15s' })] });
  for (const node of ['beta', 'gamma']) await it.strike(`program-hang ${node} web monitor`);
  await it.wait(30_000);
  const probes = (node: string) => it.lab.network.hosts.get(node)!.keeper.runs.filter(({ does }) => does === 'look');
  expect([probes('beta').length, await it.alarms('beta')]).toEqual([1, '']);
  it.lab.startCommand('gamma', ['package', 'move', 'web', '--to', 'beta']);
  await it.wait(500);
  expect([it.holder(), probes('beta')]).toEqual(['beta', []]);
  await it.strike('stop gamma');
  await it.wait(1500);
  expect(await it.lab.status('gamma')).toBeNull();
});

describe('a monitor that hangs', () => {
  const stalled = execResource('a', { monitorTimeout: '60s' });

  test('a hanging monitor does not hide the failure of another program or delay its restart', async () => {
    const it = await running({ resources: [stalled, ADDRESS, execResource('b', { restarts: 1 })] });
    await it.strike('program-monitor-hang alpha web 1');
    await it.wait(3000);
    await it.strike('program-die alpha web 2');
    await it.wait(1000);
    expect(it.commands()).toEqual(['alpha halt b', 'alpha start b']);
  });

  test('a hanging monitor of a warm-standby program does not delay a takeover', async () => {
    const it = await running({ resources: [{ ...stalled, warm: true }, ADDRESS, execResource('b')] });
    await it.strike('program-monitor-hang beta web 1');
    await it.wait(1000);
    it.lab.startCommand('gamma', ['package', 'move', 'web', '--to', 'beta']);
    await it.wait(1000);
    expect(it.holder()).toBe('beta');
  });
});
