/**
 * Has a round done by a process of its own (worker.ts). Within the bounds of batond.service root cannot read other users' files, so
 * there systemd starts it, as it does the keeper. The two speak by a socket, since `systemd-run --pipe` needs D-Bus.
 */
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { packageRoot } from '../version.js';
import type { Round } from './round.js';
import type { Outcome } from './task.js';

const WORKER = fileURLToPath(new URL('dist/src/copy/worker.js', packageRoot()));
const STARTS_WITHIN_MS = 30_000;
const CAP_DAC_OVERRIDE = 1n << 1n;

const UNIT_PROPERTIES = [
  'Description=a copy job of baton',
  // Else the unit starts sysinit.target where that has not run, which does all the work of a boot, and empties /tmp.
  'DefaultDependencies=no',
];

/** One line to the worker. It calls the round off when the connection ends. */
export interface Order extends Pick<Round, 'task' | 'does' | 'visitMs'> {
  runDir: string;
}

/** All that the worker says. */
export type Answer = { results: Omit<Outcome, 'changes'>[] } | { error: string };

/** The folder of the sockets, for root alone: an order has the words of commands in it. */
export const socketFolder = (runDir: string): string => resolve(runDir, 'copy');

function isBounded(): boolean {
  const [, rights = '0'] = /^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'latin1')) ?? [];
  return (BigInt(`0x${rights}`) & CAP_DAC_OVERRIDE) === 0n && existsSync('/run/systemd/system');
}

async function startWorker(id: string, socket: string): Promise<void> {
  const env = { PATH: process.env['PATH'] };
  if (isBounded()) {
    const properties = UNIT_PROPERTIES.map((property) => `--property=${property}`);
    const words = [`--unit=baton-copy-${id}`, '--quiet', '--collect', ...properties, process.execPath, WORKER, socket];
    await promisify(execFile)('systemd-run', words, { timeout: STARTS_WITHIN_MS, env });
  } else await once(spawn(process.execPath, [WORKER, socket], { env, stdio: 'inherit', detached: true }), 'spawn');
}

/** Throws an Error that says why there was no round, or why it has not come to its end. */
export async function launch(order: Order, signal: AbortSignal): Promise<Omit<Outcome, 'changes'>[]> {
  const id = randomBytes(4).toString('hex');
  const path = join(socketFolder(order.runDir), id);
  mkdirSync(socketFolder(order.runDir), { recursive: true, mode: 0o700 });
  const server = createServer().listen(path);
  let socket: Socket | undefined;
  const hangUp = (): void => void socket?.destroy();
  const timer = setTimeout(() => server.emit('error', new Error('its process has not started')), STARTS_WITHIN_MS);
  try {
    const connected = once(server, 'connection', { signal }).finally(() => clearTimeout(timer));
    [[socket]] = await Promise.all([connected as Promise<[Socket]>, startWorker(id, path)]);
    signal.throwIfAborted();
    signal.addEventListener('abort', hangUp);
    socket.write(`${JSON.stringify(order)}\n`);
    const answer = JSON.parse((await text(socket)) || '{"error":"its process was killed"}') as Answer;
    if ('error' in answer) throw new Error(answer.error);
    return answer.results;
  } finally {
    // This also ends the wait for a worker that could not be started, which would else cling to the signal.
    if (server.listenerCount('connection') > 0) server.emit('error', new Error('given up'));
    signal.removeEventListener('abort', hangUp);
    hangUp();
    server.close();
  }
}
