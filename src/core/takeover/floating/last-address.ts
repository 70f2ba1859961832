/**
 * The kernel drops all IPv4 routes of an interface with its last IPv4 address. While a DHCP client waits for its lease, that
 * can be a virtual IP, and NetworkManager never adds the static routes again that it installed in the meantime.
 */

import { samePrefix } from '../../../base/ip.js';
import type { KernelNetworkChange } from '../../action.js';
import type { Address, NicObservation, Route } from '../../input.js';
import type { TakeoverContext } from '../context.js';

const PROTOCOL_STATIC = 4;

/** Returns the steps that put the static routes back after the `leaving` addresses have been removed. */
export function restoreRoutesOfLastAddress(
  { state }: TakeoverContext,
  { admin, routes }: NicObservation,
  leaving: readonly Address[],
  staying: readonly Address[],
): KernelNetworkChange[] {
  const isIpv4 = ({ family }: Address | Route): boolean => family === 4;
  const leasesIpv4 = state.leased?.some((address) => !address.includes(':')) === true;
  if (!admin || !leasesIpv4 || !leaving.some(isIpv4) || staying.some(isIpv4)) return [];
  const lost = routes.filter(
    (it) => isIpv4(it) && it.protocol === PROTOCOL_STATIC && !it.preferredSource && !it.nextHops,
  );
  const direct = lost.filter(({ gateway }) => gateway === undefined);
  const isReached = (gateway: string): boolean =>
    direct.some(({ destination }) => {
      const [address = '', length] = destination.split('/');
      return samePrefix(gateway, address, Number(length));
    });
  const indirect = lost.filter(({ gateway }) => gateway !== undefined && isReached(gateway));
  return [...direct, ...indirect].map((route) => ({ do: 'append-route', route }));
}
