/**
 * Finds the IPv6 routes that draw a network's traffic to an idle interface. A standby that was up before batond started
 * has an address and routes from router advertisements. The kernel uses the oldest of several equal routes, even if its
 * interface has no carrier. baton removes these routes and leaves the address. The standby loses nothing, because a
 * failover brings the network's own routes to the same destinations.
 */

import type { Address, NicObservation, Route } from '../../input.js';
import { isFromRouterAdvertisement } from '../nic-config/advertised-routes.js';
import { addressKey, metricOf, routeKey } from '../nic-config/identity.js';
import { routeHandlingOnFailover } from '../nic-config/nic-config.js';
import { isKernelPrefixRoute, isWithinRoute, prefixRouteMetric } from '../nic-config/prefix-routes.js';
import type { AddressMovePlanInput } from './plan-draft.js';

const TABLE_MAIN = 254;

/** Returns the routes of the network's other interfaces that the kernel may prefer to those of the target. */
export function competingRoutes(input: AddressMovePlanInput): Route[] {
  return input.others
    .filter(({ nic }) => !input.usedByOtherNets?.includes(nic))
    .flatMap((idle) =>
      idle.routes.filter((route) => isAutoconfigured(route, idle, input) && competesWithTarget(route, input)),
    )
    .filter((route) => !mayDeleteNextHopRoute(route, input));
}

/**
 * A route with a nexthop object is never deleted, because its network manager would put it back. The kernel matches such
 * a route regardless of the interface and gateway in the request, so deleting an otherwise equal route could remove it too.
 */
function mayDeleteNextHopRoute(route: Route, { target, others, beside }: AddressMovePlanInput): boolean {
  return [target, ...others, ...beside].some(({ routes }) =>
    routes.some(
      (it) => it.nextHopId !== undefined && it.protocol === route.protocol && routeKey(it) === routeKey(route),
    ),
  );
}

function isAutoconfigured(route: Route, idle: NicObservation, input: AddressMovePlanInput): boolean {
  if (route.family !== 6 || route.nextHops !== undefined) return false;
  // The primary maintains its advertised routes, and baton's copies take precedence over them.
  if (isFromRouterAdvertisement(route)) return idle.nic !== input.home;
  if (!isKernelPrefixRoute(route) || routeHandlingOnFailover(route, idle.addresses) !== 'follows') return false;
  const isMoving = ({ local }: Address): boolean =>
    input.nicConfig.addresses.some((own) => own.local === local) ||
    (input.virtualIps ?? []).some(({ address }) => address === local);
  const inside = idle.addresses.filter((address) => isWithinRoute(address, route));
  const staying = inside.filter((address) => !isMoving(address));
  const leavesWithItsAddresses = inside.length > 0 && staying.length === 0;
  // An address without a lifetime, and therefore its route, is the administrator's.
  return !leavesWithItsAddresses && staying.every(({ validS }) => validS !== undefined);
}

/** Returns whether the target has, or is about to get, a route to the same destination whose metric is no better. */
function competesWithTarget(route: Route, { nicConfig, home, target }: AddressMovePlanInput): boolean {
  const isAlike = ({ destination, table, source }: Route): boolean =>
    destination === route.destination && table === route.table && source === route.source;
  const isOnTarget = target.routes.some(isAlike);
  const isAdded = (address: Address): boolean => !target.addresses.some((it) => addressKey(it) === addressKey(address));
  const fromAddresses = nicConfig.addresses
    .filter((address) => isWithinRoute(address, route))
    .filter((address) => isOnTarget || (isAdded(address) && route.table === TABLE_MAIN))
    .flatMap((address) => prefixRouteMetric(address) ?? []);
  const fromRoutes = nicConfig.routes
    .filter(isAlike)
    .filter((own) => isOnTarget || target.nic !== home || !isFromRouterAdvertisement(own))
    .map(metricOf);
  const metrics = [...fromAddresses, ...fromRoutes];
  return metrics.length > 0 && metricOf(route) <= Math.min(...metrics);
}
