/** Tells the operator which moves of a request were not relayed, and why. */

import { findPackage } from '../../../base/lookup.js';
import { lastRelayPathFailure } from '../../membership/moves/relay-paths.js';
import { whyMoveIsNotRelayed } from '../../membership/moves/relayed-move.js';
import type { ClusterSnapshot, OperatorRequestTask, PlacementStageContext } from '../state.js';
import { whySourceCannotRelay } from './relayed-move.js';

/** Returns the move of `baton package move`. Other requests can move all packages of a node, which would be a long list. */
function singleMoveOf({ request, targets }: OperatorRequestTask): { name: string; from: string; to: string } | null {
  if (request.ask !== 'package-move') return null;
  const { from, to } = targets[request.package] ?? {};
  return from && to && from !== to ? { name: request.package, from, to } : null;
}

/** This must be asked before the move, which can itself make a check fail on the source node. */
export function noteSourceObstacle(snapshot: ClusterSnapshot, task: OperatorRequestTask): void {
  const move = singleMoveOf(task);
  const pkg = snapshot.packages.find(({ name }) => name === move?.name);
  const obstacle = move && pkg && whySourceCannotRelay(snapshot, pkg, move.from);
  if (obstacle) task.sourceObstacle = obstacle;
  else delete task.sourceObstacle;
}

/** Returns one sentence for each reason, because a path affects many packages at once. */
export function describeUnrelayedMoves(
  { env, membership }: PlacementStageContext,
  task: OperatorRequestTask,
): string[] {
  const { targets, awaits, since, sourceObstacle } = task;
  const move = singleMoveOf(task);
  const reasons = [...Object.keys(targets), ...awaits].flatMap((name) => {
    const pkg = findPackage(env.cluster, name);
    if (pkg === undefined) return [];
    // A package without a virtual IP has nothing to relay.
    if (name === move?.name && pkg.resources.some(({ kind }) => kind === 'address')) {
      const obstacle = whyMoveIsNotRelayed(env, membership, pkg, [move.from, move.to]) ?? sourceObstacle;
      if (obstacle !== undefined) return obstacle;
    }
    // The result of the previous move, in the other direction, may still be repeated.
    const to = membership.record.document?.placements[name]?.node;
    return lastRelayPathFailure(membership.relays, pkg, { to, since })?.failure ?? [];
  });
  return [...new Set(reasons)].map((reason) => `The move was not relayed or drained, because ${reason}`);
}
