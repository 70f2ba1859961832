/** Determines which nodes can receive a package and, for the others, why not. */

import type { Package } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import type { LossyNet } from '../../health/health.js';
import type {
  MoveSource,
  OperatorOverrides,
  PackageOverride,
  Placement,
} from '../../membership/replication/cluster-state.js';
import type { Reason } from '../../reporting/reason.js';
import type { ClusterSnapshot } from '../state.js';
import { bansOf } from './bans.js';
import { findCheckFailure, unmetRequiredCheck } from './check-results.js';
import { findLock } from './locks.js';
import { findFailedTest, findWeightedFault, missingRoutesOf } from './readiness-tests.js';

export type Placements = Record<string, Placed>;

type Placed = Pick<Placement, 'node' | 'state'> & {
  /** In a prepared or relayed move, the source node, which serves the package until the new node is ready. */
  giver?: Omit<MoveSource, 'epoch'>;
  /** The node that the package is moving to, on which room is reserved for it. */
  next?: string;
};

export function packageNets({ clientNets }: ClusterSnapshot, { name }: Package): readonly string[] {
  return clientNets[name] ?? [];
}

export function withPackageOverride(
  overrides: OperatorOverrides,
  name: string,
  order: PackageOverride,
): OperatorOverrides {
  return { ...overrides, packages: { ...overrides.packages, [name]: { ...overrides.packages[name], ...order } } };
}

export function isNodeOutOfService(overrides: OperatorOverrides, node: string): boolean {
  return overrides.haltedNodes.includes(node) || overrides.removedNodes.includes(node);
}

/**
 * Returns whether the package's warm programs (those that also run on standbys) should run on that node. They run on
 * every node that the package may move to.
 */
export function shouldRunWarmStandbyOnNode(
  overrides: OperatorOverrides,
  { name, nodes }: Package,
  node: string,
): boolean {
  return (
    nodes.includes(node) &&
    !overrides.clusterHalted &&
    !isNodeOutOfService(overrides, node) &&
    !overrides.packages[name]?.halted
  );
}

/** Returns the package's networks that are down on the node (`up` is false), or whose state is unknown (`up` is null). */
export function packageNetsDownOrUnknown(
  snapshot: ClusterSnapshot,
  candidate: Package,
  node: string,
  up: false | null,
): string[] {
  return packageNets(snapshot, candidate).filter((net) => (snapshot.nodes[node]?.nets[net] ?? null) === up);
}

/** Returns whether a node on which these networks are `down` would serve some clients, and all that are served now. */
function lacksOnlyForgoneNets(snapshot: ClusterSnapshot, candidate: Package, down: readonly string[]): boolean {
  const forgone = snapshot.netsDownOnActiveNode?.[candidate.name] ?? [];
  return down.length < packageNets(snapshot, candidate).length && down.every((net) => forgone.includes(net));
}

/** Returns the package's networks on which the node has no clean interface. */
export function lossyNetsOf(
  snapshot: ClusterSnapshot,
  candidate: Package,
  node: string,
): (LossyNet & { net: string })[] {
  const lossy = snapshot.nodes[node]?.lossyNets;
  if (lossy === undefined) return [];
  return packageNets(snapshot, candidate).flatMap((net) => (lossy[net] ? { ...lossy[net], net } : []));
}

/**
 * Returns the loss that makes `node` a worse place than `from`. An operator need not wait for the end of a hold, nor until
 * baton can tell that a link has stopped flapping.
 */
function findLoss(
  snapshot: ClusterSnapshot,
  candidate: Package,
  node: string,
  from: string,
  byOperator: boolean,
): Reason | null {
  const nets = lossyNetsOf(snapshot, candidate, node);
  const facts = snapshot.reachability?.[candidate.name]?.facts;
  // A lossy link serves more clients than a node that answers none.
  if (nets.length === 0 || (facts?.failingOn === from && !facts.isAnswering)) return null;
  const isSourceLossy = lossyNetsOf(snapshot, candidate, from).some(({ isLossy }) => isLossy);
  const lossy = nets.find(({ isLossy, isFlapping }) => isLossy && !(byOperator && isFlapping));
  if (lossy) return byOperator && isSourceLossy ? null : { code: 'net-lossy', node, net: lossy.net };
  return byOperator || isSourceLossy ? null : { code: 'net-recently-lossy', node, net: nets[0]!.net };
}

/** Returns why no package at all can run on that node. Returns null if one can, or if that is not known yet. */
export function whyNodeIsUnavailable({ nodes }: Pick<ClusterSnapshot, 'nodes'>, node: string): Reason | null {
  const { health, leaving, isBeingShut, stores, answers } = nodes[node]!;
  if (health === 'left' || health === 'unheard' || health === 'lost') return { code: 'node-health', node, health };
  if (leaving) return { code: 'node-stopping', node };
  if (isBeingShut) return { code: 'being-fenced', node };
  if (!stores) return { code: 'cannot-store', node };
  if (!answers) return { code: 'no-answer', node, isOnline: health === 'alive' };
  return null;
}

