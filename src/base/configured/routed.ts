/** Answers questions about routed networks, whose nodes share no layer 2 segment. */

import type { Cluster, Package, PingTarget } from '../cluster.js';
import { TERMS_PER_SECOND } from './term-ranges.js';

export function isRoutedNet({ nets }: Pick<Cluster, 'nets'>, name: string): boolean {
  return nets.some((net) => net.routed === true && net.name === name);
}

/** Returns the first routed network on which the package has a virtual IP. */
export function routedNetOf(cluster: Pick<Cluster, 'nets'>, { resources }: Package): string | undefined {
  return cluster.nets.find(
    ({ name, routed }) => routed && resources.some((it) => it.kind === 'address' && it.net === name),
  )?.name;
}

/** Returns whether a route or a provider leads clients to the package. */
export function isRoutedPackage(cluster: Pick<Cluster, 'nets'>, candidate: Package): boolean {
  return candidate.providerAddresses !== undefined || routedNetOf(cluster, candidate) !== undefined;
}

/** Returns all ping targets of a node on a configured network: its own first, and then those of the network. */
export function pingTargetsOf(cluster: Pick<Cluster, 'nets' | 'nodes'>, node: string, net: string): PingTarget[] {
  const shared = cluster.nets.find(({ name }) => name === net)?.targets ?? [];
  const own = cluster.nodes.find(({ name }) => name === node)?.nets.find((it) => it.net === net)?.targets;
  if (own === undefined) return shared;
  return [...own, ...shared.filter((target) => !own.some(({ address }) => address === target.address))];
}

/** The metric of the first epoch. It is below 2^31, which every router accepts as a BGP multi-exit discriminator (MED). */
const FIRST_METRIC = 2_000_000_000;
/** The weight of an election term, up to `LAST_WEIGHTED_TERM`. */
const REVISIONS_PER_TERM = 4096;
/**
 * Above this term, only its second counts (rule P5). That is enough, because revisions keep counting across terms, and
 * a forced start adds a second for each revision that it resets.
 */
const LAST_WEIGHTED_TERM = 4 * TERMS_PER_SECOND;

/**
 * Returns the metric of a virtual IP that is held under this epoch. A later epoch has a lower metric, so that routers
 * prefer the most recent holder. After reaching 1, the metric starts again at the top.
 */
export function metricOfEpoch({ term, revision }: { term: number; revision: number }): number {
  const weighted = Math.min(term, LAST_WEIGHTED_TERM);
  const seconds = Math.floor((term - weighted) / TERMS_PER_SECOND);
  return FIRST_METRIC - ((weighted * REVISIONS_PER_TERM + seconds + revision) % FIRST_METRIC);
}

/** The protocol number (rtm_protocol) of the host routes that baton adds for the virtual IPs of routed networks. */
export const HOST_ROUTE_PROTOCOL = 185;

export function isHostRouteOfVirtualIp(route: { family: 4 | 6; destination: string; protocol: number }): boolean {
  return route.protocol === HOST_ROUTE_PROTOCOL && route.destination.endsWith(route.family === 4 ? '/32' : '/128');
}

/** The routing protocol number that marks the routes that are resources of packages. */
export const PACKAGE_ROUTE_PROTOCOL = 184;
