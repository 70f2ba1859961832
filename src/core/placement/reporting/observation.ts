/** Collects the facts about a package from which `assessAvailability` decides whether it is up. */

import type { Package } from '../../../base/cluster.js';
import type { LocalPackageState } from '../../environment.js';
import { knownCoordinator, placementReasons } from '../../membership/membership.js';
import { isRelayed, moveOf, drainingNodeOf } from '../../membership/moves/move.js';
import { compareVersions, formatStateVersion, type ClusterState } from '../../membership/replication/cluster-state.js';
import type { AvailabilityFacts } from '../../reporting/availability.js';
import type { SilenceDoubt } from '../../reporting/status-details.js';
import { CUTOVER_LOCK_OWNER } from '../../request.js';
import type { PackageStatus } from '../../status.js';
import { failureInCurrentPlacement, findIncompleteStop, isDisabledByFailure } from '../policies/failed-programs.js';
import type { ClusterSnapshot, ObservedPackage, PlacementStageContext, Reports } from '../state.js';
import type { PlacementVerdict } from '../verdict.js';
import { findPackageAlarm } from './package-alarm.js';

/** Returns the part of a snapshot that `observePackage` needs. Unlike a snapshot, its cost does not grow with the packages. */
export function currentReports({ env, membership }: PlacementStageContext, clusterState: ClusterState): Reports {
  const nodes: Reports['nodes'] = { [env.self.name]: { health: 'alive', jobs: env.jobs } };
  for (const name in membership.peers) {
    const { health, header } = membership.peers[name]!;
    nodes[name] = { health, jobs: header?.jobs ?? {} };
  }
  return { nodes, clusterState };
}

/** Returns what the cluster state and the nodes' reports say. Faults of a running package and of the quorum are left to the caller. */
export function observePackage(
  context: PlacementStageContext,
  reports: Reports,
  { name, enabled }: Package,
): AvailabilityFacts & Pick<PackageStatus, 'epoch'> {
  const { env, state: own, now } = context;
  const { orders: overrides } = reports.clusterState;
  const { state, node, epoch } = reportedPackageState(reports, name);
  const health = reports.nodes[node ?? '']?.health;
  // After `baton cutover --back`, the remaining nodes do not probe the addresses, and know of it only from their locks.
  const isHandedBack = overrides.locks?.[`node ${env.self.name}`]?.owner === CUTOVER_LOCK_OWNER;
  return {
    state,
    node,
    epoch,
    enabled: overrides.packages[name]?.enabled ?? enabled,
    forMs: now - (own.seen[name]?.since ?? own.startedAt),
    nodeHealth: health === 'alive' || health === 'suspect' ? 'online' : health === 'lost' ? health : 'absent',
    decision: state === 'running' ? undefined : placementReasons(reports.clusterState, name)[0]?.cause,
    isStopped: overrides.clusterHalted || overrides.packages[name]?.halted === true,
    isInMaintenance: overrides.kept !== undefined,
    isServedByOther: state !== 'running' && (env.jobs[name]?.servedByOther !== undefined || isHandedBack),
    isOverdue: state !== 'running' && findPackageAlarm(own, 'package-down', name) !== undefined,
    mayServe: state === 'running' ? null : whySilentNodeMayServe(context, reports, name),
    isolation: null,
    fault: null,
  };
}

function stateOf(job: LocalPackageState['state']): PackageStatus['state'] {
  return job === 'suspended' ? 'halted' : job;
}

