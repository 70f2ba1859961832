/**
 * Starts the launcher and reserves it for commands. The launcher runs checks, notification commands and fence agents with root's
 * normal rights, which batond's sandbox lacks. Each process that needs a launcher starts its own, which exits with that process.
 * A launcher therefore always has the version of its client, and systemd is needed only once, to start it.
 */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Ms } from '../../src/base/time.js';
import { startKeeperUnit } from '../keeper/unit.js';
import { DIRECT_SPAWN_RESERVATION, type CommandSpawnReservation } from './child.js';
import { REPLY_HEADER_LENGTH, LaunchedChild } from './launched-child.js';

/** The longest time that a caller waits for the launcher process to become available for a command. */
const RESERVES_WITHIN_MS: Ms = 3000;
const LISTENS_WITHIN_MS: Ms = 8000;
const POLL_MS: Ms = 5;
const RETRY_MS: Ms = 1000;

const UNIT_PROPERTIES = [
  'Description=baton health checks, notification commands and fence agents',
  'RuntimeDirectoryMode=0700',
  // Commands that are running survive a restart of this unit, for example by needrestart.
  'KillMode=process',
];

interface Instance {
  path: string;
  /** The launcher exits when this connection closes. */
  owner: Socket;
}

export class CommandLauncherClient {
  readonly #start: () => Promise<string>;
  #instance: Promise<Instance | null> | null = null;
  /** The reason why the last attempt to reserve the launcher process for a command failed. */
  problem = 'the process does not respond';

  /** `start` starts a launcher and returns its directory, or throws an Error. */
  constructor(start: () => Promise<string>) {
    this.#start = start;
  }

  /** Starts the launcher process in advance, so that the first command does not have to wait for its startup. */
  open(): Promise<Instance | null> {
    return (this.#instance ??= this.#launch());
  }

  /**
   * Reserves the launcher process for one command. Returns null if it cannot be reached, in which case nothing has been
   * run.
   */
  async reserve(): Promise<CommandSpawnReservation | null> {
    const instance = await withTimeout(RESERVES_WITHIN_MS, this.open());
    if (instance === null) return null;
    const socket = await connectAndAwaitGreeting(instance.path, RESERVES_WITHIN_MS);
    if (socket === null) {
      this.problem = 'the process does not respond';
      // Disconnect from this launcher process, so that the next reservation starts a new one. Running commands are not
      // affected.
      instance.owner.destroy();
      return null;
    }
    let child: LaunchedChild | undefined;
    return {
      spawn: (...request) => (child = new LaunchedChild(socket, ...request)),
      release: () => void (child ?? socket.destroy()),
      isLost: () => child?.isLost ?? false,
    };
  }

  async #launch(): Promise<Instance | null> {
    const forget = (): void => void (this.#instance = null);
    try {
      const path = join(await this.#start(), 'socket');
      const deadline = performance.now() + LISTENS_WITHIN_MS;
      let owner: Socket | null;
      while ((owner = await connectAndAwaitGreeting(path, LISTENS_WITHIN_MS)) === null) {
        if (performance.now() > deadline) throw new Error(`the process was started, but is not listening on ${path}`);
        await sleep(POLL_MS);
      }
      return { path, owner: owner.unref().once('close', forget) };
    } catch (error) {
      this.problem = (error as Error).message.trim().split('\n').at(-1)!;
      setTimeout(forget, RETRY_MS).unref();
      return null;
    }
  }
}

async function withTimeout<T>(ms: Ms, work: Promise<T | null>): Promise<T | null> {
  let timer: NodeJS.Timeout | undefined;
  // The timeout waits one extra turn of the event loop, so that an answer that arrived while this process was stalled
  // is still read.
  const late = new Promise<null>((resolve) => (timer = setTimeout(() => setImmediate(resolve, null), ms)));
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}

/** Connects and waits for the greeting. Returns null if there is none in time. */
async function connectAndAwaitGreeting(path: string, withinMs: Ms): Promise<Socket | null> {
  // Errors need no handling here, because a 'close' event follows every error.
  const socket = connect(path).on('error', () => undefined);
  const greeting = new Promise<Socket | null>((resolve) => {
    socket.once('data', (bytes: Buffer) => resolve(bytes.length === REPLY_HEADER_LENGTH ? socket : null));
    socket.once('close', () => resolve(null));
  });
  const answer = await withTimeout(withinMs, greeting);
  if (answer === null) socket.destroy();
  return answer;
}

async function startAsUnit(): Promise<string> {
  const name = `baton-launcher-${randomBytes(4).toString('hex')}`;
  await startKeeperUnit(name, [...UNIT_PROPERTIES, `RuntimeDirectory=${name}`], ['--launcher', `/run/${name}`]);
  return `/run/${name}`;
}

/** The same test as sd_booted(3). */
export function isSystemdRunning(): boolean {
  return existsSync('/run/systemd/system');
}

let shared: CommandLauncherClient | undefined;

/**
 * Returns the client for the launcher, a process that runs commands outside the sandbox. Returns null if this process
 * has to run commands itself, with its own rights.
 */
export function getCommandLauncher(): CommandLauncherClient | null {
  if (process.getuid?.() !== 0 || !isSystemdRunning()) return null;
  return (shared ??= new CommandLauncherClient(startAsUnit));
}

/**
 * Reserves the launcher (a process outside the sandbox) for one command, or falls back to spawning the command from
 * this process. For fence agents and notification commands, an attempt inside the sandbox is better than no attempt.
 */
export async function reserveLauncherOrDirectSpawn(): Promise<CommandSpawnReservation> {
  return (await getCommandLauncher()?.reserve()) ?? DIRECT_SPAWN_RESERVATION;
}
