/**
 * Decides which writes of the gate can be made with packets instead of transactions, and with which timeouts (rule G9).
 * The real gate and the simulated gate share these decisions.
 */

import { isDeepEqual } from '../src/base/equality.js';
import type { Ms } from '../src/base/time.js';
import { REMAINDER_MIN_MS, shortTokenMs, SLACK_MS, type GateAddressesAndLeaseEnd } from './gate-write.js';

/** A grant on a local network takes less time than this, so there is a timeout for each of these milliseconds. */
const EXACT_MS: Ms = 8;
/** The distance between the next timeouts, which is the tick of Debian's kernels. */
const STEP_MS: Ms = 4;
/** Shorter timeouts are further apart, by this fraction of their distance from the longest. */
const STEP_GROWTH = 1 / 6;
/** A write is repeated this much early, because the timeout no longer fits if the timer is late. */
const TIMER_RESERVE = 1 / 16;

/** The timeout that a rule gives to a set element is a constant, so a packet can only choose among these. */
export interface PacketTimeouts {
  /** The length of an ordinary lease. */
  leaseMs: Ms;
  tokens: readonly [short: Ms, long: Ms];
  /** The timeouts for the lease, in descending order. */
  leases: readonly Ms[];
}

export function packetTimeouts(leaseMs: Ms, renewLateMaxMs: Ms): PacketTimeouts {
  const longMs = Math.ceil(Math.max(renewLateMaxMs, REMAINDER_MIN_MS));
  const shortMs = shortTokenMs(longMs);
  const inSteps = (ms: Ms): Ms => Math.floor(ms / STEP_MS) * STEP_MS;
  const longestMs = Math.floor(leaseMs - shortMs - SLACK_MS);
  const nextAfter = (ms: Ms): Ms =>
    longestMs - ms < EXACT_MS ? ms - 1 : inSteps(ms - Math.max(1, inSteps((longestMs - ms) * STEP_GROWTH)));
  const leases: Ms[] = [];
  for (let ms = longestMs; ms >= REMAINDER_MIN_MS; ms = nextAfter(ms)) leases.push(ms);
  return { leaseMs, tokens: [shortMs, longMs], leases };
}

/** Returns whether the order opens the gate, and not with the long lease of a restart, of maintenance or of rule O2. */
export function hasOrdinaryLease({ leaseEnd }: GateAddressesAndLeaseEnd, now: Ms, leaseMs: Ms): boolean {
  return leaseEnd !== null && leaseEnd <= now + leaseMs;
}

/** Returns whether `order` differs from `written` only by a later end of the same ordinary lease. */
export function isExtension(
  written: GateAddressesAndLeaseEnd,
  order: GateAddressesAndLeaseEnd,
  now: Ms,
  leaseMs: Ms,
): boolean {
  if (!hasOrdinaryLease(order, now, leaseMs) || order.leaseEnd! < (written.leaseEnd ?? Infinity)) return false;
  return isDeepEqual(order.held, written.held) && isDeepEqual(order.relays ?? [], written.relays ?? []);
}

/**
 * Returns the longest timeout that does not exceed `forMs`, or null if there is none. If that would close the gate
 * noticeably early, the same timeout fits the lease after `repeatInMs`, and the write is then to be repeated.
 */
export function chooseTimeout({ leases }: PacketTimeouts, forMs: Ms): { timeoutMs: Ms; repeatInMs?: Ms } | null {
  const timeoutMs = leases.find((ms) => ms <= forMs);
  if (timeoutMs === undefined) return null;
  const lostMs = forMs - timeoutMs;
  const repeatInMs = Math.ceil(lostMs - Math.max(STEP_MS, lostMs * TIMER_RESERVE));
  return { timeoutMs, ...(repeatInMs > 0 && { repeatInMs }) };
}
