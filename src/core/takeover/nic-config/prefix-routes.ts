/**
 * Finds the IPv6 prefix routes that outlive their address. The kernel keeps the route if the address had a lifetime, or
 * if another address in the prefix remains, even one with `noprefixroute` that is removed a moment later. Such a route
 * precedes the one on the new interface, so replies would still leave through the failed one.
 */
import type { Address, NicObservation, Route } from '../../input.js';
import { samePrefix } from '../../wire/ip.js';
import { IFA_F_NOPREFIXROUTE } from './identity.js';

const PROTOCOL_KERNEL = 2;
const DEFAULT_METRIC = 256;

type PrefixedAddress = Pick<Address, 'local' | 'prefixLength'>;

export function isInSamePrefix(first: PrefixedAddress, second: PrefixedAddress): boolean {
  return first.prefixLength === second.prefixLength && samePrefix(first.local, second.local, first.prefixLength);
}

/** Returns the NIC's routes that the kernel created for the `leaving` addresses, and that no `staying` address needs. */
export function orphanedPrefixRoutes(
  { routes }: NicObservation,
  leaving: readonly Address[],
  staying: readonly Address[],
): Route[] {
  return routes.filter(({ family, protocol, gateway, destination, metric }) => {
    if (family !== 6 || protocol !== PROTOCOL_KERNEL || gateway !== undefined || destination.endsWith('/128'))
      return false;
    const [local = '', length] = destination.split('/');
    const isInside = (address: Address): boolean =>
      address.family === 6 && isInSamePrefix(address, { local, prefixLength: Number(length) });
    const hasCreated = (address: Address): boolean =>
      (address.flags & IFA_F_NOPREFIXROUTE) === 0 && (address.metric ?? DEFAULT_METRIC) === metric && isInside(address);
    return leaving.some(hasCreated) && !staying.some(isInside);
  });
}
