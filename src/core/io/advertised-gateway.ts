/** Recognizes the advertised routes that an interface failover cannot copy. */

import type { Route } from '../input.js';

/** The routing protocol number of router advertisements (RTPROT_RA in linux/rtnetlink.h). */
export const PROTOCOL_RA = 9;

/**
 * systemd-networkd 257 installs advertised routes with a nexthop object. If `net.ipv4.nexthop_compat_mode` is 0, the
 * kernel reports only the object's ID, and neither its gateway nor its interface.
 */
export function hidesAdvertisedGateway({ protocol, nextHopId, gateway, nextHops }: Route): boolean {
  return protocol === PROTOCOL_RA && nextHopId !== undefined && gateway === undefined && nextHops === undefined;
}
