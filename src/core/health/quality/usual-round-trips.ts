/**
 * Remembers how long the round trip of each local path takes while it is well. A measurement that begins during a delay,
 * as after a restart of either end, would otherwise take that delay for normal.
 */

import type { Ms } from '../../../base/time.js';
import type { UsualRoundTrip } from '../../reporting/link-status.js';
import type { NetState } from '../interfaces/nic-state.js';
import type { HealthContext, HealthState } from '../state.js';

/** A smaller improvement is not worth a write to the disk. */
const STORED_STEP_MS: Ms = 2;

/** `far` is a NIC or a ping target. Returns Infinity if the path has never been measured. */
export function usualRoundTripMs({ usualRoundTrips }: HealthState, nic: string, far: string): Ms {
  return usualRoundTrips?.[`${nic} ${far}`]?.roundTripMs ?? Infinity;
}

export function loadUsualRoundTrips(state: HealthState, stored: readonly UsualRoundTrip[]): void {
  state.usualRoundTrips = Object.fromEntries(stored.map((it) => [`${it.nic} ${it.far}`, it]));
}

/** Keeps the lowest average, because a clock that stood still for a moment makes a single round trip look too short. */
export function storeUsualRoundTrips({ state, out }: HealthContext, net: NetState): void {
  let hasChanged = false;
  const note = (nic: string, far: string, roundTripMs: Ms = Infinity): void => {
    if (roundTripMs >= usualRoundTripMs(state, nic, far) - STORED_STEP_MS) return;
    (state.usualRoundTrips ??= {})[`${nic} ${far}`] = { nic, far, roundTripMs };
    hasChanged = true;
  };
  for (const name of net.nics) {
    const { key, targets } = state.nics[name]!;
    const pairs = state.quality?.nets[net.name]?.nics[name]?.pairs ?? {};
    for (const far in pairs) note(key, far, pairs[far]!.reception?.latency?.meanMs);
    for (const far in targets) note(key, far, targets[far]!.quality?.latency?.meanMs);
  }
  if (hasChanged) out.push({ kind: 'store-round-trips', roundTrips: Object.values(state.usualRoundTrips!) });
}

/** Forgets the paths of the NICs that are no longer configured, because a host that takes their name may be further away. */
export function retainUsualRoundTrips(state: HealthState): void {
  const isConfigured = (end: string): boolean => !end.includes('/') || end in state.netOf;
  const known = Object.values(state.usualRoundTrips ?? {});
  loadUsualRoundTrips(
    state,
    known.filter(({ nic, far }) => isConfigured(nic) && isConfigured(far)),
  );
}
