/** Keeps `baton node halt` from giving up a working package while its standby nodes are not ready. */

import type { Package } from '../../../base/cluster.js';
import type { Reason } from '../../reporting/reason.js';
import { describeReasons } from '../../reporting/wording.js';
import { isNodeOutOfService, servingNode, findBlocker } from '../candidates/eligibility.js';
import { dependencyGroup, mayMoveAutomatically } from '../candidates/group.js';
import type { ClusterSnapshot } from '../state.js';

/** Returns why the node should stay in service, or null if it may be taken out. */
export function whyNodeHaltIsRefused(snapshot: ClusterSnapshot, node: string): string | null {
  const { orders: overrides } = snapshot.clusterState;
  if (isNodeOutOfService(overrides, node)) return null;
  const moving = new Set(
    snapshot.packages.filter((pkg) => servingNode(snapshot, pkg) === node && mayMoveAutomatically(pkg, overrides)),
  );
  for (const pkg of moving) {
    if (pkg.dependsOn.length > 0) continue;
    const group = dependencyGroup(snapshot.packages, pkg).filter((it) => moving.has(it));
    const reasons = pkg.nodes
      .filter((other) => other !== node && !isNodeOutOfService(overrides, other))
      .map((other) => whyNotReady(snapshot, group, other));
    if (reasons.length > 0 && reasons.every((reason) => reason !== null)) {
      return `no other node is ready to take over ${pkg.name}: ${describeReasons(snapshot, reasons)}. To take ${node} out of service anyway, add --force`;
    }
  }
  return null;
}

/** Node lists, capacities and exclusions are left out, because a package that they stop is stopped as configured. */
function whyNotReady(snapshot: ClusterSnapshot, group: readonly Package[], node: string): Reason | null {
  const unlimited = {
    snapshot: { ...snapshot, capacities: {} },
    overrides: snapshot.clusterState.orders,
    placements: {},
  };
  const reasons = group
    .filter(({ nodes }) => nodes.includes(node))
    .flatMap((pkg) => findBlocker({ ...unlimited, candidate: pkg }, node, { byOperator: true }) ?? []);
  return reasons[0] ?? null;
}
