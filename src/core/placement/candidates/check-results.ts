/** Interprets a package's health check results on the nodes that may run it. */

import type { Package } from '../../../base/cluster.js';
import { checkRunsOn, passesRequiredChecks, type PackageCheckResult } from '../../health/health.js';
import type { Reason } from '../../reporting/reason.js';
import type { Wording } from '../../reporting/wording.js';
import type { PackageStatus } from '../../status.js';
import type { NodeSnapshot } from '../state.js';

type Nodes = { nodes: Record<string, Pick<NodeSnapshot, 'health' | 'checks'>>; wording: Wording };

const verdictOf = ({ nodes }: Nodes, { name }: Package, node: string): PackageCheckResult | undefined =>
  nodes[node]?.checks[name];

/** Returns the health check that fails on the node. Returns null if none is known to fail. */
export function findCheckFailure(snapshot: Nodes, candidate: Package, node: string): Reason | null {
  const failing = verdictOf(snapshot, candidate, node)?.failing ?? null;
  if (failing === null) return null;
  const { target, required, leader } = candidate.checks![failing]!;
  const check = snapshot.wording.check(target, candidate);
  return leader
    ? { code: 'not-leader', node, check }
    : { code: 'check-failed', node, check, isRequired: required === true };
}

/** Returns why the required checks keep the package off that node, or null if they all pass there. */
export function unmetRequiredCheck(snapshot: Nodes, candidate: Package, node: string): Reason | null {
  if (passesRequiredChecks(candidate, verdictOf(snapshot, candidate, node))) return null;
  return findCheckFailure(snapshot, candidate, node) ?? { code: 'required-checks-pending', node };
}

/** Returns whether the node is online, but has no result of a required check yet. */
export function awaitsRequiredCheck(snapshot: Nodes, candidate: Package, node: string): boolean {
  const verdict = verdictOf(snapshot, candidate, node);
  return (
    snapshot.nodes[node]?.health === 'alive' && verdict?.failing == null && !passesRequiredChecks(candidate, verdict)
  );
}

/** Returns whether the node passes all of the package's required health checks, but fails an optional one. */
export function failsOnlyOptionalChecks(snapshot: Nodes, candidate: Package, node: string): boolean {
  const verdict = verdictOf(snapshot, candidate, node);
  return verdict?.passes === false && passesRequiredChecks(candidate, verdict);
}

export function hasLeaderCheck({ checks }: Package): boolean {
  return checks?.some(({ leader }) => leader) ?? false;
}

/** Returns the leader check that an online node runs and is known to pass, or null if there is none. */
export function findClaimToLead(snapshot: Nodes, candidate: Package, node: string): Reason | null {
  const own = candidate.checks?.find((check) => check.leader && checkRunsOn(check, node));
  if (own === undefined || snapshot.nodes[node]?.health !== 'alive') return null;
  if (!passesRequiredChecks(candidate, verdictOf(snapshot, candidate, node))) return null;
  return { code: 'claims-to-lead', node, check: snapshot.wording.check(own.target, candidate) };
}

/**
 * Returns whether the package has passed all checks on `node` since it was found to fail on `failedOn`. A node that
 * passed only before that may be about to fail for the same reason.
 */
export function passedChecksSinceFailure(snapshot: Nodes, candidate: Package, node: string, failedOn: string): boolean {
  const there = verdictOf(snapshot, candidate, node);
  return there?.passes === true && there.failure >= (verdictOf(snapshot, candidate, failedOn)?.failure ?? Infinity);
}

export function packageChecksStatus(snapshot: Nodes, candidate: Package): PackageStatus['checks'] {
  const { checks } = candidate;
  if (!checks?.some(({ weight }) => weight === undefined)) return undefined;
  const status: NonNullable<PackageStatus['checks']> = {};
  for (const node of candidate.nodes) {
    const { passes, failing } = verdictOf(snapshot, candidate, node) ?? { passes: null, failing: null };
    const failed = failing === null ? undefined : checks[failing]!;
    status[node] = {
      passes,
      ...(failed && { fails: snapshot.wording.check(failed.target, candidate), number: failing! + 1 }),
      ...(failed?.required && { isRequired: true }),
      ...(failed?.leader && { isReplica: true }),
    };
  }
  return status;
}
