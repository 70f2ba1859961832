/** Ranks a package's nodes by effective priority, which is `nodePriorities` plus the weights of the health checks. */

import type { HealthCheck, Package } from '../../../base/cluster.js';
import { destinationOfCheck, traitsOfCheck } from '../../../base/configured/check-kinds.js';
import { effectivePriority, weightedChecks } from '../../health/health.js';
import type { Outranked } from '../../reporting/reason.js';
import type { Wording } from '../../reporting/wording.js';
import type { PackageStatus } from '../../status.js';
import type { NodeSnapshot } from '../state.js';

type Nodes = { nodes: Record<string, Pick<NodeSnapshot, 'health' | 'checks'>>; wording: Wording };

/** Returns the weighted checks that fail on the node, or null if the node has not reported a result for each. */
export function failingWeightedChecks({ nodes }: Nodes, pkg: Package, node: string): HealthCheck[] | null {
  const weighted = weightedChecks(pkg);
  if (weighted.length === 0) return [];
  const bits = nodes[node]?.checks[pkg.name]?.failingWeighted;
  return bits === undefined ? null : weighted.filter((_, i) => (bits >> i) & 1);
}

/** Returns the node's effective priority, or null if it is not known yet or the package has no priorities. */
export function knownPriority(snapshot: Nodes, pkg: Package, node: string): number | null {
  const failing = failingWeightedChecks(snapshot, pkg, node);
  return failing && effectivePriority(pkg, node, (check) => !failing.includes(check));
}

/** Returns the priority by which the node competes for a package that needs a node. Unknown results add nothing. */
export function assumedPriority(snapshot: Nodes, pkg: Package, node: string): number {
  return knownPriority(snapshot, pkg, node) ?? pkg.nodePriorities?.[node] ?? 0;
}

/** Returns the priority that the node has while all its checks pass. */
export function fullPriority(pkg: Package, node: string): number {
  return effectivePriority(pkg, node, () => true) ?? 0;
}

/** Returns the node that runs the package when all nodes are healthy. */
export function preferredNode(pkg: Package): string {
  return pkg.nodes.reduce((best, node) => (fullPriority(pkg, node) > fullPriority(pkg, best) ? node : best));
}

/** Sorts the nodes by descending priority. Nodes of equal priority keep their order. */
export function inPriorityOrder(snapshot: Nodes, pkg: Package, nodes: readonly string[]): readonly string[] {
  if (pkg.nodePriorities === undefined) return nodes;
  return [...nodes].sort((a, b) => assumedPriority(snapshot, pkg, b) - assumedPriority(snapshot, pkg, a));
}

/**
 * Returns the nodes that are preferred to `node`, best first. Without priorities, only the first node of the package
 * is. An unknown priority outranks nothing and is not outranked, so that a restart of batond moves no package.
 */
export function outrankingNodes(snapshot: Nodes, pkg: Package, node: string): readonly string[] {
  if (pkg.nodePriorities === undefined) return node === pkg.nodes[0] ? [] : pkg.nodes.slice(0, 1);
  const own = knownPriority(snapshot, pkg, node) ?? Infinity;
  return inPriorityOrder(snapshot, pkg, pkg.nodes).filter((it) => (knownPriority(snapshot, pkg, it) ?? 0) > own);
}

/** Returns whether failing checks cost `node` more priority than `other`, which makes a move to `other` a failover. */
export function isMoreDegraded(snapshot: Nodes, pkg: Package, node: string, other: string): boolean {
  const loss = (it: string): number => fullPriority(pkg, it) - assumedPriority(snapshot, pkg, it);
  return pkg.nodePriorities !== undefined && loss(node) > loss(other);
}

export function priorityLead(snapshot: Nodes, pkg: Package, by: string, node: string): Outranked {
  const checks = (failingWeightedChecks(snapshot, pkg, node) ?? []).map(({ target }) =>
    snapshot.wording.check(target, pkg),
  );
  const priority = assumedPriority(snapshot, pkg, node);
  return { code: 'outranked', node, priority, by, byPriority: assumedPriority(snapshot, pkg, by), checks };
}

/** Returns whether the check says anything about the service itself on that node. */
export function testsService({ target, preference, nodes }: HealthCheck, node: string): boolean {
  return !preference && traitsOfCheck(target).shows !== 'nothing' && (nodes?.includes(node) ?? true);
}

/**
 * A weighted command or process may be optional, or may mark the preferred node. Its failure says that the service is
 * down only if it has passed on that node before.
 */
function showsOutage({ nodes }: Nodes, pkg: Package, node: string, check: HealthCheck): boolean {
  if (destinationOfCheck(check.target) !== null) return true;
  const neverPassed = nodes[node]?.checks[pkg.name]?.neverPassed ?? 0;
  return ((neverPassed >> weightedChecks(pkg).indexOf(check)) & 1) === 0;
}

export function packagePrioritiesStatus(snapshot: Nodes, pkg: Package): PackageStatus['priorities'] {
  const { nodePriorities, checks = [] } = pkg;
  if (nodePriorities === undefined) return undefined;
  const status: NonNullable<PackageStatus['priorities']> = {};
  for (const node of pkg.nodes) {
    const health = snapshot.nodes[node]?.health;
    const isOnline = health === 'alive' || health === 'suspect';
    const failing = (isOnline && failingWeightedChecks(snapshot, pkg, node)) || [];
    const ofService = checks.filter((it) => testsService(it, node));
    const allFail = ofService.length > 0 && ofService.every((it) => failing.includes(it));
    const proof = allFail ? ofService.find((it) => showsOutage(snapshot, pkg, node, it)) : undefined;
    status[node] = {
      base: nodePriorities[node]!,
      effective: isOnline ? knownPriority(snapshot, pkg, node) : null,
      failing: failing.map((it) => ({
        check: snapshot.wording.check(it.target, pkg),
        number: checks.indexOf(it) + 1,
        weight: it.weight!,
        ...(it.preference && { isPreference: true as const }),
      })),
      ...(proof && { serviceFails: snapshot.wording.check(proof.target, pkg) }),
      ...(allFail && !proof && { isServiceUnverified: true as const }),
    };
  }
  return status;
}
