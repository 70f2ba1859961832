/**
 * Tells the other nodes when a check began to fail or to pass. They cannot compute that from `every` and `fall`, because
 * a crash is confirmed sooner than other failures.
 */

import { NEVER } from '../../../base/time.js';
import { type CheckOnset, decodeCheckOnsets, encodeCheckOnsets } from '../../wire/check-onset.js';
import type { HeartbeatPart } from '../../wire/part.js';
import {
  countDroppedInput,
  type HealthContextWithoutActions,
  type HealthState,
  type ReportedCheckOnset,
} from '../state.js';
import { packagesWithChecks } from './check.js';

const onsetKey = (node: string, name: string, index: number): string => `${node}/${name}/${index}`;

/** Builds the parts for the results that changed within the last `nodeTimeout`, in which every live peer gets a heartbeat. */
export function buildCheckOnsets({ env, state, now }: HealthContextWithoutActions): HeartbeatPart[] {
  const from = now - env.cluster.timing.nodeTimeoutMs;
  if ((state.checks.changedAt ?? NEVER) < from) return [];
  const onsets: CheckOnset[] = [];
  for (const [i, { name }] of packagesWithChecks(env.cluster).entries()) {
    for (const [check, { passes, change }] of (state.checks.own[name] ?? []).entries()) {
      if (change !== undefined && change.at >= from) {
        onsets.push({ package: i, check, passes: passes === true, agoMs: now - change.onsetAt });
      }
    }
  }
  return encodeCheckOnsets(onsets);
}

export function handleCheckOnsets(
  { env, state, now }: HealthContextWithoutActions,
  node: string,
  bytes: Uint8Array,
): void {
  const onsets = decodeCheckOnsets(bytes);
  if (onsets === null) return countDroppedInput(state, 'heartbeat-malformed');
  for (const { package: i, check, passes, agoMs } of onsets) {
    const pkg = packagesWithChecks(env.cluster)[i];
    if (pkg?.checks[check] === undefined) return countDroppedInput(state, 'heartbeat-malformed');
    (state.checks.onsets ??= {})[onsetKey(node, pkg.name, check)] = { passes, at: now - agoMs, heardAt: now };
  }
}

/** Returns the onset that a peer last reported for a check. */
export function reportedCheckOnset(
  { checks }: HealthState,
  node: string,
  name: string,
  index: number,
): ReportedCheckOnset | undefined {
  return checks.onsets?.[onsetKey(node, name, index)];
}
