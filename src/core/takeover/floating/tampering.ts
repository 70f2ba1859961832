/**
 * Returns whether the repair of an address must wait. When another program adds or removes a virtual IP on this
 * host, baton repairs that immediately, and waits longer each time if it keeps happening.
 */

import { repairBackOff, REPAIR_BACK_OFF_RESET_MS } from '../../../base/back-off.js';
import type { Ms } from '../../../base/time.js';
import type { NicObservation } from '../../input.js';
import type { Cause } from '../../reporting/cause.js';
import { clearTakeoverAlarm, logEvent, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import type { FloatingAddress } from './floating-address.js';

export function isRepairDelayed({ state, now }: TakeoverContext, { id }: FloatingAddress): boolean {
  return (state.floating.tampering[id]?.holdUntil ?? now) > now;
}

/** Logs and counts the repair of an address that another program added or removed. */
export function recordTampering(context: TakeoverContext, floating: FloatingAddress, nic: string, cause: Cause): void {
  const { state, now } = context;
  const address = floating.id;
  const times = (state.floating.tampering[address]?.times ?? 0) + 1;
  const { holdUntil, isAlarming } = repairBackOff(times, now);
  state.floating.tampering[address] = { times, holdUntil };
  const evidence = { times };
  logEvent(context, { event: 'mended', net: floating.net, nic, address, package: floating.package, cause, evidence });
  if (!isAlarming) return;
  const does = cause === 'removed-by-other' ? 'removing' : 'adding';
  raiseTakeoverAlarm(context, `tampering ${address}`, 'rival-manager', {
    package: floating.package,
    address,
    on: nic,
    does,
    items: [address],
  });
}

/**
 * Returns whether the address was lost because its NIC was set down, rather than removed by another program. That
 * happens to all IPv6 addresses with a finite lifetime regardless of `keep_addr_on_down`, and the NIC may be up again
 * before it is observed.
 */
export function wasLostWithLink(
  { state }: TakeoverContext,
  observed: NicObservation | undefined,
  key: string,
): boolean {
  if (observed === undefined || !key.includes(':', observed.nic.length)) return false;
  return !observed.admin || state.floating.nicsWithoutLink?.includes(observed.nic) === true;
}

/** Records that the NIC has lost its link. */
export function recordLinkLoss({ state: { floating } }: TakeoverContext, nic: string): void {
  if (floating.nicsWithoutLink?.includes(nic) !== true) {
    floating.nicsWithoutLink = [...(floating.nicsWithoutLink ?? []), nic];
  }
}

/** Clears the tampering records and alarms of the addresses that have been left alone for long enough. */
export function expireAddressTamperingRecords(context: TakeoverContext): void {
  const { tampering } = context.state.floating;
  for (const [address, { holdUntil }] of Object.entries(tampering)) {
    if (context.now < holdUntil + REPAIR_BACK_OFF_RESET_MS) continue;
    delete tampering[address];
    clearTakeoverAlarm(context, `tampering ${address}`);
  }
}

/** Returns the time at which a repair delay, or the quiet period after it, ends. Returns Infinity if there is none. */
export function addressRepairBackOffDeadline({ state, now }: TakeoverContext): Ms {
  let at = Infinity;
  for (const { holdUntil } of Object.values(state.floating.tampering)) {
    at = Math.min(at, holdUntil > now ? holdUntil : holdUntil + REPAIR_BACK_OFF_RESET_MS);
  }
  return at;
}
