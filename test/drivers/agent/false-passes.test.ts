/** Situations in which a check could pass although the service does not work. */

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import type { HealthCheckResultInput, RunHealthCheckAction } from '../../../drivers/agent/agent-port.js';
import {
  runCheck,
  UNKNOWN_CHECK_RESULT_GRACE_MS,
  UnknownCheckResultTimeout,
} from '../../../drivers/agent/check-runner.js';
import { CommandLauncherClient } from '../../../drivers/agent/launcher.js';
import type { CheckTarget } from '../../../src/base/cluster.js';
import { describeCheckFailure } from '../../../src/render/wording/checks.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

const PATIENCE = { timeout: 20_000, interval: 20 };
const folder = createTempDirectory('checks');
const groups: ChildProcess[] = [];
afterAll(() => {
  for (const { pid } of groups) process.kill(-pid!, 'SIGKILL');
  removeDirectory(folder);
});

const actionOf = (check: CheckTarget): RunHealthCheckAction => ({
  kind: 'run-check',
  id: 1,
  package: 'a',
  check,
  withinMs: 20_000,
});

async function resultOf(check: CheckTarget): Promise<string> {
  const { result, failure } = await runCheck(actionOf(check), undefined, null);
  return failure ? `${result}: ${describeCheckFailure(failure)}` : result;
}

/** Runs the program under a parent that never reaps it, and returns its pid. */
async function startUnreaped(name: string, program: string, args: string): Promise<number> {
  const path = join(folder, name);
  symlinkSync(program, path);
  const line = `${path} ${args} & echo $! > ${path}.pid; exec sleep 60`;
  groups.push(spawn('/bin/sh', ['-c', line], { detached: true, stdio: 'ignore' }));
  return vi.waitFor(() => {
    const pid = Number(readFileSync(`${path}.pid`, 'utf8'));
    expect(readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')[0]).toBe(path);
    return pid;
  }, PATIENCE);
}

test('a process check fails for a stopped process and for a zombie', async () => {
  const check: CheckTarget = { kind: 'process', name: `srv${process.pid}` };
  const pid = await startUnreaped(check.name, '/bin/sleep', '60');
  expect(await resultOf(check)).toBe('passes');
  process.kill(pid, 'SIGSTOP');
  await vi.waitFor(async () => expect(await resultOf(check)).toBe(`fails: process ${pid} is stopped`), PATIENCE);
  process.kill(pid, 'SIGKILL');
  await vi.waitFor(async () => expect(await resultOf(check)).toBe(`fails: process ${pid} is a zombie`), PATIENCE);
});

test('a process check does not match the baton command, but matches another script', async () => {
  for (const [script, expected] of [
    ['baton.js', 'fails: no such process'],
    ['server.js', 'passes'],
  ] as const) {
    const name = `interpreter-of-${script}-${process.pid}`;
    writeFileSync(join(folder, script), 'sleep 60; exit');
    await startUnreaped(name, '/bin/sh', join(folder, script));
    expect(await resultOf({ kind: 'process', name })).toBe(expected);
  }
});

test('a noFile check passes only if the path is known to be absent', async () => {
  symlinkSync('unmounted', join(folder, 'dangling'));
  symlinkSync('loop', join(folder, 'loop'));
  writeFileSync(join(folder, 'plain'), '');
  const noFile = (path: string) => resultOf({ kind: 'file', path: join(folder, path), isThere: false });
  expect(await noFile('missing/signal')).toBe('passes');
  expect(await noFile('plain/signal')).toBe('passes');
  expect(await noFile('dangling')).toMatch(/^fails: .*dangling is a dangling symbolic link$/);
  expect(await noFile('dangling/signal')).toMatch(/^fails: .*dangling is a dangling symbolic link$/);
  expect(await noFile('loop')).toMatch(/^fails: cannot examine/);
  expect(await resultOf({ kind: 'file', path: join(folder, 'dangling'), isThere: true })).toMatch(/^fails/);
});

test.skipIf(spawnSync('unshare', ['--net', 'ip', 'link', 'set', 'lo', 'up']).status !== 0)(
  'a tcp check fails if the socket connects to itself (needs a network namespace)',
  () => {
    const script = `
      const { runCheck } = await import('${join(process.cwd(), 'dist/drivers/agent/check-runner.js')}');
      const check = { kind: 'tcp', host: '127.0.0.1', port: 40000 };
      console.log((await runCheck({ id: 1, check, withinMs: 20000 })).failure?.code);`;
    const onePort = 'ip link set lo up && echo 40000 40000 > /proc/sys/net/ipv4/ip_local_port_range && exec "$@"';
    const node = [process.execPath, '--input-type=module', '-e', script];
    const { stdout } = spawnSync('unshare', ['--net', 'sh', '-c', onePort, 'sh', ...node], { encoding: 'utf8' });
    expect(stdout).toBe('refused\n');
  },
);

test('a health check keeps its last result for a while and then fails if the process that launches checks is unavailable', async () => {
  const action = actionOf({ kind: 'command', command: ['/bin/true'] });
  const unknown = await runCheck(
    action,
    undefined,
    new CommandLauncherClient(() => Promise.reject(new Error('no bus'))),
  );
  expect(unknown.failure).toEqual({ code: 'no-launcher', detail: 'no bus' });
  const results = new UnknownCheckResultTimeout();
  const at = (now: number, answer: HealthCheckResultInput = unknown): string =>
    results.limit(action, answer, now).result;
  expect([at(0), at(UNKNOWN_CHECK_RESULT_GRACE_MS - 1), at(UNKNOWN_CHECK_RESULT_GRACE_MS)]).toEqual([
    'unknown',
    'unknown',
    'fails',
  ]);
  expect(at(20_000, { ...unknown, result: 'passes' })).toBe('passes');
  expect(at(21_000)).toBe('unknown');
});
