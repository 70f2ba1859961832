/**
 * Tells the peers that this daemon was paused or not running. They cannot tell that from a dead link while it lasts, but
 * their link history can be corrected afterward. No decision depends on it.
 */

import type { Ms } from '../../../base/time.js';
import { decodeAbsence, encodeAbsence } from '../../wire/absence.js';
import type { HeartbeatPart } from '../../wire/part.js';
import { countDroppedInput, type HealthContextWithoutActions } from '../state.js';
import { paceOf } from './pace.js';

export function recordOwnAbsence({ env, state, now }: HealthContextWithoutActions, forMs: Ms): void {
  const { name: node } = env.self;
  const { nodeTimeoutMs } = env.cluster.timing;
  // A shorter silence makes no path dead.
  if (forMs < nodeTimeoutMs / 2) return;
  const previous = state.absences?.[node];
  // Only the latest absence is reported, so it includes one of which the peers may not have heard yet.
  const isContinued = previous !== undefined && now - forMs - previous.until < paceOf(env.cluster).outageMs;
  (state.absences ??= {})[node] = { node, from: isContinued ? previous.from : now - forMs, until: now };
}

/** Returns the part for the heartbeats that follow an absence, and null at other times. */
export function buildAbsenceReport({ env, state, now }: HealthContextWithoutActions): HeartbeatPart | null {
  const own = state.absences?.[env.self.name];
  if (own === undefined || now - own.until > 2 * paceOf(env.cluster).outageMs) return null;
  return encodeAbsence({ agoMs: now - own.until, forMs: own.until - own.from });
}

export function handleAbsenceReport(
  { env, state, now }: HealthContextWithoutActions,
  node: string,
  bytes: Uint8Array,
): void {
  const report = decodeAbsence(bytes);
  if (report === null) return countDroppedInput(state, 'heartbeat-malformed');
  const until = now - report.agoMs;
  const isRepeated = until - (state.absences?.[node]?.until ?? -Infinity) < env.cluster.timing.nodeTimeoutMs / 2;
  if (!isRepeated) (state.absences ??= {})[node] = { node, from: until - report.forMs, until };
}
