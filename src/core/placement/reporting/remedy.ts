/**
 * Finds the operator commands that would restore a package. Each candidate is tried on the planner that would handle
 * it, so the advice cannot disagree with the rules of placement.
 */

import type { Package } from '../../../base/cluster.js';
import { isPlacementFrozen } from '../../membership/leases/maintenance.js';
import type { ClusterRequest } from '../../request.js';
import { findCheckFailure } from '../candidates/check-results.js';
import { packageNetsDownOrUnknown, whyNodeIsUnavailable } from '../candidates/eligibility.js';
import { dependencyGroup } from '../candidates/group.js';
import { decidePlacements } from '../decision.js';
import { isNodePresent, planRequest } from '../requests/request-planning.js';
import type { ClusterSnapshot } from '../state.js';

/**
 * Returns the commands to run in order, none of which can be left out. The list is empty if baton needs no help, and
 * null if no command helps. If the package is running, `failsOn` lists the nodes on which it is known not to work.
 */
export function findRemedy(
  snapshot: ClusterSnapshot,
  pkg: Package,
  failsOn: readonly string[] | null,
): ClusterRequest[] | null {
  const isUsable = (node: string): boolean =>
    whyNodeIsUnavailable(snapshot, node) === null && packageNetsDownOrUnknown(snapshot, pkg, node, false).length === 0;
  const usable = pkg.nodes.filter((node) => !failsOn?.includes(node) && isUsable(node));
  const healthy = usable.filter((node) => findCheckFailure(snapshot, pkg, node) === null);
  if (failsOn !== null) return commandsToReach(snapshot, pkg, healthy, 'package-move');
  const start = (nodes: string[]): ClusterRequest[] | null => commandsToReach(snapshot, pkg, nodes, 'package-start');
  return start(healthy) ?? start(usable.filter((node) => !healthy.includes(node)));
}

function commandsToReach(
  snapshot: ClusterSnapshot,
  pkg: Package,
  nodes: readonly string[],
  ask: 'package-start' | 'package-move',
): ClusterRequest[] | null {
  if (nodes.length === 0) return null;
  const helps = (requests: readonly ClusterRequest[]): boolean =>
    nodes.includes(destinationAfter(snapshot, pkg, requests) ?? '');
  if (helps([])) return [];
  const lifts = requestsThatLiftRestrictions(snapshot, pkg);
  const endings: ClusterRequest[][] = [
    [],
    [{ ask, package: pkg.name }],
    ...nodes.map((to): ClusterRequest[] => [{ ask, package: pkg.name, to }]),
  ];
  let requests = endings.map((ending) => [...lifts, ...ending]).find(helps);
  if (requests === undefined) return null;
  for (const lift of lifts) {
    const fewer: ClusterRequest[] = requests.filter((it) => it !== lift);
    if (helps(fewer)) requests = fewer;
  }
  return requests;
}

/** Returns the offline nodes that hold the package back until an operator confirms that they are powered off. */
export function nodesAwaitingConfirmation(snapshot: ClusterSnapshot, name: string): string[] {
  const { orders: overrides, fences } = snapshot.clusterState;
  const waits = [snapshot.awaited?.[name], snapshot.otherUsers?.[name]];
  const holdsMaintenance = (node: string): boolean =>
    isPlacementFrozen(overrides) && overrides.kept!.nodes.includes(node) && fences?.[node]?.state !== 'done';
  return Object.keys(snapshot.nodes).filter(
    (node) =>
      !isNodePresent(snapshot, node) &&
      (holdsMaintenance(node) || waits.some((wait) => wait?.node === node && 'needsConfirmation' in wait)),
  );
}

/** The earlier a request is in the list, the sooner it is dropped in favor of another that also helps. */
function requestsThatLiftRestrictions(
  { clusterState: { orders: overrides }, packages }: ClusterSnapshot,
  pkg: Package,
): ClusterRequest[] {
  const requests: ClusterRequest[] = [];
  if (overrides.clusterHalted || isPlacementFrozen(overrides)) requests.push({ ask: 'cluster-run' });
  for (const { name } of dependencyGroup(packages, pkg)) {
    if (overrides.locks?.[`package ${name}`]) requests.push({ ask: 'package-unlock', package: name });
  }
  for (const node of [...pkg.nodes].reverse()) {
    if (overrides.locks?.[`node ${node}`]) requests.push({ ask: 'node-unlock', node });
    if (overrides.haltedNodes.includes(node) && !overrides.removedNodes.includes(node)) {
      requests.push({ ask: 'node-run', node });
    }
  }
  if (overrides.packages[pkg.name]?.enabled === false) requests.push({ ask: 'package-enable', package: pkg.name });
  return [...requests, { ask: 'package-reset-failed', package: pkg.name }];
}

/** Returns where the package would run after the requests, or null if nowhere or if one of them would be refused. */
function destinationAfter(
  snapshot: ClusterSnapshot,
  { name, nodes }: Package,
  requests: readonly ClusterRequest[],
): string | null {
  let { clusterState } = snapshot;
  for (const request of requests) {
    // Maintenance mode can end once the nodes of `nodesAwaitingConfirmation` are confirmed, which the advice puts first.
    const { kept } = clusterState.orders;
    if (kept) clusterState = { ...clusterState, orders: { ...clusterState.orders, kept: { ...kept, nodes: [] } } };
    const result = planRequest({ ...snapshot, clusterState }, { node: nodes[0]!, request, at: {} });
    if ('refused' in result) return null;
    if (!('plan' in result)) continue;
    const target = result.plan.targets[name];
    if (target !== undefined) return target.to;
    clusterState = { ...clusterState, orders: result.plan.overrides };
  }
  const verdict = decidePlacements({ ...snapshot, clusterState }, clusterState.orders).verdicts[name];
  return verdict?.to === 'node' && verdict.delay === undefined ? verdict.node : null;
}
