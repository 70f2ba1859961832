/**
 * Addresses that were floating ones in a former cluster file. An earlier run left them on this host, and they must not be
 * taken for the node's own.
 */
import type { Address } from '../input.js';
import type { Context } from './context.js';
import { floatingOf, isRaisedByUs, LIFETIME_S } from './floating-address.js';
import { addressKey, NODAD } from './identity.js';
import type { Portfolio } from './portfolio.js';

/**
 * Is that a floating address of a former file? Such a one has the short lifetime that baton gives, and its tag. A kernel before
 * Linux 5.18 keeps none. There the flag tells that baton raises it with, or the record, if somebody else had put it there and
 * baton only prolonged it.
 */
export function isOfFormerFile({ world, state }: Context, address: Address): boolean {
  const { local, prefixLength, flags, validS, protocol } = address;
  if (validS === undefined || !isRaisedByUs(address)) return false;
  const isRecorded = state.former.addresses.includes(`${local}/${prefixLength}`);
  // A maintenance gives a long lifetime.
  if (validS > LIFETIME_S && !(isRecorded && (flags & NODAD) !== 0)) return false;
  if (floatingOf(world.cluster, local) !== undefined) return false;
  // What a local switch moved has the tag, too.
  if (state.ledger.addresses.some((moved) => addressKey(moved.address) === addressKey(address))) return false;
  return protocol !== undefined || (flags & NODAD) !== 0 || isRecorded;
}

/** The portfolio without what belongs to packages, or did: that does not stay with the node. */
export function stationary(context: Context, portfolio: Portfolio): Portfolio {
  const floats = (address: Address): boolean =>
    floatingOf(context.world.cluster, address.local) !== undefined || isOfFormerFile(context, address);
  if (!portfolio.addresses.some(floats)) return portfolio;
  return { ...portfolio, addresses: portfolio.addresses.filter((address) => !floats(address)) };
}
