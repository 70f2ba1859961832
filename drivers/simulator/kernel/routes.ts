/**
 * Simulates the kernel's routing tables: the order of routes with the same key, the effects of REPLACE and APPEND, and
 * which routes are removed with a NIC or an address.
 */

import { isLinkLocal } from '../../../src/base/ip.js';
import type { NextHop, Route } from '../../../src/core/input.js';
import type { Nic } from './nic.js';
import { prefixContains, networkPrefix, parseNetwork } from './prefix.js';

export type Errno =
  | 'EEXIST'
  | 'ENOENT'
  | 'ESRCH'
  | 'ENODEV'
  | 'ENETDOWN'
  | 'ENETUNREACH'
  | 'EHOSTUNREACH'
  | 'EINVAL'
  | 'EACCES'
  | 'EPERM'
  | 'EADDRNOTAVAIL';

const MAIN = 254;
const PROTOCOL_KERNEL = 2;
const SCOPE_LINK = 253;
const UNICAST = 1;
const ONLINK = 4;
const METRIC_PREFIX_V6 = 256;

/** How a route is inserted. `add` corresponds to `ip route add`, which sets the CREATE and EXCL flags. */
export type RouteInsertMode = 'add' | 'replace' | 'append';

/** The part of a host that its route tables use. */
interface RoutesHost {
  readonly nics: ReadonlyMap<string, Nic>;
  sysctl(group: string, nic: string, key: string): string | undefined;
  owns(address: string): boolean;
  notifyChanged(nic: string): void;
}

export class Routes {
  readonly list: Route[] = [];
  readonly #host: RoutesHost;

  constructor(host: RoutesHost) {
    this.#host = host;
  }

  put(route: Route, mode: RouteInsertMode): Errno | null {
    const refusal = route.family === 4 ? this.#refusalV4(route) : this.#refusalV6(route);
    if (refusal) return refusal;
    const complete = route.family === 6 && route.metric === undefined ? { ...route, metric: 1024 } : { ...route };
    return route.family === 4 ? this.#putV4(complete, mode) : this.#putV6(complete, mode);
  }

  delete(route: Route): Errno | null {
    const at = this.list.findIndex((held) => sameKey(held, route, route.metric !== undefined) && matches(held, route));
    if (at >= 0) {
      this.#touch(this.list.splice(at, 1)[0]!);
      return null;
    }
    return this.#deleteLeg(route) ? null : 'ESRCH';
  }

  /** Builds the route that the kernel creates for the prefix of an address. */
  prefixRoute(nic: Nic, family: 4 | 6, address: string, length: number, metric?: number): Route {
    const base = { family, table: MAIN, protocol: PROTOCOL_KERNEL, type: UNICAST, tos: 0, nic: nic.name, flags: 0 };
    const destination = networkPrefix(address, length);
    if (family === 6) return { ...base, destination, scope: 0, metric: metric ?? METRIC_PREFIX_V6 };
    const routed: Route = { ...base, destination, scope: SCOPE_LINK, preferredSource: address };
    return metric === undefined ? routed : { ...routed, metric };
  }

  /** Appends a prefix route, as the kernel does, even if other routes lead to the same prefix. */
  addPrefixRoute(route: Route): void {
    if (this.list.some((held) => sameKey(held, route, true) && matches(held, route))) return;
    this.list.push(route);
    this.#touch(route);
  }

  removeWhere(goes: (route: Route) => boolean): void {
    for (let at = this.list.length - 1; at >= 0; at--) {
      const route = this.list[at]!;
      if (goes(route)) this.#touch(this.list.splice(at, 1)[0]!);
    }
  }

  rename(from: string, to: string): void {
    const renamed = <T extends { nic: string }>(item: T): T => (item.nic === from ? { ...item, nic: to } : item);
    for (const [at, route] of this.list.entries()) {
      const { nextHops } = route;
      this.list[at] = renamed(nextHops === undefined ? route : { ...route, nextHops: nextHops.map(renamed) });
    }
  }

  /** Removes all routes through the NIC. A multipath route loses only the next hops on that NIC. */
  flush(nic: string, family: 4 | 6): void {
    this.removeWhere((route) => route.family === family && !route.nextHops && route.nic === nic);
    for (const route of this.list.filter((held) => held.family === family && held.nextHops)) {
      this.#dropLegs(route, (leg) => leg.nic === nic);
    }
  }

  /** Clears the preferred source of the IPv6 routes that use a removed address. The routes themselves stay. */
  forgetSource(nic: string, address: string): void {
    for (const [at, route] of this.list.entries()) {
      if (route.family !== 6 || route.nic !== nic || route.preferredSource !== address) continue;
      const left = { ...route };
      delete left.preferredSource;
      this.list[at] = left;
      this.#touch(left);
    }
  }

