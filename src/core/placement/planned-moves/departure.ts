/**
 * Implements an orderly stop, in which this node hands its packages to other nodes and waits for that as long as it
 * makes sense.
 */

import { findPackage } from '../../../base/lookup.js';
import type { Ms } from '../../../base/time.js';
import * as membership from '../../membership/membership.js';
import { logEvent } from '../../reporting/journal.js';
import { chooseBestNode } from '../candidates/choice.js';
import { shutdownLimitsCountFrom, totalMoveDelayFromProgramsMs } from '../programs.js';
import { buildClusterSnapshot } from '../snapshot.js';
import type { PlacementStageContext } from '../state.js';
import { totalMoveDelayFromDrainsMs } from './relayed-move.js';

const DEPARTURE_TIMEOUT_MS: Ms = 5000;

export function beginGracefulNodeStop(context: PlacementStageContext): void {
  const { env, state, now, membership: membershipState } = context;
  if (state.leaving !== null) return;
  const names = env.cluster.packages.map(({ name }) => name);
  const placements = membership.storedClusterState(membershipState)?.placements ?? {};
  const packages = names.filter((name) => placements[name]?.node === env.self.name || env.jobs[name]?.held === true);
  state.leaving = { since: now, packages, mayGo: names.length === 0 };
  membership.markThisNodeAsStopping(membershipState, now);
}

/** Lets the node stop once no package handover is left to wait for, or the timeout has passed. */
export function finishNodeStopAfterHandovers(context: PlacementStageContext): void {
  const { state, now } = context;
  const { leaving } = state;
  if (leaving === null || leaving.mayGo) return;
  const { cluster } = context.env;
  const delayMs = totalMoveDelayFromProgramsMs(cluster) + totalMoveDelayFromDrainsMs(cluster);
  const late = now - shutdownLimitsCountFrom(context.env, leaving.since) >= DEPARTURE_TIMEOUT_MS + delayMs;
  const open = leaving.packages.filter((name) => isAwaitingHandover(context, name));
  if (!late && (open.length > 0 || membership.isStillNeededByPeers(context.env, context.membership, now))) return;
  leaving.mayGo = true;
  const { jobs } = context.env;
  const kept = Object.keys(jobs).filter((name) => jobs[name]!.held);
  if (kept.length === 0) return;
  const isLast = Object.values(context.membership.peers).every(
    ({ health, header }) => health !== 'alive' || header?.leaving === true,
  );
  const evidence = { kept, ...(isLast && { isLast }) };
  logEvent(context, { event: 'node-stopping', cause: late ? 'too-late' : 'nobody-can-receive', evidence });
}

/**
 * Returns whether this stopping node must keep waiting until the package runs elsewhere. A coordinator that left as
 * soon as it held nothing would leave the new owner without a lease. There is nothing to wait for without a
 * coordinator, or for a stopped or disabled package.
 */
function isAwaitingHandover(context: PlacementStageContext, name: string): boolean {
  const { env, membership: membershipState, now } = context;
  const clusterState = membership.storedClusterState(membershipState);
  const candidate = findPackage(env.cluster, name);
  if (clusterState === null || candidate === undefined || membership.knownCoordinator(membershipState) === null) {
    return false;
  }
  const { orders: overrides, placements } = clusterState;
  const node = placements[name]?.node ?? null;
  if (env.jobs[name]?.isUnclean) return false;
  if (candidate.exclusive && node === env.self.name && !isReleaseRecorded(context, name)) return true;
  if (node !== null && node !== env.self.name) {
    const there = membership.buildCoordinatorViewOfNode(env, membershipState, now, node);
    if (env.jobs[name]?.held === true) return true;
    const isComing = (there.health === 'alive' || there.health === 'suspect') && there.stores && there.answers;
    if (isComing && there.jobs[name]?.failure === undefined) return there.jobs[name]?.state !== 'running';
    // The target node died during the move, or the package's programs failed there, so another node has yet to be
    // chosen.
  }
  if (overrides.clusterHalted || overrides.packages[name]?.halted === true) return env.jobs[name]?.held === true;
  if (!(overrides.packages[name]?.enabled ?? candidate.enabled)) return false;
  if (candidate.failover === 'manual' || candidate.failover === 'never') return false;
  const others = candidate.nodes.filter((other) => other !== env.self.name);
  const snapshot = buildClusterSnapshot(context, clusterState, { since: {}, dueAt: Infinity });
  return chooseBestNode({ snapshot, overrides, placements, candidate }, others).node !== null;
}

/**
 * Rule X3: returns whether the cluster state records the package as released. A coordinator also waits until that state
 * is committed.
 */
function isReleaseRecorded({ env, membership: membershipState, now }: PlacementStageContext, name: string): boolean {
  const isCoordinator = membership.knownCoordinator(membershipState) === env.self.name;
  const clusterState = isCoordinator
    ? membership.changeableClusterState(env, membershipState, now)
    : membership.storedClusterState(membershipState);
  return clusterState?.placements[name]?.isLetGo === true;
}
