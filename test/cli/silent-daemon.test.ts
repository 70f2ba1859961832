/** Checks that commands stop waiting for a daemon that accepts connections but does not answer. */

import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { waitForConfigProbationEnd } from '../../src/cli/probation-wait.js';
import { Control, Unresponsive } from '../../src/client/control.js';
import { SOCKET_NAME } from '../../src/client/protocol.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { emptyNodeStatus } from './bare-status.js';

async function listen(
  ...timers: ('setTimeout' | 'clearTimeout' | 'setInterval' | 'clearInterval' | 'performance')[]
): Promise<{ runDir: string; server: Server }> {
  const runDir = createTempDirectory('silent');
  const server = createServer().listen(join(runDir, SOCKET_NAME));
  await once(server, 'listening');
  vi.useFakeTimers({ toFake: timers });
  onTestFinished(() => {
    vi.useRealTimers();
    server.close();
    removeDirectory(runDir);
  });
  return { runDir, server };
}

async function nextRequest(server: Server): Promise<Socket> {
  const [socket] = (await once(server, 'connection')) as [Socket];
  await once(socket, 'data');
  return socket;
}

const statusLine = (number: number): string =>
  `${JSON.stringify({ id: 1, status: { status: { ...emptyNodeStatus, file: { number, state: 'settled' } } } })}\n`;

test('reading the event log fails if the daemon stays silent', async () => {
  const control = await Control.connect((await listen('setTimeout', 'clearTimeout')).runDir);
  const lines = control.journal().finally(() => control.close());
  vi.advanceTimersByTime(5000);
  await expect(lines).rejects.toThrow(Unresponsive);
});

test('the wait for a revision closes a silent connection and continues on a new one', async () => {
  const { runDir, server } = await listen('setInterval', 'clearInterval', 'performance');
  const outcome = waitForConfigProbationEnd(runDir, 2, () => undefined);
  const closed = once(await nextRequest(server), 'close');
  vi.advanceTimersByTime(5000);
  // The pause before the next attempt uses a real timer.
  (await nextRequest(server)).write(statusLine(2));
  expect(await outcome).toBe('settled');
  await closed;
});

test('the wait for a revision fails if the revision never becomes active', async () => {
  const { runDir, server } = await listen('setInterval', 'clearInterval', 'performance');
  const outcome = waitForConfigProbationEnd(runDir, 2, () => undefined);
  vi.advanceTimersByTime(16 * 60_000);
  (await nextRequest(server)).write(statusLine(1));
  await expect(outcome).rejects.toThrow('no progress for 15 minutes');
});
