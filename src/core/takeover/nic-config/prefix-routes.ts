/**
 * Finds the IPv6 prefix routes that outlive their address. The kernel keeps the route if the address had a lifetime, or
 * if another address in the prefix remains, even one with `noprefixroute` that is removed a moment later. Such a route
 * precedes the one on the new interface, so replies would still leave through the failed one.
 */

import { samePrefix } from '../../../base/ip.js';
import type { Address, NicObservation, Route } from '../../input.js';
import { IFA_F_NOPREFIXROUTE } from './identity.js';

const PROTOCOL_KERNEL = 2;
const DEFAULT_METRIC = 256;

type PrefixedAddress = Pick<Address, 'local' | 'prefixLength'>;

export function isInSamePrefix(first: PrefixedAddress, second: PrefixedAddress): boolean {
  return first.prefixLength === second.prefixLength && samePrefix(first.local, second.local, first.prefixLength);
}

export function isKernelPrefixRoute({ family, protocol, gateway, destination }: Route): boolean {
  return family === 6 && protocol === PROTOCOL_KERNEL && gateway === undefined && !destination.endsWith('/128');
}

/** Returns whether the destination of the IPv6 route is the address's prefix. */
export function isWithinRoute(address: Address, { destination }: Route): boolean {
  const [local = '', length] = destination.split('/');
  return address.family === 6 && isInSamePrefix(address, { local, prefixLength: Number(length) });
}

/** Returns the metric of the route that the kernel creates for an IPv6 address, or null if it creates none. */
export function prefixRouteMetric({ flags, metric = DEFAULT_METRIC }: Address): number | null {
  return (flags & IFA_F_NOPREFIXROUTE) === 0 ? metric : null;
}

/** Returns the NIC's routes that the kernel created for the `leaving` addresses, and that no `staying` address needs. */
export function orphanedPrefixRoutes(
  { routes }: NicObservation,
  leaving: readonly Address[],
  staying: readonly Address[],
): Route[] {
  return routes.filter(isKernelPrefixRoute).filter((route) => {
    const isInside = (address: Address): boolean => isWithinRoute(address, route);
    const hasCreated = (address: Address): boolean => prefixRouteMetric(address) === route.metric && isInside(address);
    return leaving.some(hasCreated) && !staying.some(isInside);
  });
}
