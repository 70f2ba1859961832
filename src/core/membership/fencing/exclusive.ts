/**
 * Determines which nodes may still be using the storage of an exclusive package (rules X1 to X3). Neither a clean
 * shutdown nor an expired lease proves that a node has stopped using a disk.
 */

import type { Cluster, Package } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { fenceAgentName } from '../../../base/configured/fence-agents.js';
import { safeWaitForLeaseExpiryMs } from '../../../base/lease-duration.js';
import { FAR_FUTURE, type Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { FenceWait } from '../../reporting/reason.js';
import type { Placement } from '../replication/cluster-state.js';
import type { MembershipPeer, MembershipState } from '../state.js';
import { fenceAgentsForNode, storageFencingMethod } from './fence-agent.js';

/**
 * The number of watchdog timeouts that can pass before the watchdog reboots the node. A stalled daemon may feed the
 * watchdog once based on an outdated check, and the kernel feeds it once more when that daemon is killed. Each can
 * happen at the very end of the previous timeout.
 */
export const WATCHDOG_TIMEOUTS_UNTIL_REBOOT = 3;

export const exclusivePackages = memoizeByObject(
  ({ packages }: Cluster): ReadonlyMap<string, Package> =>
    new Map(packages.filter(({ exclusive }) => exclusive).map((pkg) => [pkg.name, pkg])),
);

/** Returns whether an exclusive package is placed on that node and is not confirmed to be released there. */
export function holdsExclusiveStorage(
  { cluster }: NodeEnvironment,
  { record }: MembershipState,
  node: string,
): boolean {
  for (const name of exclusivePackages(cluster).keys()) {
    const placement = record.document?.placements[name];
    if (placement?.node === node && !placement.isLetGo) return true;
  }
  return false;
}

/** Returns the names of the fence agents that can cut that node off from shared storage. */
export function storageFenceAgentNames(cluster: Cluster, node: string): string[] {
  return fenceAgentsForNode(cluster, node).filter(storageFencingMethod).map(fenceAgentName);
}

/** Returns whether the package is exclusive, and neither a fence agent nor a watchdog can release it from that node. */
export function needsManualFencing(cluster: Cluster, name: string, node: string): boolean {
  const pkg = exclusivePackages(cluster).get(name);
  return pkg !== undefined && pkg.onLeaseLoss !== 'reboot' && storageFenceAgentNames(cluster, node).length === 0;
}

/**
 * Rule X1b: returns whether a fence agent has cut the node's power or storage, or an operator has confirmed that it is
 * off, and it has had no lease since.
 */
export function isCutOffFromStorage({ fencing }: MembershipState, node: string): boolean {
  const fence = fencing.nodes[node];
  return fence?.does === 'fence' && fence.cut !== undefined && !fence.isGranted;
}

/** Returns the watchdog timeout to record in a new placement of the package, if the package relies on a watchdog. */
export function watchdogTimeoutForPlacement(cluster: Cluster, name: string): Pick<Placement, 'watchdogMs'> {
  const isGuarded = exclusivePackages(cluster).get(name)?.onLeaseLoss === 'reboot';
  return isGuarded ? { watchdogMs: cluster.watchdog!.timeoutMs } : {};
}

/**
 * Rule X1c: returns the time by which an owner whose leases expire at `leasesEnd` has either been reset by its watchdog
 * or released everything.
 */
export function watchdogResetAt({ cluster }: NodeEnvironment, { watchdogMs }: Placement, leasesEnd: Ms): Ms {
  return watchdogMs === undefined
    ? FAR_FUTURE
    : leasesEnd + safeWaitForLeaseExpiryMs(WATCHDOG_TIMEOUTS_UNTIL_REBOOT * watchdogMs, cluster.timing);
}

/**
 * Rule X2: finds a node that may still have the package although it is not placed there. Returns null if there is
 * none.
 */
export function findStorageUser(env: NodeEnvironment, state: MembershipState, name: string): FenceWait | null {
  const { document: clusterState } = state.record;
  if (clusterState === null || !exclusivePackages(env.cluster).has(name)) return null;
  const { node: holder = null, isLetGo } = clusterState.placements[name] ?? {};
  for (const { name: node } of env.cluster.nodes) {
    const peer = state.peers[node];
    const job = node === env.self.name ? env.jobs[name] : peer?.header?.jobs[name];
    const isHeard = node === env.self.name || isOnline(peer);
    const cut = clusterState.fences?.[node]?.cut;
    // A node that sends heartbeats has power, even if it was recorded as powered off.
    if (job?.held === false || cut === 'storage' || (cut === 'power' && !isHeard)) continue;
    if (isHeard && job?.isUnclean) return { code: 'unclean', node, package: name };
    if (node === holder && !isLetGo) continue;
    if (isHeard) return { code: 'stop-unconfirmed', node, package: name };
    // A package that the cluster state has never placed may still be running on this peer, under another name or from a
    // cluster state that was lost.
    if (job?.isUnclean || (holder === null && !clusterState.orders.removedNodes.includes(node))) {
      return { code: 'may-still-run', node, package: name, needsConfirmation: true };
    }
  }
  return null;
}

export type PeerRelease = Extract<FenceWait, { code: 'unclean' | 'stop-unconfirmed' }>;

/** Rule X2: finds an online peer that can reach the storage, and reports that it may hold the package. */
export function findHoldingPeer({ peers, record }: MembershipState, name: string): PeerRelease | null {
  for (const [node, peer] of Object.entries(peers)) {
    const job = peer.header?.jobs[name];
    if (isOnline(peer) && job?.held && record.document?.fences?.[node]?.cut !== 'storage') {
      return { code: job.isUnclean ? 'unclean' : 'stop-unconfirmed', node, package: name };
    }
  }
  return null;
}

function isOnline(peer: MembershipPeer | undefined): boolean {
  return peer?.health === 'alive' || peer?.health === 'suspect';
}

/** Returns what an exclusive package is waiting for while its owner is unreachable. */
export function waitForStorageRelease(env: NodeEnvironment, placement: Placement, node: string): FenceWait {
  const agents = storageFenceAgentNames(env.cluster, node);
  const watchdog = placement.watchdogMs !== undefined && { watchdogMs: watchdogResetAt(env, placement, 0) };
  return { code: 'storage-in-use', node, agents, ...watchdog, needsConfirmation: true };
}
