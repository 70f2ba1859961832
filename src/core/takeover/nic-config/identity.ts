/**
 * Defines when two addresses, routes or neighbor entries are the same. Equal objects have equal keys on any NIC of a
 * network, and `addressOnNic` and `routeOnNic` translate an object to another NIC.
 */

import type { Address, Neighbour, Route } from '../../input.js';

/** The IFA_F_* address flags from linux/if_addr.h. */
export const IFA_F_NODAD = 0x02;
export const IFA_F_DADFAILED = 0x08;
export const IFA_F_TENTATIVE = 0x40;
export const IFA_F_NOPREFIXROUTE = 0x200;
export const NUD_PERMANENT = 0x80;

/** Returns the key by which the kernel distinguishes a NIC's addresses. For IPv4 it includes the prefix length and peer. */
export function addressKey(address: Address): string {
  return address.family === 6 ? address.local : `${address.local}/${address.prefixLength}/${address.peer ?? ''}`;
}

export function relabelForNic(label: string, from: string, to: string): string {
  return label === from ? to : label.startsWith(`${from}:`) ? `${to}${label.slice(from.length)}` : label;
}

export function addressOnNic(address: Address, primaryNic: string, nic: string): Address {
  return address.label === undefined
    ? { ...address }
    : { ...address, label: relabelForNic(address.label, primaryNic, nic) };
}

/** Returns the route with the NIC `from` replaced by `to`, including in its next hops. */
export function routeOnNic(route: Route, from: string, to: string): Route {
  const moved: Route = { ...route, nic: route.nic === from ? to : route.nic };
  if (route.nextHops) moved.nextHops = route.nextHops.map((hop) => ({ ...hop, nic: hop.nic === from ? to : hop.nic }));
  return moved;
}

export function hasFailedDad(address: Address): boolean {
  return address.family === 6 && (address.flags & IFA_F_DADFAILED) !== 0;
}

export function metricOf(route: Route): number {
  return route.metric ?? (route.family === 4 ? 0 : 1024);
}

/** Returns the key that distinguishes a route from the others that the kernel allows alongside it. */
export function routeKey(route: Route): string {
  return [route.family, route.table, route.destination, route.tos, metricOf(route), route.source ?? ''].join(' ');
}

/** Serializes a value as JSON with sorted keys and without undefined properties. */
export function sortedJson(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) =>
    typeof inner === 'object' && inner !== null && !Array.isArray(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  );
}

/**
 * Returns a canonical string for everything about a route except its remaining lifetime, so that equal routes give
 * equal strings. A multipath route gives the same string on each of its NICs.
 */
export function canonicalRouteText(route: Route): string {
  const text = { ...route, metric: metricOf(route), nic: route.nextHops ? '' : route.nic };
  delete text.expiresS;
  return sortedJson(text);
}

/** Returns whether `by` lacks the route but contains a different one with the same key. */
export function isRouteSuperseded(route: Route, by: readonly Route[]): boolean {
  const text = canonicalRouteText(route);
  const inPlace = by.filter((other) => routeKey(other) === routeKey(route));
  return inPlace.length > 0 && inPlace.every((other) => canonicalRouteText(other) !== text);
}

export function neighborKey(neighbour: Neighbour): string {
  return `${neighbour.address} ${neighbour.flags & 0x08}`;
}

/**
 * The protocol tag (IFA_PROTO) of the addresses that baton adds to a standby. Moved routes keep their own protocol,
 * because a route must be the same after a failover except for its device (S7), and they are tracked as owned resources
 * instead.
 */
export const BATON_ADDRESS_PROTOCOL = 0xb7;
