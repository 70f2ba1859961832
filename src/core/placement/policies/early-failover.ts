/**
 * Decides when a silent node's packages are placed elsewhere ahead of time (rule C10). After the node's lease has ended,
 * the coordinator still waits for `margin`. A prepared move uses that wait to store the new placement, so that the new
 * node can start without a disk write when the wait is over.
 */

import { memoizeByObject } from '../../../base/computed-once.js';
import { findPackage } from '../../../base/lookup.js';
import { packageNamesPlacedOn } from '../candidates/eligibility.js';
import { directDependents } from '../candidates/group.js';
import type { ClusterSnapshot } from '../state.js';

/** Returns whether the package can move by a prepared move. Packages with dependencies move one after another instead. */
export function canBePrepared(snapshot: ClusterSnapshot, name: string): boolean {
  const pkg = findPackage(snapshot, name);
  if (pkg === undefined || pkg.dependsOn.length > 0 || !snapshot.mayPrepare(name)) return false;
  return directDependents(snapshot.packages, name).length === 0;
}

const answersByNode = memoizeByObject((_: ClusterSnapshot) => new Map<string, boolean>());

/**
 * Returns whether the node is silent, its lease has ended, and all of its packages can be prepared. If only some could,
 * they would take room on the other nodes ahead of packages with a higher priority.
 */
export function mayFailOverEarly(snapshot: ClusterSnapshot, node: string): boolean {
  const { health, leaseEndsAt = Infinity } = snapshot.nodes[node] ?? {};
  if (health !== 'suspect' || leaseEndsAt === Infinity) return false;
  const answers = answersByNode(snapshot);
  if (!answers.has(node)) {
    const names = packageNamesPlacedOn(snapshot.clusterState.placements, node);
    const isPossible = names.every((name) => canBePrepared(snapshot, name));
    if (isPossible && snapshot.now < leaseEndsAt) snapshot.wakeAt(leaseEndsAt);
    answers.set(node, isPossible && snapshot.now >= leaseEndsAt);
  }
  return answers.get(node)!;
}
