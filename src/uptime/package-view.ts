/** Read-only queries for a package's current condition in a node's state. */

import type { LocalPackageState } from '../core/environment.js';
import { compareVersions, type Placement, type StateVersion } from '../core/membership/replication/cluster-state.js';
import type { Node } from '../core/node.js';
import { findPackageAlarmOnNode } from '../core/placement/reporting/package-alarm.js';
import type { AvailabilityRecord } from '../core/reporting/availability.js';
import type { Doubt } from '../core/reporting/status-details.js';
import type { Alarm, ReachabilityStatus } from '../core/status.js';
import { decodeArp, isGratuitousArp } from '../core/wire/arp.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_ARP, ETHERTYPE_POLL } from '../core/wire/ethernet.js';
import { decodeNdp } from '../core/wire/ndp.js';
import type { PackageAvailabilityPhase } from './service.js';

/** A node that serves a package, and the epoch, which numbers that assignment of the package to a node. */
export interface ServingNode {
  node: string;
  epoch: StateVersion;
}

export function isSameEpoch(a: StateVersion | null | undefined, b: StateVersion | null | undefined): boolean {
  return a != null && b != null && compareVersions(a, b) === 0;
}

export function currentPlacement({ state }: Node, name: string): Placement | undefined {
  return state.membership.record.document?.placements[name];
}

/**
 * Returns the package's state on the given node. Returns undefined if that node is offline, because its last report is
 * then outdated.
 */
export function packageStateOnNode(
  node: Node,
  where: string,
  name: string,
): Pick<LocalPackageState, 'state' | 'epoch'> | undefined {
  if (where === node.options.node) return node.state.jobs[name];
  const peer = node.state.membership.peers[where];
  return peer?.health === 'alive' || peer?.health === 'suspect' ? peer.header?.jobs[name] : undefined;
}

/** Returns the alarm, if any, that says that clients cannot use the package. */
export function findPackageDownAlarm(node: Node, name: string): Alarm | undefined {
  const { placement } = node.state;
  const where = currentPlacement(node, name)?.node;
  return (
    findPackageAlarmOnNode(placement, 'net-down-nowhere-to-go', name, where) ??
    findPackageAlarmOnNode(placement, 'check-failed-nowhere-to-go', name, where) ??
    findPackageAlarmOnNode(placement, 'package-down', name, where)
  );
}

/** Returns the finding that a running package may be unreachable, for which the status calls its state unknown. */
export function findReachabilityDoubt({ state }: Node, name: string): ReachabilityStatus | undefined {
  const finding = state.reachability.packages[name]?.finding;
  return finding?.state === 'doubtful' ? finding : undefined;
}

/** Returns the interfaces that this node can use for the network. */
export function ownNics({ cluster, options, state }: Node, net: string): string[] {
  const known = state.takeover.nets[net];
  if (known?.evaluation.refused === 'locked') return [known.active];
  const own = cluster.nodes.find(({ name }) => name === options.node)?.nets.find((part) => part.net === net);
  return own === undefined ? [] : [own.primary, ...own.standby];
}

/** Returns the node that runs the package, once it has reported that itself under the current epoch. */
export function confirmedRunner(node: Node, name: string): ServingNode | null {
  const own = node.state.jobs[name];
  if (own?.state === 'running' && own.epoch !== null) return { node: node.options.node, epoch: own.epoch };
  const placement = currentPlacement(node, name);
  // The source node of a move keeps serving until the coordinator orders it to release the package.
  for (const place of [placement, placement?.giver]) {
    if (place?.node == null) continue;
    const job = packageStateOnNode(node, place.node, name);
    if (job?.state === 'running' && isSameEpoch(job.epoch, place.epoch)) {
      return { node: place.node, epoch: place.epoch };
    }
  }
  return null;
}

/** With these doubts, this node cannot tell whether the package is served. The values are the causes in the log. */
export const UNWATCHED: Partial<Record<Doubt, string>> = {
  maintenance: 'kept',
  unleased: 'kept',
  'other-software': 'address-in-use',
  'probably-cut-off': 'cut-off',
};

/** Maps the record of a package that no node serves to a phase of the log. `former` is the node that served it last. */
export function phaseOf(
  node: Node,
  name: string,
  record: AvailabilityRecord | null,
  former: ServingNode | null,
): PackageAvailabilityPhase {
  if (record === null || (record.doubt !== null && record.doubt in UNWATCHED)) return 'unknown';
  if (record.state === 'stopped') return 'halted';
  const { fault } = record;
  const placement = currentPlacement(node, name);
  if (placement?.node == null || findPackageDownAlarm(node, name)) return 'down';
  const hasNewPlacement = placement.state === 'run' && !isSameEpoch(placement.epoch, former?.epoch);
  if (fault !== null) return hasNewPlacement && fault.cause === 'provider' ? 'starting' : 'down';
  const job = packageStateOnNode(node, placement.node, name);
  if (hasNewPlacement && job?.state === 'starting') return 'starting';
  if (former !== null && packageStateOnNode(node, former.node, name)?.state === 'halting') return 'halting';
  if (job === undefined || job.state === 'suspended') return 'down';
  if (job.state === 'halted' && placement.state === 'run' && !hasNewPlacement) return 'down';
  return placement.state === 'run' ? 'starting' : 'halting';
}

/**
 * Returns the address and MAC that a gratuitous ARP or unsolicited neighbor advertisement announces, or null for any
 * other frame.
 */
export function parseAnnouncement(frame: Uint8Array): { address: string; mac: string } | null {
  const etherType = ((frame[12] ?? 0) << 8) | (frame[13] ?? 0);
  if (etherType === ETHERTYPE_POLL) return null;
  const payload = frame.subarray(ETHERNET_HEADER_LENGTH);
  if (etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(payload);
    return typeof arp !== 'string' && isGratuitousArp(arp) ? { address: arp.spa, mac: arp.sha } : null;
  }
  const ndp = decodeNdp(payload);
  if (typeof ndp === 'string' || ndp.type !== 'neighbour-advertisement' || ndp.solicited) return null;
  return { address: ndp.target, mac: ndp.targetLinkLayer ?? '' };
}
