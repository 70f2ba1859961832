/** Computes a node's effective priority for a package from its base priority and the weighted checks, as keepalived does. */

import type { HealthCheck, Package } from '../../../base/cluster.js';

/** The priority of VRRP's address owner (RFC 5798, 5.2.4). Weights never change it, and no other priority reaches it. */
const OWNER_PRIORITY = 255;

export function weightedChecks({ checks = [] }: Pick<Package, 'checks'>): HealthCheck[] {
  return checks.filter(({ weight }) => weight !== undefined);
}

/**
 * Returns the node's effective priority, from 1 to 255, or null if the package has no `nodePriorities` for it. `passes`
 * returns a weighted check's result on that node. A check that has no result, or runs only elsewhere, adds nothing.
 */
export function effectivePriority(
  pkg: Package,
  node: string,
  passes: (check: HealthCheck) => boolean | null,
): number | null {
  const base = pkg.nodePriorities?.[node] ?? null;
  if (base === null || base === OWNER_PRIORITY) return base;
  let total = base;
  for (const check of weightedChecks(pkg)) {
    const { weight = 0, nodes = pkg.nodes } = check;
    if (nodes.includes(node) && passes(check) === weight > 0) total += weight;
  }
  return Math.max(1, Math.min(total, OWNER_PRIORITY - 1));
}
