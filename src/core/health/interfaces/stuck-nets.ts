/**
 * Records which networks of this node are stuck: their addresses are on a failed interface, and may move to no other, for
 * example because the standby is locked. Such a network counts as down, as it would without a standby, so that its packages
 * fail over. The verdicts on its interfaces are not affected. The takeover stage decides which networks are stuck.
 */

import type { HealthState } from '../state.js';

/** `failedNics` maps each stuck network to the interface that has its addresses. */
export function setStuckNets(state: HealthState, failedNics: Record<string, string>): void {
  if (Object.keys(failedNics).length > 0) state.stuckNets = failedNics;
  else if (state.stuckNets !== undefined) delete state.stuckNets;
}

/** A network is free as soon as its interface recovers, although the takeover stage runs last in that step. */
export function isNetStuck({ stuckNets, nics }: HealthState, net: string): boolean {
  const nic = stuckNets?.[net];
  return nic !== undefined && nics[nic]?.verdict.health === 'down';
}
