/**
 * Exchanges the details of NICs with the peers. Reports are not acknowledged, so they are repeated: soon after a change,
 * and then ever more rarely.
 */

import type { Ms } from '../../../base/time.js';
import { decodeLinkDetailsReport, encodeLinkDetailsReport } from '../../wire/link-details-report.js';
import type { HeartbeatPart } from '../../wire/part.js';
import type { PeerState } from '../heartbeats/peer-state.js';
import { countDroppedInput, type HealthContextWithoutActions } from '../state.js';

const REPEAT_MAX_MS: Ms = 30_000;
/** A heartbeat carries at least one report, and more within these limits. */
const PER_HEARTBEAT = { reports: 4, bytes: 640 };
/** Reports make a heartbeat longer. On a path that loses large frames, the heartbeats in between still arrive. */
const HEARTBEATS_BETWEEN_REPORTS = 3;

export function reportLinkDetailsSoon({ env, state, now }: HealthContextWithoutActions): void {
  for (const schedule of Object.values(state.links.schedules)) {
    schedule.changedAt = now;
    schedule.dueAt = Math.min(schedule.dueAt, now + HEARTBEATS_BETWEEN_REPORTS * env.cluster.timing.heartbeatMs);
  }
}

/** Returns the reports that are due for a peer. One for which the heartbeat has no room waits for the next round. */
export function takeDueLinkDetailsReports(
  { env, state, now }: HealthContextWithoutActions,
  { node, health }: PeerState,
): HeartbeatPart[] {
  const { own, schedules } = state.links;
  const incarnation = state.sessions[node]?.accepted;
  if (health !== 'alive' || !incarnation) return [];
  let schedule = schedules[node];
  if (schedule?.incarnation !== incarnation) {
    schedule = schedules[node] = { incarnation, changedAt: now, dueAt: now, next: 0 };
  }
  if (now < schedule.dueAt) return [];
  const links = Object.entries(own);
  const parts: HeartbeatPart[] = [];
  let bytes = 0;
  for (const [nic, { shared }] of links.slice(schedule.next, schedule.next + PER_HEARTBEAT.reports)) {
    const part = encodeLinkDetailsReport(nic, shared);
    bytes += part?.bytes.length ?? 0;
    if (parts.length > 0 && bytes > PER_HEARTBEAT.bytes) break;
    if (part !== null) parts.push(part);
    schedule.next++;
  }
  const isRoundComplete = schedule.next >= links.length;
  const pauseMs = isRoundComplete ? Math.min(now - schedule.changedAt, REPEAT_MAX_MS) : 0;
  if (isRoundComplete) schedule.next = 0;
  schedule.dueAt = now + Math.max(pauseMs, HEARTBEATS_BETWEEN_REPORTS * env.cluster.timing.heartbeatMs);
  return parts;
}

export function handleLinkDetailsReport({ state }: HealthContextWithoutActions, node: string, bytes: Uint8Array): void {
  const report = decodeLinkDetailsReport(bytes);
  // `nicKey` caches its results forever, so it must not see names that the configuration lacks.
  if (report === null || !(`${node}/${report.nic}` in state.netOf)) {
    return countDroppedInput(state, 'heartbeat-malformed');
  }
  (state.links.peers[node] ??= {})[report.nic] = report.details;
}
