/**
 * Turns an order for the gate (the nftables rules that enforce the lease) into kernel transactions (rules G2 to G5).
 * The real gate and the simulated gate share this sequence, and each executes the transactions itself.
 *
 *   arm ──▶ check: newest order, clock ──▶ act ──▶ check again ──▶ written
 *    ▲                                      │
 *    └───────── the token expired ──────────┘
 */

import type { Ms } from '../src/base/time.js';
import type { GateOutcome } from '../src/core/input.js';
import type { GateRelay } from '../src/core/io/relay.js';

/**
 * A safety margin for clock granularity and kernel ticks, between checking the lease and the nftables transaction
 * (`act`) that writes it.
 */
export const SLACK_MS: Ms = 2;
/**
 * The shortest timeout that is written to nftables. The slowest kernels (HZ 100) would round a shorter one up to
 * this tick length.
 */
export const REMAINDER_MIN_MS: Ms = 10;

/**
 * The gate closes one token lifetime before the lease ends, and that time adds to the outage after a hang. A write
 * usually takes less than a millisecond, so the token has this lifetime for as long as the writes are quick.
 */
export const shortTokenMs = (longestMs: Ms): Ms =>
  Math.min(longestMs, Math.max(Math.ceil(longestMs / 2), REMAINDER_MIN_MS));

/**
 * The virtual IPs that may send traffic, and the end of the lease on this node's own clock. If `leaseEnd` is
 * null, all addresses are blocked immediately.
 */
export interface GateAddressesAndLeaseEnd {
  held: readonly string[];
  leaseEnd: Ms | null;
  /** The relayed moves in progress. It is absent if there are none. */
  relays?: readonly GateRelay[];
}

export type GateTransaction =
  /**
   * Adds a token to nftables that expires after `forMs`; the following write succeeds only while the token exists.
   * `held` lists the addresses that this write will probably unblock.
   */
  | { do: 'arm'; held: readonly string[]; relays: readonly GateRelay[]; forMs: Ms }
  /**
   * Deletes the expiring token that `arm` added, and opens the gate (the nftables filter) for exactly these addresses
   * and relays. The whole transaction fails if the token has expired.
   */
  | { do: 'act'; held: readonly string[]; relays: readonly GateRelay[]; forMs: Ms }
  /** Blocks all virtual IPs immediately, and empties the nftables set of addresses that this node holds. */
  | { do: 'close' }
  /** Blocks all virtual IPs immediately, but keeps the nftables set of addresses that this node holds. */
  | { do: 'expire' };

export type GateTransactionResult = 'done' | 'token-over';

/** The points of a write at which the process may be suspended: after adding the token, the check and the write itself. */
export type GatePausePoint = 'armed' | 'checked' | 'acted';

export interface GateWriteOptions {
  /**
   * The longest lifetime (`renewLateMax`) of the nftables token that each lease write needs. It limits how long after the lease
   * check a write can still take effect.
   */
  tokenMs: Ms;
  /** What the previous attempt has shown. The caller keeps this object from one write to the next. */
  history: { wasQuick: boolean };
  /** Reads this node's own clock. */
  now: () => Ms;
  /** Returns the addresses and lease end of a newer request, or null if none has arrived since the previous one. */
  newer: () => GateAddressesAndLeaseEnd | null;
}

/**
 * Yields the nftables transactions that allow the requested addresses until the lease ends, and retries while the lease
 * has time left. The process may be suspended at any `yield`.
 */
export function* generateGateTransactions(
  order: GateAddressesAndLeaseEnd,
  { tokenMs: lateMaxMs, history, now, newer }: GateWriteOptions,
): Generator<GateTransaction, GateOutcome, GateTransactionResult> {
  // nftables takes whole milliseconds. Rounding up is safe, because the gate's timeout is shortened by the same value.
  const longestMs = Math.ceil(lateMaxMs);
  const shortMs = shortTokenMs(longestMs);
  while (order.leaseEnd !== null) {
    const tokenMs = history.wasQuick ? shortMs : longestMs;
    const begunAt = now();
    history.wasQuick = false;
    yield { do: 'arm', held: order.held, relays: order.relays ?? [], forMs: tokenMs };
    order = newer() ?? order;
    const { held, leaseEnd, relays = [] } = order;
    if (leaseEnd === null) break;
    // The timeout starts when the kernel makes the write, which it does at the latest when the token expires.
    const forMs = leaseEnd - now() - tokenMs - SLACK_MS;
    if (forMs < REMAINDER_MIN_MS) return { ok: false, why: 'late' };
    if ((yield { do: 'act', held, relays, forMs }) === 'token-over') continue;
    history.wasQuick = now() - begunAt < shortMs / 2;
    if (now() < leaseEnd) return { ok: true };
    yield { do: 'expire' };
    return { ok: false, why: 'late' };
  }
  yield { do: 'close' };
  return { ok: true };
}
