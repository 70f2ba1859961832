/** Watches real listeners and processes. Only the watch's timer is simulated. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { SERVICE_WATCH_MS, type RunHealthCheckAction } from '../../../drivers/agent/agent-port.js';
import { runCheck } from '../../../drivers/agent/check-runner.js';
import { ServiceWatch } from '../../../drivers/agent/service-watch.js';
import type { CheckTarget } from '../../../src/base/cluster.js';

const reports: (number | string)[][] = [];
let watch: ServiceWatch;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  watch = new ServiceWatch(({ ids, programs = [] }) => reports.push([...ids, ...programs]));
});
afterEach(() => {
  watch.close();
  vi.useRealTimers();
});

function poll(times = 3): (number | string)[][] {
  vi.advanceTimersByTime(times * SERVICE_WATCH_MS);
  return reports.splice(0);
}

const plain = (check: CheckTarget, id: number): RunHealthCheckAction => ({
  kind: 'run-check',
  id,
  package: `p${id}`,
  check,
  withinMs: 20_000,
});
const watched = (check: CheckTarget, id = 1): RunHealthCheckAction => ({ ...plain(check, id), watch: true });
const tcp = (port: number): CheckTarget => ({ kind: 'tcp', host: '127.0.0.1', port });
const close = (server: Server): Promise<unknown> => once(server.close(), 'close');

async function listen(host = '127.0.0.1', port = 0): Promise<{ server: Server; port: number }> {
  const server = createServer((socket) => socket.destroy()).listen(port, host);
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

test.each([
  ['127.0.0.1', '127.0.0.1'],
  ['0.0.0.0', '127.0.0.2'],
  ['::', '127.0.0.1'],
  ['::1', '[::1]'],
  ['127.0.0.1', 'localhost'],
])('a listener on %s that is checked at %s gets no connection, and its end is reported once', async (bound, host) => {
  const { server, port } = await listen(bound);
  const onConnection = vi.fn();
  server.on('connection', onConnection);
  const action = watched({ kind: 'http', url: `http://${host}:${port}/` });
  watch.renew(action);
  expect(poll()).toEqual([]);
  await new Promise((resolve) => setTimeout(resolve, 20));
  expect(onConnection).not.toHaveBeenCalled();
  await close(server);
  expect(poll()).toEqual([[1]]);
  expect(await runCheck(action)).toMatchObject({ result: 'fails', isGone: true });
});

test('a listener that another has replaced is not reported', async () => {
  const { server, port } = await listen();
  watch.renew(watched(tcp(port)));
  await close(server);
  await listen('127.0.0.1', port);
  expect(poll()).toEqual([]);
});

test('one report names exactly the affected runs of 500 packages', async () => {
  const listeners = await Promise.all(Array.from({ length: 250 }, () => listen()));
  for (let id = 0; id < 500; id++) watch.renew(watched(tcp(listeners[id % 250]!.port), id));
  await Promise.all([7, 249].map((i) => close(listeners[i]!.server)));
  expect(poll()).toEqual([[7, 257, 249, 499]]);
});

test('nothing is watched without the flag or without a visible listener', async () => {
  const { server, port } = await listen();
  watch.renew(plain(tcp(port), -1));
  await close(server);
  watch.renew(watched(tcp(port)));
  expect(poll()).toEqual([]);
  expect(await runCheck(plain(tcp(port), -1))).not.toHaveProperty('isGone');
});

test('a watch ends when its check no longer runs', async () => {
  watch.renew(watched(tcp((await listen()).port)));
  expect(vi.getTimerCount()).toBe(1);
  expect(poll(50)).toEqual([]);
  expect(vi.getTimerCount()).toBe(0);
});

test('a process that exits is gone, and one that is stopped is not', async () => {
  const name = `watched-${process.pid}`;
  // The check ignores children of its own process, so a shell stands in between.
  const shell = spawn('bash', ['-c', `(exec -a ${name} sleep 60) & echo $!; read; kill -9 $!; wait`]);
  onTestFinished(() => void shell.stdin.destroy());
  const pid = Number(String(await once(shell.stdout, 'data')));
  const action = watched({ kind: 'process', name });
  await expect.poll(() => runCheck(action), { timeout: 20_000 }).toMatchObject({ result: 'passes' });
  watch.renew(action);
  process.kill(pid, 'SIGSTOP');
  await expect.poll(() => runCheck(action), { timeout: 20_000 }).toMatchObject({ result: 'fails' });
  expect(await runCheck(action)).not.toHaveProperty('isGone');
  expect(poll()).toEqual([]);
  shell.stdin.end();
  await once(shell, 'exit');
  expect(poll()).toEqual([[1]]);
  expect(await runCheck(action)).toMatchObject({ result: 'fails', isGone: true });
});

function startProcess(): { pid: number; end: () => Promise<unknown> } {
  const child = spawn('sleep', ['60']);
  onTestFinished(() => void child.kill());
  return { pid: child.pid!, end: () => (child.kill(), once(child, 'exit')) };
}

test("the exit of a program's process is reported once, however long ago its monitor passed", async () => {
  const [crashing, other, stopped] = [startProcess(), startProcess(), startProcess()];
  watch.renewProgram('a', [other.pid, crashing.pid]);
  watch.renewProgram('b', [other.pid]);
  watch.renewProgram('c', [stopped.pid]);
  watch.forgetProgram('c');
  expect(poll(100)).toEqual([]);
  await Promise.all([crashing.end(), stopped.end()]);
  expect(poll()).toEqual([['a']]);
});

test('an exit during a monitor is reported when that monitor ends', async () => {
  const [master, worker] = [startProcess(), startProcess()];
  watch.renewProgram('a', [master.pid]);
  await master.end();
  watch.renewProgram('a', [worker.pid]);
  expect(poll(0)).toEqual([['a']]);
});

test('neither short-lived nor invisible processes keep a monitor running', async () => {
  const [daemon, first, second] = [startProcess(), startProcess(), startProcess()];
  watch.renewProgram('busy', [daemon.pid, first.pid]);
  watch.renewProgram('hidden', [first.pid]);
  await first.end();
  expect(poll()).toEqual([['busy', 'hidden']]);
  watch.renewProgram('busy', [daemon.pid, second.pid]);
  watch.renewProgram('hidden', [first.pid]);
  await second.end();
  expect(poll()).toEqual([]);
  await daemon.end();
  expect(poll()).toEqual([['busy']]);
});
