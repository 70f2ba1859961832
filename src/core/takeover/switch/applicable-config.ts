/** The part of a portfolio that a NIC can take. The rest stays where it is, so that it does not make the whole move fail. */
import { ipFamily, samePrefix } from '../../frame/ip.js';
import type { NicObservation, Route } from '../../input.js';
import type { Portfolio } from '../portfolio.js';

/** RTNH_F_ONLINK (linux/rtnetlink.h): whoever made the route vouches for its gateway. */
const ONLINK = 4;

export function fitting(portfolio: Portfolio, target: NicObservation): Portfolio {
  // A kernel without IPv6 does not have the setting.
  const takesIpv6 = (target.settings['ipv6/conf/{nic}/disable_ipv6'] ?? '1') !== '1';
  return withoutUnreachable(takesIpv6 ? portfolio : withoutIpv6(portfolio), target);
}

function withoutIpv6(portfolio: Portfolio): Portfolio {
  return {
    ...portfolio,
    addresses: portfolio.addresses.filter((x) => x.family === 4),
    routes: portfolio.routes.filter((x) => x.family === 4),
    neighbours: portfolio.neighbours.filter((x) => x.family === 4),
    groups: portfolio.groups.filter((group) => !group.includes(':')),
  };
}

/** The kernel keeps a route whose gateway it reaches no more, as after its address went; but it takes none anew (ENETUNREACH). */
function withoutUnreachable(portfolio: Portfolio, target: NicObservation): Portfolio {
  const links = [...portfolio.routes, ...target.routes].filter(isLink).map(({ destination }) => destination.split('/'));
  const near = portfolio.addresses.map(({ local, peer, prefixLength }) => [peer ?? local, prefixLength] as const);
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
  const routes = portfolio.routes.filter(
    ({ family, flags, gateway }) =>
      gateway === undefined || (flags & ONLINK) !== 0 || ipFamily(gateway) !== family || isReached(gateway),
  );
  return routes.length === portfolio.routes.length ? portfolio : { ...portfolio, routes };
}

function isLink({ gateway, nextHops, nextHopId }: Route): boolean {
  return gateway === undefined && nextHops === undefined && nextHopId === undefined;
}
