/** Locks of packages and nodes. They stand in the document, where the coordinator counts their time down: no clocks are compared. */
import type { Ms } from '../input.js';
import { showVersion, type Lock, type Orders } from '../membership/document.js';
import type { LockStatus } from '../status.js';
import type { Context, Picture } from './state.js';

export type LockKey = `${'package' | 'node'} ${string}`;

/** A coordinator that restarts loses at most so much of the count. */
const COUNT_EACH_MS: Ms = 60_000;
/** Of all locks as JSON: a disk arbiter has the room for that, even if every character is escaped. */
const LOCKS_LENGTH_MAX = 5000;

/** Null: it is not locked. */
export function lockText({ locks }: Orders, key: LockKey): string | null {
  const lock = locks?.[key];
  return lock === undefined ? null : `${key.split(' ')[1]!} is locked by ${lock.owner} (${lock.reason})`;
}

/** `lock` null: without it. */
export function withLock({ locks: before, ...orders }: Orders, key: string, lock: Lock | null): Orders {
  const locks = { ...before };
  if (lock === null) delete locks[key];
  else locks[key] = lock;
  return Object.keys(locks).length === 0 ? orders : { ...orders, locks };
}

/** `forMs` undefined: until it is unlocked. */
export function lasting({ document }: Picture, lock: Lock, forMs: Ms | undefined): Lock {
  return forMs === undefined ? lock : { ...lock, left: { ms: forMs, from: showVersion(document.version) } };
}

export function hasRoomForLocks({ locks }: Orders): boolean {
  return JSON.stringify(locks).length <= LOCKS_LENGTH_MAX;
}

const conditionOf = (key: string, from: string): string => `locked ${key} ${from}`;

export function withLocksAged(picture: Picture, orders: Orders): Orders {
  for (const [key, { left, ...words }] of Object.entries(orders.locks ?? {})) {
    if (left === undefined || !picture.lasts(conditionOf(key, left.from), Math.min(left.ms, COUNT_EACH_MS))) continue;
    const forMs = left.ms - COUNT_EACH_MS;
    orders = withLock(orders, key, forMs > 0 ? lasting(picture, words, forMs) : null);
  }
  return orders;
}

export function locksStatus({ state, now }: Context, { locks = {} }: Orders): LockStatus[] {
  return Object.entries(locks).map(([key, { left, owner, reason }]) => {
    const [what, name] = key.split(' ') as [LockStatus['what'], string];
    const until = left && (state.since[conditionOf(key, left.from)] ?? now) + left.ms;
    return { what, name, owner, reason, ...(until !== undefined && { until }) };
  });
}
