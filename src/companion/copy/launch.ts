/**
 * Runs a copy job in a separate process (worker.ts). In the sandbox of batond.service, root cannot read other users'
 * files, so systemd is then asked to start the worker outside it. The two processes communicate over a socket, because
 * `systemd-run --pipe` needs D-Bus.
 */

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { toolOutput } from '../../../drivers/host-tool.js';
import { packageRoot } from '../../config/version.js';
import type { CopyRunOptions } from './run.js';
import type { CopyOutcome } from './task.js';

const WORKER = fileURLToPath(new URL('dist/src/companion/copy/worker.js', packageRoot()));
const START_TIMEOUT_MS = 30_000;
const CAP_DAC_OVERRIDE = 1n << 1n;

const UNIT_PROPERTIES = [
  'Description=baton file replication job',
  // Without this, the unit would start sysinit.target if that has not run yet, which performs all boot tasks and
  // empties /tmp.
  'DefaultDependencies=no',
];

/** The request that is sent to the worker as one line of JSON. The worker cancels the run if the connection closes. */
export interface CopyWorkerRequest extends Pick<CopyRunOptions, 'task' | 'does' | 'visitMs' | 'keepsReplaced'> {
  runDir: string;
}

/** The worker's only response. */
export type CopyWorkerResponse = { results: Omit<CopyOutcome, 'changes'>[] } | { error: string };

/** Returns the directory of the worker sockets. Only root may access it, because requests contain command arguments. */
export const copySocketDirectory = (runDir: string): string => resolve(runDir, 'copy');

function isSandboxed(): boolean {
  const [, rights = '0'] = /^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'latin1')) ?? [];
  return (BigInt(`0x${rights}`) & CAP_DAC_OVERRIDE) === 0n && existsSync('/run/systemd/system');
}

async function startWorker(id: string, socket: string): Promise<void> {
  const env = { PATH: process.env['PATH'] };
  if (isSandboxed()) {
    const properties = UNIT_PROPERTIES.map((property) => `--property=${property}`);
    const args = [`--unit=baton-copy-${id}`, '--quiet', '--collect', ...properties, process.execPath, WORKER, socket];
    await toolOutput('systemd-run', args, { timeoutMs: START_TIMEOUT_MS, env });
  } else {
    await once(spawn(process.execPath, [WORKER, socket], { env, stdio: 'inherit', detached: true }), 'spawn');
  }
}

/** Runs one copy job in a worker process. Throws an `Error` that says why the run did not start or did not finish. */
export async function runCopyWorker(
  request: CopyWorkerRequest,
  signal: AbortSignal,
): Promise<Omit<CopyOutcome, 'changes'>[]> {
  const id = randomBytes(4).toString('hex');
  const path = join(copySocketDirectory(request.runDir), id);
  mkdirSync(copySocketDirectory(request.runDir), { recursive: true, mode: 0o700 });
  const server = createServer().listen(path);
  let socket: Socket | undefined;
  const hangUp = (): void => void socket?.destroy();
  const timer = setTimeout(() => server.emit('error', new Error('the copy process did not start')), START_TIMEOUT_MS);
  try {
    const connected = once(server, 'connection', { signal }).finally(() => clearTimeout(timer));
    [[socket]] = await Promise.all([connected as Promise<[Socket]>, startWorker(id, path)]);
    signal.throwIfAborted();
    signal.addEventListener('abort', hangUp);
    socket.write(`${JSON.stringify(request)}\n`);
    const answer = JSON.parse((await text(socket)) || '{"error":"the copy process was killed"}') as CopyWorkerResponse;
    if ('error' in answer) throw new Error(answer.error);
    return answer.results;
  } finally {
    // If the worker never connected, emit an error to end the wait for its connection. That wait would otherwise leave
    // an event listener on the abort signal.
    if (server.listenerCount('connection') > 0) server.emit('error', new Error('given up'));
    signal.removeEventListener('abort', hangUp);
    hangUp();
    server.close();
  }
}
