/**
 * When are two addresses, routes or neighbour entries the same thing? Equal things have equal keys, whichever NIC of a net they
 * lie on, and `addressOnNic` and `routeOnNic` say what one looks like on another NIC.
 */
import type { Address, Neighbour, Route } from '../input.js';

/** IFA_F_* (linux/if_addr.h). */
export const NODAD = 0x02;
export const DAD_FAILED = 0x08;
export const TENTATIVE = 0x40;
export const NO_PREFIX_ROUTE = 0x200;
export const NUD_PERMANENT = 0x80;

/** The kernel tells addresses of a NIC apart by this: IPv4 by prefix length too. */
export function addressKey(address: Address): string {
  return address.family === 6 ? address.local : `${address.local}/${address.prefixLength}/${address.peer ?? ''}`;
}

export function relabel(label: string, from: string, to: string): string {
  return label === from ? to : label.startsWith(`${from}:`) ? `${to}${label.slice(from.length)}` : label;
}

export function addressOnNic(address: Address, home: string, nic: string): Address {
  return address.label === undefined ? { ...address } : { ...address, label: relabel(address.label, home, nic) };
}

/** The same route over `to` wherever it went over `from`. */
export function routeOnNic(route: Route, from: string, to: string): Route {
  const moved: Route = { ...route, nic: route.nic === from ? to : route.nic };
  if (route.nextHops) moved.nextHops = route.nextHops.map((hop) => ({ ...hop, nic: hop.nic === from ? to : hop.nic }));
  return moved;
}

export function isDead(address: Address): boolean {
  return address.family === 6 && (address.flags & DAD_FAILED) !== 0;
}

function metricOf(route: Route): number {
  return route.metric ?? (route.family === 4 ? 0 : 1024);
}

/** What tells a route from another one that the kernel lets stand beside it. */
export function routeKey(route: Route): string {
  return [route.family, route.table, route.destination, route.tos, metricOf(route), route.source ?? ''].join(' ');
}

/** JSON with keys in order and without what is undefined. */
export function sortedJson(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) =>
    typeof inner === 'object' && inner !== null && !Array.isArray(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  );
}

/** Everything about a route but the time it has left: equal routes are equal texts. A multipath is the same whichever of its NICs shows it. */
export function routeText(route: Route): string {
  const text = { ...route, metric: metricOf(route), nic: route.nextHops ? '' : route.nic };
  delete text.expiresS;
  return sortedJson(text);
}

/** Is it not among these, but another one in its place? */
export function isSuperseded(route: Route, by: readonly Route[]): boolean {
  const text = routeText(route);
  const inPlace = by.filter((other) => routeKey(other) === routeKey(route));
  return inPlace.length > 0 && inPlace.every((other) => routeText(other) !== text);
}

export function neighbourKey(neighbour: Neighbour): string {
  return `${neighbour.address} ${neighbour.flags & 0x08}`;
}

/**
 * The tag of addresses that baton adds to a standby (IFA_PROTO). Moved routes keep the protocol that they have: a route
 * after a switch equals the one before, device aside (S7), and the ledger knows them.
 */
export const ADDRESS_PROTOCOL = 0xb7;