/**
 * Returns whether the node can act on an order. A node that is silent or cannot store is not told to stop a package:
 * its lease will end, and by then it may have recovered.
 */
export function canFollowOrders({ nodes }: ClusterSnapshot, node: string): boolean {
  const there = nodes[node];
  return (there?.health === 'alive' || there?.health === 'suspect') && there.stores && there.answers;
}

/** Returns whether the package runs on a node that is alive and keeps its lease. */
function isServedSteadily({ clusterState, nodes }: ClusterSnapshot, { name }: Package): boolean {
  const { node = null, state = 'halt' } = clusterState.placements[name] ?? {};
  const there = node === null || state === 'halt' ? undefined : nodes[node];
  return there?.health === 'alive' && there.keepsLease;
}

/** Returns whether one of the package's health checks fails on its current node. */
function isFailing(snapshot: ClusterSnapshot, candidate: Package): boolean {
  const node = snapshot.clusterState.placements[candidate.name]?.node ?? null;
  return node !== null && findCheckFailure(snapshot, candidate, node) !== null;
}

/** Returns the node on which the package runs without a known fault, or null if there is none. */
export function servingNode(snapshot: ClusterSnapshot, candidate: Package): string | null {
  const node = snapshot.clusterState.placements[candidate.name]?.node ?? null;
  if (node === null || !isServedSteadily(snapshot, candidate) || !canFollowOrders(snapshot, node)) return null;
  const job = snapshot.nodes[node]?.jobs[candidate.name];
  if (job?.state !== 'running' || job.provider === 'waiting' || isFailing(snapshot, candidate)) return null;
  return packageNetsDownOrUnknown(snapshot, candidate, node, false).length === 0 ? node : null;
}

/**
 * Returns why a working package should not be given up for that node. A package that has failed, or whose node is
 * shutting down, has nothing to lose, so a failed test then only makes the node the last choice.
 */
function whyTestsForbidMove(
  snapshot: ClusterSnapshot,
  candidate: Package,
  node: string,
  byOperator: boolean,
): Reason | null {
  const from = snapshot.clusterState.placements[candidate.name]?.node ?? null;
  if (from === null || from === node || snapshot.nodes[from]?.leaving) return null;
  // The active node may notice an outage of the provider's API long before the standby's next test. If it has lost
  // a route that the standby has, its failing requests say nothing about the API.
  const isApiFailing =
    snapshot.nodes[from]?.jobs[candidate.name]?.provider === 'unverified' &&
    missingRoutesOf(snapshot, candidate, from).length <= missingRoutesOf(snapshot, candidate, node).length;
  const why: Reason | null =
    findFailedTest(snapshot, candidate, node) ??
    (isApiFailing ? { code: 'test-failed', node: from, test: 'provider' } : null) ??
    findLoss(snapshot, candidate, node, from, byOperator) ??
    // For automatic moves, the configured weights decide.
    (byOperator ? findWeightedFault(snapshot, candidate, node, from) : null);
  if (why === null || servingNode(snapshot, candidate) === null) return null;
  if (byOperator && snapshot.reachability?.[candidate.name]?.facts.failingOn === from) return null;
  return findWeightedFault(snapshot, candidate, from, node) === null ? why : null;
}

export interface PlacementContext {
  snapshot: ClusterSnapshot;
  overrides: OperatorOverrides;
  /** The placements as they are about to be. */
  placements: Placements;
  candidate: Package;
}

/** Returns why the node could not take the package over now, or null if it could. Every move, command and prediction asks this. */
export function findBlocker(
  { snapshot, overrides, placements, candidate }: PlacementContext,
  node: string,
  options?: { byOperator: boolean },
): Reason | null {
  const byOperator = options?.byOperator ?? false;
  const there = snapshot.nodes[node];
  if (there === undefined || !candidate.nodes.includes(node)) {
    return { code: 'not-listed', node, package: candidate.name };
  }
  if (overrides.removedNodes.includes(node)) return { code: 'node-removed', node };
  if (overrides.haltedNodes.includes(node)) return { code: 'node-halted', node };
  const unable = whyNodeIsUnavailable(snapshot, node);
  if (unable !== null && there.health === 'left' && there.isRestarting) return { code: 'node-restarting', node };
  if (unable !== null) return unable;
  if (there.health !== 'alive') return { code: 'node-health', node, health: there.health };
  const barrier = findLock(overrides, `node ${node}`) ?? whyStorageBlocksPackageStart(snapshot, candidate, node);
  if (barrier !== null) return barrier;
  if (there.isBehind) return { code: 'state-behind', node };
  // An operator may move the package to a node that keeps losing its lease, if its current node is no better.
  if (!there.keepsLease && (!byOperator || isServedSteadily(snapshot, candidate))) return { code: 'loses-lease', node };
  const down = packageNetsDownOrUnknown(snapshot, candidate, node, false);
  if (down.length > 0 && !(there.isLastResort && lacksOnlyForgoneNets(snapshot, candidate, down))) {
    return { code: 'net-down', node, nets: down };
  }
  const unknown = packageNetsDownOrUnknown(snapshot, candidate, node, null);
  if (unknown.length > 0) return { code: 'net-unknown', node, nets: unknown };
  const unmet = unmetRequiredCheck(snapshot, candidate, node);
  if (unmet !== null) return unmet;
  const failing = there.isLastResort ? null : findCheckFailure(snapshot, candidate, node);
  // An operator may move the package to a node that fails a check, if its current node fails one too.
  if (failing !== null && !(byOperator && isFailing(snapshot, candidate))) return failing;
  const failedTest = there.isLastResort ? null : whyTestsForbidMove(snapshot, candidate, node, byOperator);
  if (failedTest !== null) return failedTest;
  const ban = byOperator || there.ignoresEarlierFailures ? undefined : bansOf(snapshot, candidate.name, node)[0];
  if (ban !== undefined) return { code: ban.cause, node, package: candidate.name };
  return conflictWithOtherPackages(snapshot, placements, candidate, node);
}

