/** Determines what the membership stage currently allows this node to do with a package. */

import type { PeerRelease } from '../../membership/fencing/exclusive.js';
import { orderForNode, type NodeOrder } from '../../membership/moves/order.js';
import type { StateVersion } from '../../membership/replication/cluster-state.js';
import type { TakeoverContext } from '../context.js';
import {
  hasStartedSuccessfully,
  isProgramStopping,
  startRunsOfMovingPrograms,
  programsOfPackage,
  programStartRunsOldestFirst,
} from '../program/stack.js';
import { servableEpochDuringRelay } from '../relay/permission.js';
import { floatingAddressesOfPackage } from './floating-address.js';

/** Returns whether the lease is valid. It is the first thing checked on every input. */
export function hasValidLease({ servingPermission, now }: TakeoverContext): boolean {
  return servingPermission.leaseEnd !== null && now < servingPermission.leaseEnd;
}

/** Returns whether the daemon is stopping and no other node will take over its remaining packages. */
export function hasShutdownHandoverEnded({ state }: TakeoverContext): boolean {
  return state.stopping !== null && state.stopping.phase !== 'leaving';
}

/**
 * Returns the epoch (the cluster state version of the package's placement) under which this node may serve the package
 * now, or null if it may not.
 */
export function packageEpochIfAllowedToServe(context: TakeoverContext, name: string): StateVersion | null {
  if (!hasValidLease(context) || hasShutdownHandoverEnded(context) || context.env.jobs[name]?.failure) return null;
  if (context.servingPermission.isKept && !isStillHere(context, name)) return null;
  if (awaitedRelease(context, name) !== null) return null;
  const epoch = servableEpochDuringRelay(context, name);
  // The cluster state may still place the package on a node that has rebooted. That node must not start the package
  // before it has passed its required health checks.
  return epoch !== null && (context.servingPermission.passesRequiredChecks(name) || isStillHere(context, name))
    ? epoch
    : null;
}

/**
 * Rule X2: returns the release for which the start of an exclusive package waits. A package that has started continues,
 * because every peer reports that it may hold the package while its daemon starts (rule X4).
 */
export function awaitedRelease({ env, state, servingPermission }: TakeoverContext, name: string): PeerRelease | null {
  const held = servingPermission.heldByPeers?.find((it) => it.package === name);
  const programState = state.programs[name];
  if (held === undefined || programState === undefined || env.jobs[name]!.state === 'running') return null;
  return startRunsOfMovingPrograms(env.cluster, programState).length === 0 ? held : null;
}

/**
 * Returns whether the package is still present on this node. In maintenance mode only such a package is served (rule
 * K2), because a rebooted node's cluster state may be of any age.
 */
function isStillHere({ env, state }: TakeoverContext, name: string): boolean {
  if (env.jobs[name]?.state !== 'halted' || state.floating.adopting.includes(name)) return true;
  return (
    floatingAddressesOfPackage(env.cluster, name).length === 0 &&
    startRunsOfMovingPrograms(env.cluster, state.programs[name]!).length > 0
  );
}

/**
 * Returns whether an operator is working on the package, through a lock or maintenance mode, so that its programs are
 * neither monitored nor restarted.
 */
export function isMonitoringSuspended(context: TakeoverContext, name: string): boolean {
  const { env, state, servingPermission } = context;
  if (servingPermission.isKept) return true;
  if (
    servingPermission.clusterState?.orders.locks?.[`package ${name}`] === undefined ||
    packageEpochIfAllowedToServe(context, name) === null
  ) {
    return false;
  }
  // Let a start or restart that is in progress finish first.
  const course = state.programs[name]!;
  const stack = programStartRunsOldestFirst(course);
  const programs = programsOfPackage(env.cluster, name);
  if (stack.length !== programs.length || env.jobs[name]!.state === 'halting') return false;
  return stack.every(
    (run, i) =>
      run.program === programs[i]!.id &&
      hasStartedSuccessfully(run) &&
      !run.hasFailed &&
      !isProgramStopping(course, run),
  );
}

/** Returns what the cluster state orders this node to do with the package. */
export function orderForThisNode({ env, servingPermission }: TakeoverContext, name: string): NodeOrder {
  return orderForNode(servingPermission.clusterState?.placements[name], env.self.name);
}

export function isPlacedHere(context: TakeoverContext, name: string): boolean {
  return orderForThisNode(context, name) === 'run';
}
