/** Dumps addresses, routes and neighbor entries from the kernel, grouped by NIC. */

import type { Address, Neighbour, Route } from '../../../src/core/input.js';
import { hidesAdvertisedGateway } from '../../../src/core/io/advertised-gateway.js';
import { decodeAddress, encodeAddressDump, RTM_GETADDR } from '../netlink/address.js';
import { sampleBulkRoutes } from '../netlink/bulk-routes.js';
import { NetlinkError } from '../netlink/message.js';
import { decodeNeighbour, encodeNeighbourDump, NUD_LEARNT, NUD_PERMANENT, RTM_GETNEIGH } from '../netlink/neighbour.js';
import { decodeRoute, encodeRouteDump, RTM_GETROUTE, type InterfaceNameLookup } from '../netlink/route.js';
import type { RtnetlinkSession } from '../netlink/session.js';

/**
 * The route types that the kernel creates and removes along with addresses: RTN_LOCAL, RTN_BROADCAST, RTN_ANYCAST and
 * RTN_MULTICAST.
 */
const UNREPORTED_ROUTE_TYPES = [2, 3, 4, 5];

/** Returns whether the route is included in the NIC observations that the state machine receives. */
export function isRouteInNicObservations(route: Route): boolean {
  return route.nic !== '' && !UNREPORTED_ROUTE_TYPES.includes(route.type);
}

/** Returns the entries of the NIC with that ifindex. */
export type EntriesByIfindex<T> = (ifindex: number) => T[];

/** Dumps the addresses of one NIC, or of all NICs if `ifindex` is 0. A NIC that has disappeared has no addresses. */
export function dumpAddresses(session: RtnetlinkSession, family: 4 | 6, ifindex: number): EntriesByIfindex<Address> {
  const filter = session.filters ? ifindex : 0;
  const found = emptyIfNicGone(() => session.dump(RTM_GETADDR, encodeAddressDump(family, filter), decodeAddress));
  // A kernel without IPv6 answers an IPv6 dump with all the families that it supports, so the result is filtered.
  return groupByIfindex(
    found.flatMap(({ ifindex: at, address }) => (address.family === family ? [[at, address]] : [])),
  );
}

/** Dumps routes, but only a sample of the bulk routes. A multipath route is listed under the NIC of each of its next hops. */
export function dumpRoutes(
  session: RtnetlinkSession,
  family: 4 | 6,
  ifindex: number,
  names: InterfaceNameLookup,
): EntriesByIfindex<Route> {
  const filter = session.filters ? ifindex : 0;
  const isWanted = sampleBulkRoutes(filter);
  let lacksNics = false;
  const decodeReported = (payload: Buffer): Route | null => {
    const route = isWanted(payload) ? decodeRoute(payload, names) : null;
    if (route?.nic === '' && hidesAdvertisedGateway(route)) {
      // Only a dump that the kernel has filtered by interface reveals where such a route leads.
      if (filter === 0) lacksNics = true;
      else route.nic = names.nameOf(filter) ?? '';
    }
    return route?.family === family && isRouteInNicObservations(route) ? route : null;
  };
  const found = emptyIfNicGone(() => session.dump(RTM_GETROUTE, encodeRouteDump(family, filter), decodeReported));
  if (lacksNics && session.filters) return (one) => dumpRoutes(session, family, one, names)(one);
  const placed: [number, Route][] = [];
  for (const route of found) {
    for (const nic of new Set(route.nextHops?.map((leg) => leg.nic) ?? [route.nic])) {
      const index = names.indexOf(nic);
      if (index !== undefined) placed.push([index, route.nextHops ? { ...route, nic } : route]);
    }
  }
  return groupByIfindex(placed);
}

/** Dumps the IPv4 and IPv6 neighbor entries, including proxy entries. */
export function dumpNeighbours(
  session: Pick<RtnetlinkSession, 'dump' | 'filters'>,
  ifindex: number,
  isWanted: (payload: Buffer) => boolean = () => true,
): EntriesByIfindex<Neighbour> {
  const decode = (payload: Buffer): ReturnType<typeof decodeNeighbour> =>
    isWanted(payload) ? decodeNeighbour(payload) : null;
  const filter = session.filters ? ifindex : 0;
  const found = ([4, 6] as const).flatMap((family) =>
    [false, true].flatMap((proxy) =>
      emptyIfNicGone(() => session.dump(RTM_GETNEIGH, encodeNeighbourDump(family, filter, proxy), decode)).filter(
        ({ neighbour }) => neighbour.family === family,
      ),
    ),
  );
  return groupByIfindex(found.map(({ ifindex: at, neighbour }) => [at, neighbour]));
}

/** Returns the hosts whose MAC address the NIC has learned or was given. */
export function dumpResolvedNeighbors(
  session: Pick<RtnetlinkSession, 'dump' | 'filters'>,
  ifindex: number,
): Pick<Neighbour, 'address' | 'mac'>[] {
  return dumpNeighbours(
    session,
    ifindex,
  )(ifindex).flatMap(({ address, mac, state }) =>
    mac !== '' && state & (NUD_LEARNT | NUD_PERMANENT) ? { address, mac } : [],
  );
}

function emptyIfNicGone<T>(dump: () => T[]): T[] {
  try {
    return dump();
  } catch (error) {
    if (error instanceof NetlinkError && error.code === 'ENODEV') return [];
    throw error;
  }
}

function groupByIfindex<T>(items: readonly (readonly [number, T])[]): EntriesByIfindex<T> {
  const groups = new Map<number, T[]>();
  for (const [ifindex, item] of items) groups.getOrInsert(ifindex, []).push(item);
  return (ifindex) => groups.get(ifindex) ?? [];
}
