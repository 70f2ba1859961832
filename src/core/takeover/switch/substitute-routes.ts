/**
 * Defines substitute routes. `ip route add` fails if any interface has an IPv4 route with the same destination and
 * metric, so `ifup` would fail on the default route that baton moved to a standby. After the primary was set down, the
 * standby therefore gets such routes with their metric raised by one and with a protocol number of their own. They
 * become the original routes again on the primary.
 */

import type { Route } from '../../input.js';

/**
 * The route protocol `RTPROT_BOOT`, which `ip route add` uses. Network daemons use other protocols, and tolerate a
 * route that already exists.
 */
const PROTOCOL_BOOT = 3;
export const PROTOCOL_SUBSTITUTE_ROUTE = 182;

export function isSubstituteRoute({ protocol }: Route): boolean {
  return protocol === PROTOCOL_SUBSTITUTE_ROUTE;
}

export function isRouteFromScript({ protocol }: Route): boolean {
  return protocol === PROTOCOL_BOOT;
}

/** Whether this route would make the `ip route add` of a network script fail. */
export function wouldBreakIfup({ family, protocol, nextHops }: Route): boolean {
  return family === 4 && protocol === PROTOCOL_BOOT && nextHops === undefined;
}

export function substituteRouteFor(route: Route): Route {
  return { ...route, protocol: PROTOCOL_SUBSTITUTE_ROUTE, metric: (route.metric ?? 0) + 1 };
}

/**
 * Returns the original of a substitute route, which is a copy with a higher metric that baton puts on a standby. Any
 * other route is returned unchanged.
 */
export function originalRoute(route: Route): Route {
  if (!isSubstituteRoute(route)) return route;
  const { metric = 1, ...rest } = route;
  return { ...rest, protocol: PROTOCOL_BOOT, ...(metric > 1 && { metric: metric - 1 }) };
}
