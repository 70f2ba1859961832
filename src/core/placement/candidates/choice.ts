/** Chooses the best node for a package, according to its dependencies, node priorities and failover policy. */

import type { Reason } from '../../reporting/reason.js';
import type { NodeSnapshot, ClusterSnapshot } from '../state.js';
import {
  findBlocker,
  lossyNetsOf,
  packageNamesPlacedOn,
  packageNetsDownOrUnknown,
  type PlacementContext,
} from './eligibility.js';
import { countGroupMembersOn, whyGroupCannotRunOnNode, dependencyGroup } from './group.js';
import { assumedPriority } from './priorities.js';
import { findFailedTest } from './readiness-tests.js';

/** Returns the best of these nodes, and the reasons why the ineligible ones were rejected. */
export function chooseBestNode(
  context: PlacementContext,
  nodes: readonly string[],
  options?: { byOperator: boolean },
): { node: string | null; why: Reason[] } {
  const { snapshot, placements, candidate } = context;
  const why: Reason[] = [];
  const eligible: string[] = [];
  for (const node of nodes) {
    const blocker = findBlocker(context, node, options);
    if (blocker === null) eligible.push(node);
    else why.push(blocker);
  }
  const orderings: ((node: string) => number)[] = [
    (node) => packageNetsDownOrUnknown(snapshot, candidate, node, false).length,
    (node) => (findFailedTest(snapshot, candidate, node) === null ? 0 : 1),
    (node) => lossyNetsOf(snapshot, candidate, node).filter(({ isLossy }) => isLossy).length,
  ];
  // Prefer a node on which the packages that depend on this one can run too. This applies only to a package without
  // dependencies of its own, because any other must run where its dependencies do.
  if (candidate.dependsOn.length === 0 && dependencyGroup(snapshot.packages, candidate).length > 1) {
    orderings.push(
      (node) => (whyGroupCannotRunOnNode(context, node) === null ? 0 : 1),
      (node) => -countGroupMembersOn(snapshot, placements, candidate, node),
    );
  }
  if (candidate.nodePriorities) orderings.push((node) => -assumedPriority(snapshot, candidate, node));
  if (candidate.failover === 'min-package-node') {
    orderings.push((node) => packageNamesPlacedOn(placements, node).filter((name) => name !== candidate.name).length);
  }
  return { node: best(eligible, orderings), why };
}

/** Returns the best node. Earlier orderings take precedence, and a tie goes to the first node in the package's list. */
function best(nodes: readonly string[], orderings: readonly ((node: string) => number)[]): string | null {
  const ranked = nodes.map((node) => ({ node, ranks: orderings.map((rank) => rank(node)) }));
  const compare = (a: number[], b: number[]): number => {
    const at = a.findIndex((rank, i) => rank !== b[i]);
    return at === -1 ? 0 : a[at]! - b[at]!;
  };
  return ranked.sort((a, b) => compare(a.ranks, b.ranks))[0]?.node ?? null;
}

/**
 * Yields the cluster snapshot as it is, and then with the requirements for a node relaxed step by step. A package goes
 * to the best node of the first snapshot that has an eligible one.
 */
export function* progressivelyRelaxedSnapshots(snapshot: ClusterSnapshot): Generator<ClusterSnapshot> {
  yield snapshot;
  yield snapshotIgnoringNodeBans(snapshot);
  yield snapshotWithRelaxedEligibility(snapshot);
}

/**
 * Works like `chooseBestNode`, but accepts a node that is unhealthy, or on which the package failed before, if the
 * package would otherwise stay down.
 */
export function chooseAnyUsableNode(
  context: PlacementContext,
  nodes: readonly string[],
): ReturnType<typeof chooseBestNode> {
  const { snapshot } = context;
  let choice: ReturnType<typeof chooseBestNode> = { node: null, why: [] };
  for (const view of progressivelyRelaxedSnapshots(snapshot)) {
    choice = chooseBestNode({ ...context, snapshot: view }, nodes);
    if (choice.node !== null) break;
  }
  return choice;
}

/**
 * Returns the snapshot as if no package had ever failed on any node. Avoiding a node after a failure there (a ban) is
 * only a preference, and never keeps a package down.
 */
export function snapshotIgnoringNodeBans(
  snapshot: ClusterSnapshot,
  assumed: Partial<NodeSnapshot> = {},
): ClusterSnapshot {
  const nodes = Object.entries(snapshot.nodes).map(([name, node]): [string, NodeSnapshot] => [
    name,
    { ...node, ignoresEarlierFailures: true, ...assumed },
  ]);
  return { ...snapshot, nodes: Object.fromEntries(nodes), memory: { ...snapshot.memory, failed: {} } };
}

/**
 * Returns the cluster snapshot as if no package had ever failed on any node, and every node kept its lease and passed
 * the readiness tests and the optional health checks.
 */
export function snapshotWithRelaxedEligibility(snapshot: ClusterSnapshot): ClusterSnapshot {
  return snapshotIgnoringNodeBans(snapshot, { keepsLease: true, isBehind: false, isLastResort: true });
}

/** Returns the snapshot by which to judge the node that an operator has requested for the package. */
export function snapshotForRequestedMove(snapshot: ClusterSnapshot, name: string): ClusterSnapshot {
  const isForced = Object.values(snapshot.memory.tasks ?? {}).some(
    ({ request, targets, answer }) => answer === null && name in targets && 'force' in request && request.force,
  );
  return isForced ? snapshotWithRelaxedEligibility(snapshot) : snapshot;
}
