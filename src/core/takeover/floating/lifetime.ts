/**
 * Floating addresses have a lifetime in the kernel, which takes them off by itself when nobody renews them. This protects the
 * net if the daemon dies and the gate fails. The kernel counts whole seconds. With `fence: lifetime` no address
 * outlives the lease.
 */
import type { Address, Ms } from '../../input.js';
import { KEPT_S } from '../../membership/maintenance.js';
import type { Context } from '../context.js';
import { LIFETIME_S } from '../floating-address.js';

const RENEW_BELOW: Ms = 20_000;
/** With `fence: lifetime`: a renewal is worth its call if it wins so much. */
const GAIN_MIN: Ms = 500;

/** Seconds that an address gets now; not positive: the lease leaves none. */
export function lifetimeS({ world, state, now, mandate }: Context): number {
  if (mandate.isKept) return KEPT_S;
  if (world.cluster.fence !== 'lifetime') return LIFETIME_S;
  return Math.floor(((state.floating.leaseEnd ?? now) - now) / 1000);
}

/** One that lies there for ever was put there by somebody else, whatever this run did before: a restart would not know it again. */
export function mustRenew(context: Context, key: string, nic: string, address: Address): boolean {
  const { world, state, now } = context;
  if (address.validS === undefined) state.floating.until[key] = NO_END;
  const until = (state.floating.until[key] ??= endAsSeen(state.seenAt[nic] ?? now, address));
  if (world.cluster.fence === 'lifetime') return now + lifetimeS(context) * 1000 - until >= GAIN_MIN;
  if (context.mandate.document?.orders.kept && isFarAway(until, now) !== context.mandate.isKept) return true;
  return until === NO_END || until - now < RENEW_BELOW;
}

/** Is that an end which only a maintenance gives? */
export function isFarAway(until: Ms, now: Ms): boolean {
  return until - now > 2 * LIFETIME_S * 1000;
}

/** Plain data holds no Infinity. */
const NO_END: Ms = -1;

export function endAsSeen(seenAt: Ms, { validS }: Address): Ms {
  return validS === undefined ? NO_END : seenAt + validS * 1000;
}

/** Did the kernel take it off by itself? */
export function hasExpired(until: Ms, now: Ms): boolean {
  return until !== NO_END && until <= now;
}

/** When the next renewal is due; Infinity: none. */
export function lifetimeDeadline({ world, state }: Context): Ms {
  if (world.cluster.fence === 'lifetime') return Infinity;
  let at = Infinity;
  for (const until of Object.values(state.floating.until)) if (until !== NO_END) at = Math.min(at, until - RENEW_BELOW);
  return at;
}