/**
 * Rule X2: returns why an exclusive package must not start on that node now. Returns null if it may start once its
 * owner has released it.
 */
export function whyStorageBlocksPackageStart(
  { otherUsers, clusterState }: ClusterSnapshot,
  pkg: Package,
  node: string,
): Reason | null {
  if (!pkg.exclusive) return null;
  const isCut = clusterState.fences?.[node]?.cut === 'storage';
  return otherUsers?.[pkg.name] ?? (isCut ? { code: 'storage-fenced', node } : null);
}

/** Returns whether the package is placed on the node, is still running or stopping there, or is moving there. */
export function packageOccupiesNode(
  snapshot: ClusterSnapshot,
  placements: Placements,
  name: string,
  node: string,
): boolean {
  const placement = placements[name];
  if (placement?.next === node || placement?.giver?.node === node) return true;
  if (placement?.node !== node) return false;
  return placement.state === 'run' || snapshot.nodes[node]?.jobs[name]?.held === true;
}

/** Returns whether either of the two packages lists the other in `excludes`. */
export function excludeEachOther(first: Package, second: Package): boolean {
  return first.name !== second.name && (first.excludes.includes(second.name) || second.excludes.includes(first.name));
}

/**
 * Returns how the other packages on the node block this one, by exclusion or lack of capacity. Returns null if they do
 * not.
 */
export function conflictWithOtherPackages(
  snapshot: ClusterSnapshot,
  placements: Placements,
  candidate: Package,
  node: string,
): Reason | null {
  return (
    exclusionBlocker(snapshot, placements, candidate, node) ??
    whyNodeLacksCapacity(snapshot, placements, candidate, node)
  );
}

/**
 * Maps each package to the packages that it cannot share a node with. It is precomputed because it is usually empty,
 * however many packages there are.
 */
export const exclusionMap = memoizeByObject((packages: readonly Package[]): ReadonlyMap<string, readonly Package[]> => {
  const excluding = packages.filter(({ excludes }) => excludes.length > 0);
  const excluded = new Set(excluding.flatMap(({ name, excludes }) => [name, ...excludes]));
  const concerned = packages.filter(({ name }) => excluded.has(name));
  return new Map(concerned.map((pkg) => [pkg.name, concerned.filter((other) => excludeEachOther(pkg, other))]));
});

function exclusionBlocker(
  snapshot: ClusterSnapshot,
  placements: Placements,
  candidate: Package,
  node: string,
): Reason | null {
  const excluded = exclusionMap(snapshot.packages)
    .get(candidate.name)
    ?.find(({ name }) => packageOccupiesNode(snapshot, placements, name, node));
  return excluded === undefined ? null : { code: 'excluded', node, package: excluded.name };
}

/** Returns why the node lacks the capacity for the package beside its others, or null if there is room. */
export function whyNodeLacksCapacity(
  snapshot: ClusterSnapshot,
  placements: Placements,
  candidate: Package,
  node: string,
): Reason | null {
  const capacity = snapshot.capacities[node];
  if (capacity === undefined) return null;
  const others = snapshot.packages.filter(
    ({ name }) => name !== candidate.name && packageOccupiesNode(snapshot, placements, name, node),
  );
  const taken = others.reduce((sum, { weight }) => sum + weight, 0);
  if (taken + candidate.weight <= capacity) return null;
  return { code: 'no-capacity', node, package: candidate.name, capacity, used: taken, weight: candidate.weight };
}

/** Returns the packages that run on the node or are meant to. */
export function packageNamesPlacedOn(placements: Placements, node: string): string[] {
  return Object.keys(placements).filter((name) => placements[name]!.node === node && placements[name]!.state === 'run');
}
