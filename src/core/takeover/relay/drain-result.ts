/** Records what became of the connections of a drain, for the event log and for the status of every node. */

import type { Ms } from '../../../base/time.js';
import type { DrainOutcome } from '../../io/relay.js';
import { compareVersions, type ClusterState } from '../../membership/replication/cluster-state.js';
import type { Cause } from '../../reporting/cause.js';
import type { PackageStatus } from '../../status.js';
import { logEvent } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import type { TakeoverState } from '../state.js';
import type { DrainResult, OutgoingRelay } from './state.js';

/** The longest text in a result, so that a report fits in one heartbeat part. */
const TEXT_MAX = 200;

/** Logs the end of a drain. The connections that are open at this point count as reset. */
export function finishDrain(
  context: TakeoverContext,
  name: string,
  { epoch, peer, connections, seen = 0, cut = 0, uncovered }: OutgoingRelay,
  cause: Cause,
  evidence: { text?: string } & Record<string, unknown>,
): void {
  const reset = connections + cut;
  const counts = { finished: Math.max(0, seen - reset), reset, ...(uncovered && { uncovered }) };
  logEvent(context, { event: 'relay', package: name, peer, cause, evidence: { ...evidence, ...counts } });
  const outcome: DrainOutcome = {
    ...counts,
    ...(uncovered && { uncovered: uncovered.slice(0, TEXT_MAX) }),
    ...(evidence.text && { endedEarly: evidence.text.slice(0, TEXT_MAX) }),
  };
  recordDrainResult(context, name, { epoch, node: context.env.self.name, outcome });
}

/** Keeps the result unless it is a repetition, or belongs to an earlier move than the known one. */
export function recordDrainResult(
  { state, now }: TakeoverContext,
  name: string,
  result: Omit<DrainResult, 'at'>,
): void {
  const known = state.drainResults?.[name];
  if (known === undefined || compareVersions(known.epoch, result.epoch) < 0) {
    (state.drainResults ??= {})[name] = { ...result, at: now };
  }
}

/** Returns the results of the drains that belong to the current placements, by package. */
export function lastDrainStatuses(
  { drainResults = {} }: TakeoverState,
  clusterState: ClusterState | null,
  now: Ms,
): Record<string, PackageStatus['lastDrain']> {
  const found: Record<string, PackageStatus['lastDrain']> = {};
  for (const [name, { epoch, node, outcome, at }] of Object.entries(drainResults)) {
    const placement = clusterState?.placements[name];
    if (placement !== undefined && compareVersions(placement.epoch, epoch) === 0) {
      found[name] = { node, ...outcome, agoMs: Math.round(now - at) };
    }
  }
  return found;
}
