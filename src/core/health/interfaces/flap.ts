/**
 * Dampens flapping. Failback to a NIC that goes down repeatedly is held off for a while, and each further failure
 * doubles that time. The first hold lasts at least until `flapWindow` has passed since the NIC's second failure, so
 * that no window contains more than `flapMax` failbacks.
 */

import { isHeld, nextHold } from '../../../base/avoidance.js';
import type { Net } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import type { HealthContext } from '../state.js';
import type { NicState } from './nic-state.js';

/** The time for which failback to a flapping NIC is first held off, as a fraction of `flapWindow`. */
export const FIRST_HOLD_FRACTION = 1 / 10;
const LONGEST_WINDOWS = 6;

/** Records that the NIC has just gone down and, if it is flapping, holds off failback to it. */
export function recordNicFailure(context: HealthContext, net: Net, nic: NicState): void {
  const { now } = context;
  const { verdict } = nic;
  nic.downs = nic.downs.filter((at) => at > now - net.flapWindowMs);
  if (nic.downs.length === 0 && verdict.flap) verdict.flap.times = 0;
  nic.downs.push(now);
  if (nic.downs.length <= net.flapMax) return;
  const hold = nextHold(verdict.flap, now, net.flapWindowMs * FIRST_HOLD_FRACTION, net.flapWindowMs * LONGEST_WINDOWS);
  const second = nic.downs[Math.max(0, nic.downs.length - net.flapMax)] ?? now;
  verdict.flap = { ...hold, until: Math.max(hold.until, second + net.flapWindowMs) };
  const facts = { times: nic.downs.length, windowMs: net.flapWindowMs, holdMs: verdict.flap.until - now };
  raiseAlarm(context, `flapping ${nic.nic}`, 'flapping', { net: nic.net, nic: nic.nic, ...facts });
}

/**
 * Clears the NIC's flapping alarm if failback to it is no longer held off. Returns the time at which to call again, or
 * null if it is not held off.
 */
export function expireNicFlapHoldDown(context: HealthContext, nic: NicState): Ms | null {
  const { now } = context;
  if (isHeld(nic.verdict.flap, now)) return nic.verdict.flap!.until;
  clearAlarm(context, `flapping ${nic.nic}`);
  return null;
}
