/** Computes a node's effective priority for a package from its base priority and the weighted checks, as keepalived does. */
import type { Package } from '../../config/cluster.js';

/** The priority of VRRP's address owner (RFC 5798, 5.2.4). Weights never change it, and no other priority reaches it. */
const OWNER_PRIORITY = 255;

/**
 * Returns the node's effective priority, from 1 to 255, or null if the package has no `nodePriorities` for it.
 * `results` has the node's result of each check, in configuration order. A check without a result adds nothing.
 */
export function effectivePriority(
  { nodePriorities, checks = [] }: Package,
  node: string,
  results: readonly { passes: boolean | null }[] = [],
): number | null {
  const base = nodePriorities?.[node] ?? null;
  if (base === null || base === OWNER_PRIORITY) return base;
  const total = checks.reduce((sum, { weight = 0 }, i) => sum + (results[i]?.passes === weight > 0 ? weight : 0), base);
  return Math.max(1, Math.min(total, OWNER_PRIORITY - 1));
}
