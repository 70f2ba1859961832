/** Finds the routes that can safely replace recorded ones while no other change of the interface is recorded. */

import { isLinkLocal, samePrefix } from '../../../base/ip.js';
import type { Route } from '../../input.js';
import { isFromRouterAdvertisement } from './advertised-routes.js';
import { canonicalRouteText, IFA_F_NOPREFIXROUTE, routeKey } from './identity.js';
import type { NicConfig } from './nic-config.js';

/** Returns the observed routes that differ from the recorded route with the same key, if both are plain. */
export function findReplacements(record: NicConfig, observed: readonly Route[]): Route[] {
  const recorded = plainRoutesByKey(record.routes, record);
  return [...plainRoutesByKey(observed, record).values()].filter((route) => {
    const former = recorded.get(routeKey(route));
    return former !== undefined && canonicalRouteText(former) !== canonicalRouteText(route);
  });
}

/** Routes that share a key come and go one by one, so an addition or a removal would look like a replacement. */
function plainRoutesByKey(routes: readonly Route[], record: NicConfig): Map<string, Route> {
  const plain = new Map<string, Route>();
  const seenKeys = new Set<string>();
  for (const route of routes) {
    const key = routeKey(route);
    if (seenKeys.has(key)) plain.delete(key);
    else if (isPlain(route, record)) plain.set(key, route);
    seenKeys.add(key);
  }
  return plain;
}

/**
 * A plain route has one gateway, is not advertised, and needs nothing that the record lacks. The kernel could refuse any
 * other route on the next interface, which would then have neither the old route nor the new one.
 */
function isPlain(route: Route, record: NicConfig): boolean {
  const { gateway, preferredSource } = route;
  if (gateway === undefined || route.nextHops !== undefined || isFromRouterAdvertisement(route)) return false;
  if (preferredSource !== undefined && !record.addresses.some(({ local }) => local === preferredSource)) return false;
  return isLinkLocal(gateway) || isInRecordedSubnet(gateway, record);
}

/** The kernel adds no route to the subnet of an address with `noprefixroute`, so the record must have one. */
function isInRecordedSubnet(gateway: string, { addresses, routes }: NicConfig): boolean {
  const covering = addresses.filter(({ local, peer = local, prefixLength }) => samePrefix(gateway, peer, prefixLength));
  if (covering.length === 0) return false;
  if (covering.some(({ flags }) => (flags & IFA_F_NOPREFIXROUTE) === 0)) return true;
  return routes.some((route) => {
    const [prefix = '', length] = route.destination.split('/');
    const isOnLink = route.gateway === undefined && route.nextHops === undefined;
    return isOnLink && !isFromRouterAdvertisement(route) && samePrefix(gateway, prefix, Number(length));
  });
}
