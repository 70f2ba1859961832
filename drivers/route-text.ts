/**
 * Formats each route as one canonical line that is the same in both labs, so that a scenario run can compare routes:
 *
 *     default via 10.77.0.254 dev eth0 metric 100
 *     10.9.0.0/16 via 10.77.0.9 dev eth0 src 10.77.0.1 mtu 1400 table 77 onlink
 *
 * The fields appear in this order, and only if they are set: `[type] destination [via gateway] dev NIC [metric n] [src
 * address] [mtu n] [advmss n] [tos n] [table n] [onlink] [proto n] {[nexthop via gateway dev NIC weight n]}`. The
 * kernel's defaults (metric 0 or 1024, main table, unicast) and the protocols of manually added routes are omitted.
 */

import type { NextHop, Route } from '../src/core/input.js';
import { originalRoute, PROTOCOL_SUBSTITUTE_ROUTE } from '../src/core/takeover/switch/substitute-routes.js';

/** The route protocols that are not printed: boot and static (rtnetlink(7), `rtm_protocol`). */
const OMITTED_PROTOCOLS = new Set([3, 4]);
const MAIN_TABLE = 254;
const ONLINK = 4;
/** RTAX_* numbers (linux/rtnetlink.h). */
const RTAX_MTU = 2;
const RTAX_ADVMSS = 8;

const TYPES: Record<number, string> = { 6: 'blackhole', 7: 'unreachable', 8: 'prohibit', 9: 'throw' };

function defaultMetric(family: 4 | 6): number {
  return family === 4 ? 0 : 1024;
}

function nextHopText(hop: NextHop): string {
  const tokens = [
    'nexthop',
    ...(hop.gateway ? ['via', hop.gateway] : []),
    'dev',
    hop.nic,
    'weight',
    String(hop.hops + 1),
  ];
  if (hop.flags & ONLINK) tokens.push('onlink');
  return tokens.join(' ');
}

/** Formats one route as a canonical line. */
export function formatRoute(route: Route): string {
  const tokens: string[] = [];
  const append = (keyword: string, value: string | number | undefined): void => {
    if (value !== undefined) tokens.push(keyword, String(value));
  };
  const type = TYPES[route.type];
  if (type) tokens.push(type);
  tokens.push(route.destination === '0.0.0.0/0' || route.destination === '::/0' ? 'default' : route.destination);
  if (!route.nextHops) {
    append('via', route.gateway);
    append('dev', route.nic);
  }
  const metric = route.metric ?? defaultMetric(route.family);
  if (metric !== defaultMetric(route.family)) append('metric', metric);
  append('src', route.preferredSource);
  append('mtu', route.metrics?.[RTAX_MTU]);
  append('advmss', route.metrics?.[RTAX_ADVMSS]);
  if (route.tos !== 0) append('tos', route.tos);
  if (route.table !== MAIN_TABLE) append('table', route.table);
  if (route.flags & ONLINK) tokens.push('onlink');
  if (!OMITTED_PROTOCOLS.has(route.protocol)) append('proto', route.protocol);
  for (const hop of route.nextHops ?? []) tokens.push(nextHopText(hop));
  return tokens.join(' ');
}

/**
 * For a temporary substitute route that baton added, returns the line of the original route. Any other line is returned
 * unchanged.
 */
export function originalRouteText(line: string): string {
  return line.endsWith(` proto ${PROTOCOL_SUBSTITUTE_ROUTE}`) ? formatRoute(originalRoute(parseRoute(line))) : line;
}

/**
 * Returns whether a user or program added the route, as opposed to the kernel creating it with an address or NIC. Only
 * such routes appear in `NodeKernelState`.
 */
export function isConfiguredRoute(route: Pick<Route, 'type' | 'table' | 'protocol'>): boolean {
  const madeByKernel = route.protocol === 2;
  const local = route.table === 255 || [2, 3, 4, 5].includes(route.type);
  return !madeByKernel && !local;
}

/** Converts a destination such as `default`, `10.1.2.3` or `10.0.0.0/8` to CIDR notation for `family`. */
function parseDestination(text: string, family: 4 | 6): string {
  if (text === 'default') return family === 4 ? '0.0.0.0/0' : '::/0';
  return text.includes('/') ? text : `${text}/${family === 4 ? 32 : 128}`;
}

/**
 * Returns whether the route is a configured route to `destination` in the main table. `default` means the IPv4 default
 * route.
 */
export function isRouteTo(route: Route, destination: string): boolean {
  const wanted = parseDestination(destination, destination.includes(':') ? 6 : 4);
  return isConfiguredRoute(route) && route.table === MAIN_TABLE && route.destination === wanted;
}

function numberAfter(keyword: string, value: string): number {
  if (!/^\d+$/.test(value)) throw new Error(`route: ${keyword} needs a number, not "${value}"`);
  return Number(value);
}

/**
 * Parses a line in the syntax of `ip route add`. It supports the keywords of the canonical format except `nexthop`, and
 * throws an Error that names any unsupported keyword.
 */
export function parseRoute(line: string): Route {
  const tokens = line.trim().split(/\s+/);
  const family = line.includes(':') ? 6 : 4;
  const route: Route = {
    family,
    destination: parseDestination(tokens.shift() ?? '', family),
    table: MAIN_TABLE,
    protocol: 3,
    scope: 0,
    type: 1,
    tos: 0,
    nic: '',
    flags: 0,
  };
  while (tokens.length > 0) {
    const keyword = tokens.shift()!;
    if (keyword === 'onlink') {
      route.flags |= ONLINK;
      continue;
    }
    const value = tokens.shift();
    if (value === undefined) throw new Error(`route: "${keyword}" needs a value`);
    if (keyword === 'via') {
      route.gateway = value;
    } else if (keyword === 'dev') {
      route.nic = value;
    } else if (keyword === 'src') {
      route.preferredSource = value;
    } else if (keyword === 'metric') {
      route.metric = numberAfter(keyword, value);
    } else if (keyword === 'tos') {
      route.tos = numberAfter(keyword, value);
    } else if (keyword === 'table') {
      route.table = numberAfter(keyword, value);
    } else if (keyword === 'mtu') {
      route.metrics = { ...route.metrics, [RTAX_MTU]: numberAfter(keyword, value) };
    } else if (keyword === 'advmss') {
      route.metrics = { ...route.metrics, [RTAX_ADVMSS]: numberAfter(keyword, value) };
    } else if (keyword === 'proto') {
      route.protocol = value === 'static' ? 4 : value === 'boot' ? 3 : numberAfter(keyword, value);
    } else {
      throw new Error(`route: "${keyword}" is not supported in scenarios`);
    }
  }
  if (route.nic === '') throw new Error(`route: "${line}" must name an interface with "dev"`);
  if (family === 4 && route.gateway === undefined) route.scope = 253;
  return route;
}