  /**
   * Returns the NIC and gateway for a destination. Among equal routes the first wins, except that IPv6 favors a route
   * through `preferred`.
   */
  lookup(destination: string, preferred?: Nic): { nic: Nic; gateway: string } | null {
    let best: Route | undefined;
    for (const route of this.list) {
      if (
        route.table !== MAIN ||
        route.type !== UNICAST ||
        !this.#usable(route) ||
        !prefixContains(route.destination, destination)
      ) {
        continue;
      }
      const order = best === undefined ? 1 : comparePriority(route, best);
      if (
        order > 0 ||
        (order === 0 && route.family === 6 && route.nic === preferred?.name && best?.nic !== preferred.name)
      ) {
        best = route;
      }
    }
    if (!best) return null;
    const leg = best.nextHops?.find((hop) => this.#host.nics.get(hop.nic)?.admin === true) ?? best;
    const nic = this.#host.nics.get(leg.nic);
    return nic ? { nic, gateway: leg.gateway ?? destination } : null;
  }

  /** Returns the next hop for a socket that is bound to the NIC. Without a route, the destination counts as on-link. */
  nextHopOn(nic: Nic, destination: string): string {
    if (!this.list.some((route) => route.gateway !== undefined && route.nic === nic.name)) return destination;
    let best: Route | undefined;
    for (const route of this.list) {
      if (route.nic !== nic.name || route.table !== MAIN || !prefixContains(route.destination, destination)) continue;
      if (best === undefined || comparePriority(route, best) > 0) best = route;
    }
    return best?.gateway ?? destination;
  }

  #usable(route: Route): boolean {
    const legs: { nic: string }[] = route.nextHops ?? [route];
    return legs.some((leg) => {
      const nic = this.#host.nics.get(leg.nic);
      if (!nic?.admin) return false;
      return (
        nic.running || this.#host.sysctl(`ipv${route.family}/conf`, nic.name, 'ignore_routes_with_linkdown') !== '1'
      );
    });
  }

  #refusalV4(route: Route): Errno | null {
    for (const leg of route.nextHops ?? [route]) {
      const nic = this.#host.nics.get(leg.nic);
      if (!nic) return 'ENODEV';
      if (!nic.admin) return 'ENETDOWN';
      if (leg.gateway !== undefined && (leg.flags & ONLINK) === 0 && !this.#onLink(nic, leg.gateway)) {
        return 'ENETUNREACH';
      }
    }
    if (route.preferredSource !== undefined && !this.#host.owns(route.preferredSource)) return 'EINVAL';
    return null;
  }

  #refusalV6(route: Route): Errno | null {
    for (const leg of route.nextHops ?? [route]) {
      const nic = this.#host.nics.get(leg.nic);
      if (!nic) return 'ENODEV';
      if (this.#host.sysctl('ipv6/conf', nic.name, 'disable_ipv6') === '1') return 'EACCES';
      if (!nic.admin) return 'ENETDOWN';
      const near = leg.gateway === undefined || isLinkLocal(leg.gateway) || (leg.flags & ONLINK) !== 0;
      if (!near && !this.#onLink(nic, leg.gateway!)) return 'EHOSTUNREACH';
    }
    if (route.preferredSource !== undefined && !this.#host.owns(route.preferredSource)) return 'EINVAL';
    return null;
  }

  #onLink(nic: Nic, gateway: string): boolean {
    return this.list.some(
      (route) => route.nic === nic.name && route.gateway === undefined && prefixContains(route.destination, gateway),
    );
  }

  /** Inserts an IPv4 route like fib_table_insert in net/ipv4/fib_trie.c. */
  #putV4(route: Route, mode: RouteInsertMode): Errno | null {
    const first = this.list.findIndex((held) => sameKey(held, route, true));
    const twin = this.list.findIndex((held) => sameKey(held, route, true) && identical(held, route));
    if (first < 0) {
      this.list.push(route);
    } else if (mode === 'add') {
      return 'EEXIST';
    } else if (mode === 'replace') {
      if (twin >= 0) return twin === first ? null : 'EEXIST';
      this.#touch(this.list[first]!);
      this.list[first] = route;
    } else {
      if (twin >= 0) return 'EEXIST';
      this.list.splice(this.list.findLastIndex((held) => sameKey(held, route, true)) + 1, 0, route);
    }
    this.#touch(route);
    return null;
  }

