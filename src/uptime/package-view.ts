/** What the state of a node says of a package at this moment. Nothing here changes that state. */
import type { AlarmName } from '../cause.js';
import type { Package } from '../config/cluster.js';
import { decodeArp, isGratuitous } from '../frame/arp.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_ARP } from '../frame/ethernet.js';
import { decodeNdp } from '../frame/ndp.js';
import { hasAlarms } from '../journal.js';
import { compareVersions, type Placement, type Version } from '../membership/document.js';
import type { Node } from '../node.js';
import type { Alarm } from '../status.js';
import type { Job } from '../world.js';
import type { Phase } from './service.js';

/** A node that serves a package, and the placement under which it does. */
export interface Server {
  node: string;
  epoch: Version;
}

export function isSameEpoch(a: Version | null | undefined, b: Version | null | undefined): boolean {
  return a != null && b != null && compareVersions(a, b) === 0;
}

export function placementOf({ state }: Node, name: string): Placement | undefined {
  return state.membership.record.document?.placements[name];
}

/** Undefined if that node is not heard: what it said last is old. */
export function jobOn(node: Node, where: string, name: string): Pick<Job, 'state' | 'epoch'> | undefined {
  if (where === node.options.node) return node.state.jobs[name];
  const peer = node.state.membership.peers[where];
  return peer?.health === 'alive' || peer?.health === 'suspect' ? peer.standing?.jobs[name] : undefined;
}

function alarmOf({ state }: Node, what: AlarmName, name: string): Alarm | undefined {
  return hasAlarms(state.packages) ? state.packages.alarms[`${what} ${name}`] : undefined;
}

/** The package runs, but is of no use to clients, and no other node can take it. */
export function uselessness(node: Node, name: string): Alarm | undefined {
  return alarmOf(node, 'net-down-nowhere-to-go', name) ?? alarmOf(node, 'check-failed-nowhere-to-go', name);
}

/** The alarm that says that clients have nothing of the package, if there is one. */
export function downAlarm(node: Node, name: string): Alarm | undefined {
  return uselessness(node, name) ?? alarmOf(node, 'package-down', name);
}

export function serverOf(node: Node, name: string): Server | null {
  if (uselessness(node, name)) return null;
  const own = node.state.jobs[name];
  if (own?.state === 'running' && own.epoch !== null) return { node: node.options.node, epoch: own.epoch };
  const placement = placementOf(node, name);
  // In a prepared move the giver serves until it is told to let go.
  for (const place of [placement, placement?.giver]) {
    if (place?.node == null) continue;
    const job = jobOn(node, place.node, name);
    if (job?.state === 'running' && isSameEpoch(job.epoch, place.epoch))
      return { node: place.node, epoch: place.epoch };
  }
  return null;
}

/** Of a package that nobody serves. `former`: who served it last. */
export function unservedPhase(node: Node, { name, enabled }: Package, former: Server | null): Phase {
  const orders = node.state.membership.record.document?.orders;
  const order = orders?.packages[name];
  const placement = placementOf(node, name);
  // In a maintenance packages run on without their daemons.
  if (orders === undefined || orders.kept !== undefined) return 'unknown';
  if (orders.clusterHalted || order?.halted || (!placement && !(order?.enabled ?? enabled))) return 'halted';
  if (placement?.node == null || downAlarm(node, name)) return 'down';
  const isPlacedAnew = placement.state === 'run' && !isSameEpoch(placement.epoch, former?.epoch);
  const job = jobOn(node, placement.node, name);
  if (isPlacedAnew && job?.state === 'starting') return 'starting';
  if (former !== null && jobOn(node, former.node, name)?.state === 'halting') return 'halting';
  if (job === undefined || job.state === 'suspended') return 'down';
  return placement.state === 'run' ? 'starting' : 'halting';
}

/** What a frame announces; null if it is no announcement. */
export function announcementIn(frame: Uint8Array): { address: string; mac: string } | null {
  const payload = frame.subarray(ETHERNET_HEADER_LENGTH);
  if ((((frame[12] ?? 0) << 8) | (frame[13] ?? 0)) === ETHERTYPE_ARP) {
    const arp = decodeArp(payload);
    return typeof arp !== 'string' && isGratuitous(arp) ? { address: arp.spa, mac: arp.sha } : null;
  }
  const ndp = decodeNdp(payload);
  if (typeof ndp === 'string' || ndp.type !== 'neighbour-advertisement' || ndp.solicited) return null;
  return { address: ndp.target, mac: ndp.targetLinkLayer ?? '' };
}
