/**
 * Selects the ARP requests and neighbor solicitations that a driver delivers. Most of them are other hosts' questions, and
 * each delivered frame costs a step. Replies and advertisements always pass. These are all readers of a request:
 *
 * - `floating.ts` reads those from a virtual IP, for address conflicts and for the first claim.
 * - `own-addresses.ts` reads those from one of this node's addresses.
 * - `readTargetReply` learns a first MAC address from an ARP request of a ping target. Any reply of the target does too.
 * - `test-listener.ts` reads probes, but only if MAC addresses move.
 *
 * The search for other hosts samples frames through a socket of its own.
 */

import type { Cluster, ClusterNode } from '../../../base/cluster.js';
import { pingTargetsOf } from '../../../base/configured/routed.js';
import { ipFamily, UNSPECIFIED_V4 } from '../../../base/ip.js';
import { decodeArp } from '../../wire/arp.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_ARP, readEtherType } from '../../wire/ethernet.js';
import { decodeNdp } from '../../wire/ndp.js';
import { floatingAddresses, floatingMacs } from '../floating/floating-address.js';
import { netsByOwnAddress } from '../switch/own-addresses.js';

/** With too many addresses to list, only the ARP probes are discarded. Each standby node sends one for every virtual IP. */
export type RequestFilter = ListedAddresses | 'all-but-probes';

interface ListedAddresses {
  /** The virtual IPs and this node's addresses. All requests from them pass. */
  watched: string[];
  /** The IPv4 ping targets. Their requests pass if they ask for a watched address or a target, as an announcement does. */
  targets: string[];
}

/** The socket filter for more addresses would exceed the memory that older kernels allow a socket. */
export const FILTERED_ADDRESSES_MAX = 150;

/** Returns null if every request must pass. */
export function requestFilterOf(cluster: Cluster, self: ClusterNode): RequestFilter | null {
  if (floatingMacs(cluster).size > 0 || cluster.nets.some(({ mac }) => mac === 'follow')) return null;
  const virtualIps = floatingAddresses(cluster).map(({ prefix }) => prefix.address);
  const watched = [...virtualIps, ...netsByOwnAddress(self).keys()];
  const targets = self.nets
    .flatMap(({ net }) => pingTargetsOf(cluster, self.name, net))
    .map(({ address }) => address)
    .filter((address) => ipFamily(address) === 4);
  return watched.length + targets.length > FILTERED_ADDRESSES_MAX ? 'all-but-probes' : { watched, targets };
}

/** Returns whether an ARP or IPv6 frame passes. The socket filters of the Linux driver pass at least the same requests. */
export function passesRequestFilter(filter: RequestFilter | null, frame: Uint8Array): boolean {
  if (filter === null) return true;
  const payload = frame.subarray(ETHERNET_HEADER_LENGTH);
  if (readEtherType(frame) !== ETHERTYPE_ARP) {
    if (filter === 'all-but-probes') return true;
    const ndp = decodeNdp(payload);
    return typeof ndp === 'string' || ndp.type !== 'neighbour-solicitation' || filter.watched.includes(ndp.source);
  }
  const arp = decodeArp(payload);
  if (typeof arp === 'string' || arp.op === 'reply') return true;
  if (filter === 'all-but-probes') return arp.spa !== UNSPECIFIED_V4;
  const { watched, targets } = filter;
  if (watched.includes(arp.spa)) return true;
  return targets.includes(arp.spa) && (watched.includes(arp.tpa) || targets.includes(arp.tpa));
}
