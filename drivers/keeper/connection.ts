/** Finds the keeper of this node, or starts one, and speaks its protocol (docs/keeper.md). */
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { constants, mkdirSync, openSync } from 'node:fs';
import { connect, Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Lines } from '../../src/client/lines.js';
import type { Ms } from '../../src/input.js';
import { packageRoot } from '../../src/version.js';

/** The runs of a keeper that was killed take up to three seconds to end, and the next keeper waits for them. */
const STARTS_WITHIN_MS: Ms = 8000;
const ASK_EACH_MS: Ms = 10;

const UNIT_PROPERTIES = [
  'Description=programs of baton packages',
  // At shutdown batond halts them in their order: systemd must not end them first.
  'DefaultDependencies=no',
  // One program that runs out of memory or processes must not take the others along.
  'OOMPolicy=continue',
  'OOMScoreAdjust=-900',
  'TasksMax=infinity',
];

export interface Connection {
  /** Ids of the runs that had processes when the keeper greeted. */
  alive: string[];
  send(words: readonly string[]): void;
  /** Once. `closed`: the keeper is gone. */
  listen(news: (line: string) => void, closed: () => void): void;
  close(): void;
}

/** `asUnit`: systemd starts it, so that it is outside the sandbox of batond's own unit. Throws an Error that says why there is none. */
export async function connectKeeper(folder: string, asUnit: boolean): Promise<Connection> {
  let connection = await greeted(folder);
  if (connection === null) await launch(folder, asUnit);
  for (let waitedMs = 0; connection === null; waitedMs += ASK_EACH_MS) {
    if (waitedMs > STARTS_WITHIN_MS) throw new Error(`baton-keeper was started, and does not listen in ${folder}`);
    await sleep(ASK_EACH_MS);
    connection = await greeted(folder);
  }
  return connection;
}

function keeperProgram(): string {
  return fileURLToPath(new URL('build/Release/baton-keeper', packageRoot()));
}

async function launch(folder: string, asUnit: boolean): Promise<void> {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  if (asUnit) {
    // The name of a unit is taken until its last process has ended.
    const unit = `--unit=baton-keeper-${randomBytes(4).toString('hex')}`;
    const properties = UNIT_PROPERTIES.map((property) => `--property=${property}`);
    const words = [unit, '--quiet', '--collect', ...properties, keeperProgram(), folder];
    await promisify(execFile)('systemd-run', words, { timeout: STARTS_WITHIN_MS, env: { PATH: process.env['PATH'] } });
    return;
  }
  const keeper = spawn(keeperProgram(), [folder], { detached: true, stdio: 'ignore', env: {} });
  keeper.unref();
  await once(keeper, 'spawn');
}

/** Null: nobody listens. A keeper that stands still is waited for, since its programs run. */
async function greeted(folder: string): Promise<Connection | null> {
  const socket = connect(join(folder, 'socket'));
  const greeting = await new Promise<string | null>((resolve) => {
    eachLine(socket, resolve);
    socket.once('close', () => resolve(null));
  });
  if (greeting === null) return null;
  let pipe: Socket;
  try {
    const fd = openSync(join(folder, 'news'), constants.O_RDONLY | constants.O_NONBLOCK);
    pipe = new Socket({ fd, readable: true, writable: false });
  } catch (error) {
    socket.destroy();
    throw error;
  }
  socket.once('close', () => pipe.destroy());
  return {
    alive: greeting.split(' ').slice(2),
    send(words) {
      const request = words.map((word) => `${word}\0`).join('');
      socket.write(`${String(Buffer.byteLength(request)).padStart(8, '0')}${request}`);
    },
    listen(news, closed) {
      eachLine(pipe, news);
      socket.once('close', closed);
    },
    close: () => void socket.destroy(),
  };
}

function eachLine(socket: Socket, take: (line: string) => void): void {
  const lines = new Lines();
  socket.setEncoding('utf8').on('data', (piece: string) => {
    for (const line of lines.add(piece)) take(line);
  });
  // 'close' follows.
  socket.on('error', () => undefined);
}
