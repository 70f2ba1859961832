/**
 * Judges from the way in which a health check fails whether the service can still finish its connections (rule M9). A
 * maintenance file or a readiness endpoint fails on purpose, and does so with a prompt answer.
 */

import type { CheckTarget, HealthCheck, Package } from '../../../base/cluster.js';
import { commandOfCheck, traitsOfCheck } from '../../../base/configured/check-kinds.js';
import type { Ms } from '../../../base/time.js';
import type { HealthCheckState, HealthState } from '../state.js';

/** A failing check that is no sign of maintenance. With `isHung`, the service did not answer at all. */
export interface UnplannedFailure {
  check: CheckTarget;
  isHung: boolean;
}

/** A command that fails this much more slowly than it passes has probably given up waiting, as `curl --max-time` does. */
const COMMAND_DELAY_MAX_MS: Ms = 400;
/** The share of its timeout after which an attempt counts as timed out, because the driver uses another timer. */
const TIMED_OUT_SHARE = 0.9;

/** Returns whether the check can fail while the service works, and permits the node to go on serving meanwhile. */
export function mayFailOnPurpose({ target, required, leader }: HealthCheck): boolean {
  return !required && !leader && traitsOfCheck(target).mayFailOnPurpose;
}

function isHung({ target, timeoutMs }: HealthCheck, { failedInMs = 0, passedInMs }: HealthCheckState): boolean {
  if (failedInMs >= TIMED_OUT_SHARE * timeoutMs) return true;
  return commandOfCheck(target) !== null && failedInMs >= (passedInMs ?? 0) + COMMAND_DELAY_MAX_MS;
}

/** Returns the worst failure among this node's checks of the package, or null if they pass or fail on purpose. */
export function ownUnplannedFailure(
  state: HealthState,
  pkg: Package,
  countsWeighted: boolean,
): UnplannedFailure | null {
  let found: UnplannedFailure | null = null;
  for (const [index, own] of (state.checks.own[pkg.name] ?? []).entries()) {
    const check = pkg.checks![index]!;
    if (own.passes !== false || (check.weight !== undefined && !countsWeighted)) continue;
    if (isHung(check, own)) return { check: check.target, isHung: true };
    const isAnswered = check.target.kind !== 'http' || own.failedWith === 'http-status';
    if (!mayFailOnPurpose(check) || !isAnswered) found ??= { check: check.target, isHung: false };
  }
  return found;
}
