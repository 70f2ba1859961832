/**
 * Computes the part of an interface configuration that a target interface can accept. The rest is not moved, so that it
 * cannot make the whole move fail.
 */

import { ipFamily, samePrefix } from '../../../base/ip.js';
import type { NicObservation, Route } from '../../input.js';
import { wouldMergeWithStaticRoute } from '../nic-config/advertised-routes.js';
import type { NicConfig } from '../nic-config/nic-config.js';

/**
 * The flag `RTNH_F_ONLINK` (linux/rtnetlink.h), with which the creator of a route asserts that its gateway is directly
 * reachable.
 */
const ONLINK = 4;

export function nicConfigApplicableToTarget(nicConfig: NicConfig, target: NicObservation): NicConfig {
  return withoutUnreachableRoutes(takesIpv6(target) ? withoutMergingRoutes(nicConfig) : withoutIpv6(nicConfig), target);
}

function withoutMergingRoutes(nicConfig: NicConfig): NicConfig {
  const routes = nicConfig.routes.filter((route) => !wouldMergeWithStaticRoute(route, nicConfig.routes));
  return routes.length === nicConfig.routes.length ? nicConfig : { ...nicConfig, routes };
}

export function takesIpv6({ settings }: NicObservation): boolean {
  // A kernel without IPv6 does not have the setting.
  return (settings['ipv6/conf/{nic}/disable_ipv6'] ?? '1') !== '1';
}

function withoutIpv6(nicConfig: NicConfig): NicConfig {
  return {
    ...nicConfig,
    addresses: nicConfig.addresses.filter((x) => x.family === 4),
    routes: nicConfig.routes.filter((x) => x.family === 4),
    neighbours: nicConfig.neighbours.filter((x) => x.family === 4),
    groups: nicConfig.groups.filter((group) => !group.includes(':')),
  };
}

/**
 * Removes the routes whose gateway is unreachable. The kernel keeps an existing route whose gateway has become
 * unreachable, for example after an address was removed, but it refuses to add such a route (ENETUNREACH).
 */
function withoutUnreachableRoutes(nicConfig: NicConfig, target: NicObservation): NicConfig {
  const links = [...nicConfig.routes, ...target.routes]
    .filter(isOnLinkRoute)
    .map(({ destination }) => destination.split('/'));
  const near = nicConfig.addresses.map(({ local, peer, prefixLength }) => [peer ?? local, prefixLength] as const);
  const known = new Map<string, boolean>();
  const isReached = (gateway: string): boolean => {
    let reached = known.get(gateway);
    if (reached === undefined) {
      reached =
        /^fe[89ab]/i.test(gateway) ||
        near.some(([base, length]) => samePrefix(base, gateway, length)) ||
        links.some(([base = '', length]) => samePrefix(base, gateway, Number(length)));
      known.set(gateway, reached);
    }
    return reached;
  };
  const routes = nicConfig.routes.filter(
    ({ family, flags, gateway }) =>
      gateway === undefined || (flags & ONLINK) !== 0 || ipFamily(gateway) !== family || isReached(gateway),
  );
  return routes.length === nicConfig.routes.length ? nicConfig : { ...nicConfig, routes };
}

function isOnLinkRoute({ gateway, nextHops, nextHopId }: Route): boolean {
  return gateway === undefined && nextHops === undefined && nextHopId === undefined;
}
