/** Finds the routes that can safely replace recorded ones while no other change of the interface is recorded. */

import type { Address, Route } from '../../input.js';
import { isLinkLocal, samePrefix } from '../../wire/ip.js';
import { isFromRouterAdvertisement } from './advertised-routes.js';
import { canonicalRouteText, routeKey } from './identity.js';
import type { NicConfig } from './nic-config.js';

/** Returns the observed routes that differ from the recorded route with the same key, if both are plain. */
export function findReplacements({ routes, addresses }: NicConfig, observed: readonly Route[]): Route[] {
  const recorded = plainRoutesByKey(routes, addresses);
  return [...plainRoutesByKey(observed, addresses).values()].filter((route) => {
    const former = recorded.get(routeKey(route));
    return former !== undefined && canonicalRouteText(former) !== canonicalRouteText(route);
  });
}

/** Routes that share a key come and go one by one, so an addition or a removal would look like a replacement. */
function plainRoutesByKey(routes: readonly Route[], addresses: readonly Address[]): Map<string, Route> {
  const plain = new Map<string, Route>();
  const seenKeys = new Set<string>();
  for (const route of routes) {
    const key = routeKey(route);
    if (seenKeys.has(key)) plain.delete(key);
    else if (isPlain(route, addresses)) plain.set(key, route);
    seenKeys.add(key);
  }
  return plain;
}

/**
 * A plain route has one gateway, is not advertised, and needs only the recorded addresses. The kernel could refuse any
 * other route on the next interface, which would then have neither the old route nor the new one.
 */
function isPlain(route: Route, addresses: readonly Address[]): boolean {
  const { gateway, preferredSource } = route;
  if (gateway === undefined || route.nextHops !== undefined || isFromRouterAdvertisement(route)) return false;
  if (preferredSource !== undefined && !addresses.some(({ local }) => local === preferredSource)) return false;
  return (
    isLinkLocal(gateway) ||
    addresses.some(({ local, peer = local, prefixLength }) => samePrefix(gateway, peer, prefixLength))
  );
}
