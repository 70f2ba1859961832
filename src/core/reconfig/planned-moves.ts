/**
 * Follows planned moves during the probation period. A package does not run for a moment while it moves, which says nothing about the
 * new configuration. Such a move therefore pauses the package's probation instead of restarting it.
 */

import type { Ms } from '../../base/time.js';
import { compareVersions, type ClusterState } from '../membership/replication/cluster-state.js';
import { placementReasons } from '../membership/replication/reasons.js';
import { causeTraits, isUnhurriedStop } from '../reporting/placement-causes.js';
import { isPackageRunningOnOwner } from './proposal.js';
import type { ReconfigContext, RevisionProbationState, PackageProbationState } from './state.js';

/** Notes which packages on probation have begun or finished a planned move. */
export function trackPlannedMoves(
  context: ReconfigContext,
  clusterState: ClusterState,
  watch: RevisionProbationState,
): void {
  const { now } = context;
  const { clusterHalted, packages: overrides } = clusterState.orders;
  const packages = (watch.packages ??= {});
  for (const name of clusterState.file!.trial?.packages ?? []) {
    const known = packages[name];
    if (clusterHalted || overrides[name]?.halted) {
      delete packages[name];
    } else if (isPackageRunningOnOwner(context, clusterState, name)) {
      // Add up the time that the package spent moving, but only the part since the cluster last became healthy.
      const since = watch.wellSince;
      const movedMs = since === null ? 0 : (known?.movedMs ?? 0) + now - Math.max(since, known?.movingSince ?? now);
      packages[name] = { epoch: clusterState.placements[name]!.epoch, movingSince: null, movedMs };
    } else if (known !== undefined) {
      known.movingSince = isPlannedMove(clusterState, name, known) ? (known.movingSince ?? now) : null;
      if (watch.wellSince === null) known.movedMs = 0;
    }
  }
}

/**
 * Returns whether the package is down because of a planned move. A package that stops running without a new order from
 * the coordinator has failed, whatever the reason for its last move was.
 */
function isPlannedMove(clusterState: ClusterState, name: string, { epoch }: PackageProbationState): boolean {
  const placement = clusterState.placements[name];
  if (placement === undefined || (placement.state === 'run' && compareVersions(placement.epoch, epoch) === 0)) {
    return false;
  }
  const [reason] = placementReasons(clusterState, name);
  return reason !== undefined && causeTraits(reason.cause).kind !== 'failure';
}

/** Returns whether the package is in a planned move that began less than `withinMs` ago. */
export function isInPlannedMove({ packages }: RevisionProbationState, name: string, now: Ms, withinMs: Ms): boolean {
  const since = packages?.[name]?.movingSince ?? null;
  return since !== null && now - since < withinMs;
}

/** Returns whether the package is ordered to stop for a reason that lets its units take their time (rule R8). */
export function isInUnhurriedStop(clusterState: ClusterState, name: string): boolean {
  const [reason] = placementReasons(clusterState, name);
  return clusterState.placements[name]?.state === 'halt' && reason !== undefined && isUnhurriedStop(reason);
}

/** Returns the longest time that any one package has spent in planned moves since the cluster became healthy. */
export function probationPausedMs({ packages = {}, wellSince }: RevisionProbationState, now: Ms): Ms {
  const each = Object.values(packages).map(
    ({ movingSince, movedMs }) => movedMs + now - Math.max(wellSince ?? now, movingSince ?? now),
  );
  return Math.max(0, ...each);
}
