/** Logs a dead trunk or switch, which raises no alarm of its own, so that the event log still names it after the repair. */

import { NEVER, type Ms } from '../../../base/time.js';
import { logEvent } from '../../reporting/journal.js';
import type { LinkFaultStatus } from '../../reporting/link-status.js';
import type { NetState } from '../interfaces/nic-state.js';
import type { HealthContext } from '../state.js';
import { receptions } from './access.js';
import { explainTable } from './faults.js';
import { paceOf } from './pace.js';
import type { NetQuality } from './state.js';
import { buildPathTable } from './table.js';

/** Returns the silent nodes whose own failure would explain the same paths. */
export function silentNodesOf(fault: LinkFaultStatus): string[] {
  return [fault, ...(fault.alternatives ?? [])].flatMap((place) => (place.kind === 'node' ? place.nodes : []));
}

/** Silent nodes are no reason to speak of a trunk unless the switches are known. */
export function namesSwitchOrTrunk(fault: LinkFaultStatus): boolean {
  if (fault.kind !== 'trunk') return fault.kind === 'switch';
  return fault.switches !== undefined || silentNodesOf(fault).length === 0;
}

/** Returns when the last probe arrived on the path that most recently fell silent for the length of an outage. */
function latestSilence(quality: NetQuality, before: Ms): Ms {
  return receptions(quality).reduce((latest, { at }) => (at < before ? Math.max(latest, at) : latest), NEVER);
}

export function logDeadParts(context: HealthContext, net: NetState, quality: NetQuality): void {
  const { env, state, now } = context;
  const { outageMs, windowMs } = paceOf(env.cluster);
  const silentSince = latestSilence(quality, now - outageMs);
  if (silentSince <= Math.max(now - windowMs, quality.deadPartLoggedAt ?? NEVER)) return;
  // Frames under another key or configuration file are dropped, but they do arrive.
  if (state.ignoredPeers.length > 0) return;
  for (const { fault } of explainTable(context, net, buildPathTable(context, net))) {
    if (fault.state !== 'dead' || !namesSwitchOrTrunk(fault)) continue;
    quality.deadPartLoggedAt = now;
    logEvent(context, { event: 'paths-dead', net: net.name, cause: 'silent', evidence: { fault } });
  }
}