  /** Inserts an IPv6 route like fib6_add_rt2node in net/ipv6/ip6_fib.c. */
  #putV6(route: Route, mode: RouteInsertMode): Errno | null {
    const same = this.list.filter((held) => sameKey(held, route, true));
    if (mode === 'add' && same.length > 0) return 'EEXIST';
    const alike = same.find((held) => qualifiesForEcmp(held) === qualifiesForEcmp(route));
    if (mode === 'replace' && alike) {
      this.#touch(alike);
      this.list[this.list.indexOf(alike)] = route;
    } else if (mode === 'append' && same.some((held) => sameLeg(held, route))) {
      return 'EEXIST';
    } else if (mode === 'append' && qualifiesForEcmp(route) && alike) {
      const legs = alike.nextHops ?? [legOf(alike)];
      this.list[this.list.indexOf(alike)] = { ...alike, nextHops: [...legs, legOf(route)] };
    } else {
      const last = this.list.findLastIndex((held) => sameKey(held, route, true));
      this.list.splice(last < 0 ? this.list.length : last + 1, 0, route);
    }
    this.#touch(route);
    return null;
  }

  #deleteLeg(route: Route): boolean {
    if (route.family !== 6) return false;
    const held = this.list.find((one) => one.nextHops && sameKey(one, route, route.metric !== undefined));
    const leg = held?.nextHops?.find(
      (one) => one.nic === route.nic && (route.gateway === undefined || one.gateway === route.gateway),
    );
    if (!held || !leg) return false;
    this.#dropLegs(held, (one) => one === leg);
    return true;
  }

  #dropLegs(route: Route, goes: (leg: NextHop) => boolean): void {
    const left = (route.nextHops ?? []).filter((leg) => !goes(leg));
    if (left.length === route.nextHops?.length) return;
    this.#touch(route);
    const at = this.list.indexOf(route);
    const [only] = left;
    if (only === undefined) this.list.splice(at, 1);
    else if (left.length > 1) this.list[at] = { ...route, nextHops: left };
    else this.list[at] = toSinglePathRoute(route, only);
  }

  #touch(route: Route): void {
    for (const leg of route.nextHops ?? [route]) this.#host.notifyChanged(leg.nic);
  }
}

function metricOf(route: Route): number {
  return route.metric ?? (route.family === 4 ? 0 : 1024);
}

/** Compares two routes by longer prefix, then by lower metric. Returns 1 if `a` wins, -1 if `b` wins, and 0 for a tie. */
function comparePriority(a: Route, b: Route): number {
  const longer = parseNetwork(a.destination).length - parseNetwork(b.destination).length;
  return Math.sign(longer !== 0 ? longer : metricOf(b) - metricOf(a));
}

function sameKey(held: Route, route: Route, metricToo: boolean): boolean {
  return (
    held.family === route.family &&
    held.table === route.table &&
    held.destination === route.destination &&
    held.tos === route.tos &&
    (!metricToo || metricOf(held) === metricOf(route))
  );
}

function sameLeg(held: Route, route: Route): boolean {
  const wanted = legOf(route);
  return (held.nextHops ?? [legOf(held)]).some((leg) => leg.nic === wanted.nic && leg.gateway === wanted.gateway);
}

/** Returns whether a route matches a delete request. Fields that the request omits match any value. */
function matches(held: Route, route: Route): boolean {
  return (
    !held.nextHops === !route.nextHops &&
    held.nic === route.nic &&
    (route.gateway === undefined || held.gateway === route.gateway) &&
    (route.protocol === 0 || held.protocol === route.protocol) &&
    held.type === route.type &&
    (route.preferredSource === undefined || held.preferredSource === route.preferredSource)
  );
}

function identical(held: Route, route: Route): boolean {
  return (
    sameLeg(held, route) &&
    !held.nextHops === !route.nextHops &&
    held.protocol === route.protocol &&
    held.scope === route.scope &&
    held.type === route.type &&
    held.flags === route.flags &&
    held.preferredSource === route.preferredSource &&
    JSON.stringify(held.metrics ?? {}) === JSON.stringify(route.metrics ?? {})
  );
}

/** Only routes with a gateway join a multipath route (rt6_qualify_for_ecmp). */
function qualifiesForEcmp(route: Route): boolean {
  return route.nextHops !== undefined || route.gateway !== undefined;
}

/** Converts a multipath route to an ordinary route through its only remaining next hop. */
function toSinglePathRoute(route: Route, leg: NextHop): Route {
  const plain = { ...route, nic: leg.nic, flags: leg.flags };
  delete plain.nextHops;
  delete plain.gateway;
  return leg.gateway === undefined ? plain : { ...plain, gateway: leg.gateway };
}

function legOf(route: Route): NextHop {
  const leg = { nic: route.nic, flags: route.flags, hops: 0 };
  return route.gateway === undefined ? leg : { ...leg, gateway: route.gateway };
}
