/** Determines what an operator's request is still waiting for. */

import { drainingNodeOf } from '../../membership/moves/move.js';
import { decidePlacements } from '../decision.js';
import type { ClusterSnapshot, OperatorRequestTask } from '../state.js';
import { isRunningOnNode } from './request-planning.js';

/** Describes each condition of the request that is not met yet. The list is empty once the request is complete. */
export function unmetRequestConditions(
  snapshot: ClusterSnapshot,
  task: Pick<OperatorRequestTask, 'request' | 'targets' | 'awaits'>,
): string[] {
  const { request, targets, awaits } = task;
  const { kept } = snapshot.clusterState.orders;
  switch (request.ask) {
    case 'cluster-halt':
      return snapshot.packages.flatMap(({ name }) => stillHeldOn(snapshot, name, Object.keys(snapshot.nodes)));
    case 'cluster-keep':
      if (kept?.phase !== 'on') return ['maintenance mode has not begun'];
      return kept.nodes.flatMap((node) =>
        snapshot.nodes[node]!.hasStored ? [] : `${node} has not saved the new cluster state`,
      );
    case 'cluster-run':
      return [
        ...(kept?.nodes ?? []).map((node) => `${node} is still in maintenance mode`),
        ...notStartedYet(snapshot, awaits),
      ];
    case 'node-fenced':
      // In maintenance mode, the request is complete only once the cluster state records the node as fenced, because
      // ending maintenance depends on that record.
      if (kept && snapshot.clusterState.fences?.[request.node]?.state !== 'done') {
        return [`${request.node} is not marked as fenced yet`];
      }
      return notStartedYet(snapshot, awaits);
    case 'node-run':
    case 'package-enable':
      return notStartedYet(snapshot, awaits);
    case 'node-halt':
      return [
        ...snapshot.packages.flatMap(({ name }) => stillHeldOn(snapshot, name, [request.node])),
        ...notStartedYet(snapshot, awaits),
      ];
    case 'node-remove':
      return [
        ...(isVoting(snapshot, request.node) ? [`${request.node} is still a voter`] : []),
        ...notStartedYet(snapshot, awaits),
      ];
    case 'node-unfence':
      return snapshot.clusterState.fences?.[request.node] === undefined ? [] : [`${request.node} is not unfenced yet`];
    case 'package-disable':
    case 'package-reset-failed':
    case 'package-lock':
    case 'package-unlock':
    case 'node-lock':
    case 'node-unlock':
      return [];
    case 'package-halt':
      return stillHeldOn(snapshot, request.package, Object.keys(snapshot.nodes));
    case 'package-move':
      return [
        ...notArrivedYet(snapshot, targets),
        ...(request.endDrain ? stillDraining(snapshot, request.package) : []),
      ];
    case 'package-start':
    case 'takeover':
    case 'surrender':
      return notArrivedYet(snapshot, targets);
  }
}

function notArrivedYet(snapshot: ClusterSnapshot, targets: OperatorRequestTask['targets']): string[] {
  return Object.entries(targets).flatMap(([name, { to }]) => awaited(snapshot, name, to));
}

function stillDraining({ clusterState }: ClusterSnapshot, name: string): string[] {
  const node = drainingNodeOf(clusterState.placements[name]);
  return node === null ? [] : [`${name} is still draining its connections on ${node}`];
}

function isVoting({ clusterState: { voters } }: ClusterSnapshot, node: string): boolean {
  return [...voters.next, ...(voters.previous ?? [])].some(({ name }) => name === node);
}

function awaited(snapshot: ClusterSnapshot, name: string, to: string): string[] {
  const placement = snapshot.clusterState.placements[name];
  if (placement?.node !== to) {
    const still = placement?.node == null ? '' : ` and is still stopping on ${placement.node}`;
    return [`${name} is not assigned to ${to} yet${still}`];
  }
  return isRunningOnNode(snapshot, name, to) ? [] : [`${name} has not started on ${to} yet`];
}

/** Describes the listed packages that are placed on a live node, or are about to be, but do not run there yet. */
function notStartedYet(snapshot: ClusterSnapshot, names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const { verdicts } = decidePlacements(snapshot, snapshot.clusterState.orders);
  return names.flatMap((name) => {
    const verdict = verdicts[name];
    if (verdict?.to !== 'node' || snapshot.nodes[verdict.node]?.health !== 'alive') return [];
    return awaited(snapshot, name, verdict.node);
  });
}

/** Describes the nodes that still hold the package. Lost nodes are skipped, because their state cannot be known. */
function stillHeldOn(snapshot: ClusterSnapshot, name: string, nodes: readonly string[]): string[] {
  return nodes
    .filter((node) => {
      const there = snapshot.nodes[node];
      if (there?.health !== 'alive' && there?.health !== 'suspect') return false;
      const placement = snapshot.clusterState.placements[name];
      const halts = placement?.node === node && placement.state === 'run';
      return halts || there.jobs[name]?.held === true;
    })
    .map((node) => `${name} has not stopped on ${node} yet`);
}
