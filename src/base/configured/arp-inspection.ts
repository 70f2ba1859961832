/** Answers questions about the rate of ARP packets at which switches with ARP inspection disable a port. */

import type { Cluster, Package } from '../cluster.js';
import { memoizeByObject } from '../computed-once.js';
import type { Ms } from '../time.js';

/** The usual limit, in ARP packets per second. */
export const ARP_INSPECTION_RATE = 15;
/** A first start sends three probes and two announcements for each address, and answers the router's request for it. */
export const ARP_FRAMES_PER_START = 6;
const ADDRESSES_MAX = 2;

const countsByNet = memoizeByObject(({ packages }: Cluster): ReadonlyMap<string, number> => {
  const counts = new Map<string, number>();
  for (const it of packages.flatMap(({ resources }) => resources)) {
    if (it.kind === 'address' && it.address.family === 4) counts.set(it.net, (counts.get(it.net) ?? 0) + 1);
  }
  return counts;
});

export function countIpv4VirtualIps(cluster: Cluster, net: string): number {
  return countsByNet(cluster).get(net) ?? 0;
}

/** With more addresses, only `announceRate` can keep the limit, because baton otherwise delays no first announcement. */
export function fitsArpInspection(cluster: Cluster, net: string): boolean {
  return countIpv4VirtualIps(cluster, net) <= ADDRESSES_MAX;
}

/** The probes before a start take up to this many rounds, if a switch answers the first one. */
const PROBE_ROUNDS_MAX = 7;

/** Returns by how much `announceRate` can prolong the probes before the package starts. All packages share that limit. */
export function maxProbeDelayMs({ nets, packages }: Cluster, { resources }: Package): Ms {
  const addressesOn = (net: string, of: Package['resources']): number =>
    of.filter((it) => it.kind === 'address' && it.net === net).length;
  return nets.reduce((sum, { name, announceRate }) => {
    if (announceRate === undefined || addressesOn(name, resources) === 0) return sum;
    const count = packages.reduce((all, pkg) => all + addressesOn(name, pkg.resources), 0);
    return sum + (1000 * PROBE_ROUNDS_MAX * count) / announceRate;
  }, 0);
}
