/**
 * Limits what the clients of the control socket can use. Each user has a separate quota, so that no user can take what
 * root needs.
 */

import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { CONTROL_LINE_MAX_BYTES } from '../../client/protocol.js';
import type { Role } from './roles.js';

export interface UserLimits {
  /** All users of a role together may have twice as many. */
  connections: number;
  subscriptions: number;
  lineBytes: number;
  /** The total size of incomplete requests and unread responses. */
  bufferedBytes: number;
}

const KIB = 1024;
const MIB = 1024 * KIB;

/** The limits let one user run a client for each of 500 packages. Only root sends configuration files. */
export const USER_LIMITS: Readonly<Record<Role, UserLimits>> = {
  root: { connections: 2048, subscriptions: 4096, lineBytes: CONTROL_LINE_MAX_BYTES, bufferedBytes: 128 * MIB },
  operator: { connections: 1024, subscriptions: 2048, lineBytes: 256 * KIB, bufferedBytes: 64 * MIB },
  agent: { connections: 1024, subscriptions: 64, lineBytes: 256 * KIB, bufferedBytes: 32 * MIB },
  'read-only': { connections: 128, subscriptions: 64, lineBytes: 256 * KIB, bufferedBytes: 32 * MIB },
};

/** A connection is not read while it has this many unanswered requests. */
export const REQUESTS_IN_FLIGHT_MAX = 64;
/** The engine holds 32 orders for the coordinator. The operator role may use this many, and the rest are kept for root. */
export const OPERATOR_ORDERS_MAX = 28;
const REST_MAX_MS = 100;

/** Returns a limit on each user's connections with which all roles together leave file descriptors for batond itself. */
export function affordableConnections(): number {
  try {
    const files = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
    return Math.floor(Number(files ?? Infinity) / 10);
  } catch {
    return Infinity;
  }
}

/** Runs jobs one at a time, and lets the event loop serve other clients between them. */
class JobQueue {
  #last: Promise<unknown> = Promise.resolve();

  /** With `rests`, the next job waits for as long as this one took, which leaves the daemon idle half of the time. */
  run(job: () => Promise<void>, rests = false): Promise<void> {
    let startedAt = 0;
    const done = this.#last.then(() => {
      startedAt = performance.now();
      return job();
    });
    const pause = (): Promise<void> =>
      rests ? sleep(Math.min(performance.now() - startedAt, REST_MAX_MS)) : nextTurn();
    this.#last = done.then(pause, pause);
    return done;
  }
}

/** Tracks the resources that one user holds. */
export class UserQuota {
  readonly role: Role;
  readonly limits: UserLimits;
  readonly reads = new JobQueue();
  readonly reports = new JobQueue();
  subscriptions = 0;
  readonly #buffered = new Map<Socket, number>();
  #bufferedBytes = 0;

  constructor(role: Role) {
    this.role = role;
    this.limits = USER_LIMITS[role];
  }

  get connections(): number {
    return this.#buffered.size;
  }

  add(socket: Socket): void {
    this.#buffered.set(socket, 0);
  }

  remove(socket: Socket): void {
    this.#bufferedBytes -= this.#buffered.get(socket) ?? 0;
    this.#buffered.delete(socket);
  }

  /** Counts bytes that were buffered or, if negative, released. Over the limit, the connection with the most is closed. */
  countBuffered(socket: Socket, bytes: number): void {
    const before = this.#buffered.get(socket);
    if (before === undefined) return;
    this.#buffered.set(socket, before + bytes);
    this.#bufferedBytes += bytes;
    if (this.#bufferedBytes <= this.limits.bufferedBytes) return;
    const [largest] = [...this.#buffered].reduce((a, b) => (b[1] > a[1] ? b : a));
    this.remove(largest);
    largest.destroy();
  }
}
