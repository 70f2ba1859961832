/**
 * Somebody else adds or removes floating addresses of this host. Baton puts that right at once, and waits longer each time if it
 * happens again and again.
 */
import type { Cause } from '../../cause.js';
import type { Ms, NicObservation } from '../../input.js';
import { clear, journal, raise } from '../account.js';
import { holdOff, QUIET } from '../back-off.js';
import type { Context } from '../context.js';
import type { FloatingAddress } from '../floating-address.js';

export function isHeldOff({ state, now }: Context, { prefix }: FloatingAddress): boolean {
  return (state.floating.tampering[prefix.address]?.holdUntil ?? now) > now;
}

/** It is being put right: told and counted. */
export function tampered(context: Context, floating: FloatingAddress, nic: string, cause: Cause): void {
  const { state, now } = context;
  const { address } = floating.prefix;
  const times = (state.floating.tampering[address]?.times ?? 0) + 1;
  const { holdUntil, isAlarming } = holdOff(times, now);
  state.floating.tampering[address] = { times, holdUntil };
  const evidence = { times };
  journal(context, { event: 'mended', net: floating.net, nic, address, package: floating.package, cause, evidence });
  if (!isAlarming) return;
  const text = `something else keeps ${cause === 'removed-by-other' ? 'removing' : 'adding'} ${address} on ${nic}`;
  raise(context, `tampering ${address}`, 'rival-manager', text);
}

/**
 * A NIC that is set down loses all IPv6 addresses that have an end, whatever `keep_addr_on_down` says: nobody took them. It may be up
 * again before anybody has looked at it. `place`: one on it.
 */
export function wentWithLink({ state }: Context, seen: NicObservation | undefined, place: string): boolean {
  if (seen === undefined || !place.includes(':', seen.nic.length)) return false;
  return !seen.admin || state.floating.unlit?.includes(seen.nic) === true;
}

/** It lost its link. */
export function noteUnlit({ state: { floating } }: Context, nic: string): void {
  if (floating.unlit?.includes(nic) !== true) floating.unlit = [...(floating.unlit ?? []), nic];
}

/** Quiet for so long that nobody tampers any more. */
export function forgetTampering(context: Context): void {
  const { tampering } = context.state.floating;
  for (const [address, { holdUntil }] of Object.entries(tampering)) {
    if (context.now < holdUntil + QUIET) continue;
    delete tampering[address];
    clear(context, `tampering ${address}`);
  }
}

/** When a hold or the quiet time after it ends; Infinity: there is none. */
export function tamperingDeadline({ state, now }: Context): Ms {
  let at = Infinity;
  for (const { holdUntil } of Object.values(state.floating.tampering)) {
    at = Math.min(at, holdUntil > now ? holdUntil : holdUntil + QUIET);
  }
  return at;
}