/** Returns the package's state as its owner reports it or, without a report, as its placement implies. */
export function reportedPackageState({ nodes, clusterState }: Reports, name: string): Omit<ObservedPackage, 'since'> {
  const placement = clusterState.placements[name];
  const node = placement?.node ?? null;
  const epoch = placement === undefined ? null : formatStateVersion(placement.epoch);
  const move = moveOf(placement);
  // The source node serves the package until a prepared move completes.
  if (
    move.is !== 'none' &&
    nodes[move.source.node]?.health === 'alive' &&
    nodes[move.source.node]!.jobs[name]?.state === 'running'
  ) {
    return { state: 'running', node: move.source.node, epoch: formatStateVersion(move.source.epoch) };
  }
  if (isServedThroughRelay({ nodes, clusterState }, name)) return { state: 'running', node, epoch };
  // This node's cluster state is out of date if the coordinator does not hear it.
  for (const other in nodes) {
    const { state, epoch: its } = nodes[other]!.jobs[name] ?? {};
    if (
      state === 'running' &&
      its &&
      placement &&
      nodes[other]!.health === 'alive' &&
      compareVersions(its, placement.epoch) > 0
    ) {
      return { state, node: other, epoch: formatStateVersion(its) };
    }
  }
  if (findIncompleteStop({ nodes, clusterState }, name) !== null) return { state: 'unclean', node, epoch };
  if (isDisabledByFailure({ clusterState }, name)) return { state: 'failed', node, epoch };
  const there = node === null ? undefined : nodes[node];
  const answers = there?.health === 'alive' || there?.health === 'suspect';
  if (node === null || !answers) return { state: 'halted', node, epoch };
  const job = there.jobs[name];
  if (job?.held === false && failureInCurrentPlacement({ nodes, clusterState }, name)) {
    return { state: 'failed', node, epoch };
  }
  if (placement!.state === 'halt') return { state: job?.held === true ? 'halting' : 'halted', node, epoch };
  if (job === undefined || job.state === 'halted') return { state: 'starting', node, epoch };
  return { state: stateOf(job.state), node, epoch };
}

/** Returns whether the source node of a relayed move forwards the clients to a node that has yet to report running. */
function isServedThroughRelay({ nodes, clusterState }: Reports, name: string): boolean {
  const placement = clusterState.placements[name];
  if (!isRelayed(placement) || placement.state !== 'run') return false;
  const stateOn = (node: string): unknown => nodes[node]?.health === 'alive' && nodes[node].jobs[name]?.state;
  // In a move back, the destination node is still draining (rule M8).
  const isDraining = drainingNodeOf(placement) !== null && stateOn(placement.node) === 'halting';
  return stateOn(placement.giver.node) === 'halting' && (stateOn(placement.node) === 'starting' || isDraining);
}

function whySilentNodeMayServe(context: PlacementStageContext, reports: Reports, name: string): SilenceDoubt | null {
  const { fence, quorum } = context.env.cluster;
  const { placements, restarts } = reports.clusterState;
  const owner = placements[name]?.node ?? '';
  if (restarts?.[owner] !== undefined) return 'restarting';
  if (mayBeServedUnleased(context, reports, name)) return 'unleased';
  const mayHold = ([node, { health, jobs }]: [string, Reports['nodes'][string]]): boolean =>
    health !== 'alive' && (node === owner || (health !== 'left' && jobs[name]?.held === true));
  if (fence === 'none' && Object.entries(reports.nodes).some(mayHold)) return 'unfenced';
  return quorum === 'none' && isPlacedOnSilentNode(reports, name) ? 'needs-no-lease' : null;
}

function mayBeServedUnleased(
  { env, membership }: PlacementStageContext,
  { clusterState }: Reports,
  name: string,
): boolean {
  const placement = clusterState.placements[name];
  const job = env.jobs[name];
  if (placement?.state !== 'run' || clusterState.restarts !== undefined) return false;
  const hasReplacedIt =
    job?.epoch != null && job.state !== 'suspended' && compareVersions(job.epoch, placement.epoch) === 0;
  if (placement.node === env.self.name && hasReplacedIt) return false;
  return Object.values(membership.peers).some(
    ({ health, healthFlags, header }) =>
      health === 'lost' && healthFlags.outlastsLease && header?.jobs[name]?.state === 'running',
  );
}

/** Finds the doubt `heard-by-coordinator`. If the coordinator does not hear the node either, it reports the outage itself. */
export function isHeardByCoordinator(
  { env, membership, now }: PlacementStageContext,
  snapshot: ClusterSnapshot,
  name: string,
  verdictOf: () => PlacementVerdict | undefined,
): boolean {
  const node = snapshot.clusterState.placements[name]?.node;
  if (!isPlacedOnSilentNode(snapshot, name) || snapshot.awaited?.[name] != null) return false;
  if ([null, env.self.name, node].includes(knownCoordinator(membership)) || now >= membership.lease.end) return false;
  const verdict = verdictOf();
  return verdict?.to === 'node' && verdict.node !== node;
}

export function isPlacedOnSilentNode({ nodes, clusterState }: Reports, name: string): boolean {
  const placement = clusterState.placements[name];
  const health = nodes[placement?.node ?? '']?.health;
  return placement?.state === 'run' && (health === 'lost' || health === 'unheard');
}
