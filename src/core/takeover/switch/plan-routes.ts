/**
 * Plans the move of a network's routes to the target interface. The kernel treats the two address families differently:
 *
 * - IPv4: a replace affects the first route with the same key on any interface, so it is used only if baton's route is
 *   the only one with that key. Otherwise the new route is appended behind the others and the old one is deleted.
 *   Routes with the same key keep their order.
 * - IPv6: an append would create a multipath route that includes the failed interface, so the route is replaced and any
 *   leftover is deleted.
 *
 * In both families, routes without a gateway are appended first and deleted last. The kernel accepts a gateway only
 * while a route says that it is on-link, both during the move and during an undo. Such routes never form a multipath
 * route.
 */

import type { Route } from '../../input.js';
import {
  isFromRouterAdvertisement,
  isCopiedRaRoute,
  readAdvertisedRoutes,
  routeForNic,
} from '../nic-config/advertised-routes.js';
import { routeKey, routeOnNic, canonicalRouteText } from '../nic-config/identity.js';
import type { KernelChangePlan, AddressMovePlanInput } from './plan-draft.js';
import { wouldBreakIfup, isSubstituteRoute, originalRoute, substituteRouteFor } from './substitute-routes.js';

/**
 * Adds the steps that create the IPv4 routes on the target. Returns a function, to be called later, that adds the steps
 * that delete the old routes.
 */
export function planIpv4RouteMoves(plan: KernelChangePlan, input: AddressMovePlanInput): () => void {
  const toDelete: Route[] = [];
  for (const { want, here, olds } of routeMoves(input, 4)) {
    const [old] = olds;
    if (here) {
      toDelete.push(...olds);
    } else if (
      old &&
      olds.length === 1 &&
      hasGateway(want) &&
      routeKey(old) === routeKey(want) &&
      hasUniqueKey(old, input)
    ) {
      plan.push({ do: 'replace-route', route: want }, { do: 'replace-route', route: old });
    } else {
      plan.push({ do: 'append-route', route: want }, { do: 'delete-route', route: want });
      toDelete.push(...olds);
    }
  }
  // The routes are deleted in reverse order, so that the undo, which runs backward, appends them in their original
  // order.
  return () => {
    for (const route of toDelete.reverse()) plan.push({ do: 'delete-route', route }, { do: 'append-route', route });
  };
}

export function planIpv6RouteMoves(plan: KernelChangePlan, input: AddressMovePlanInput): () => void {
  const toDelete: Route[] = [];
  for (const { want, here, olds } of routeMoves(input, 6)) {
    toDelete.push(...olds);
    if (here) continue;
    const taken = allRoutes(input).find((route) => routeKey(route) === routeKey(want) && hasGateway(route));
    if (!hasGateway(want)) {
      plan.push({ do: 'append-route', route: want }, { do: 'delete-route', route: want });
    } else {
      plan.push(
        { do: 'replace-route', route: want },
        taken ? { do: 'replace-route', route: taken } : { do: 'delete-route', route: want },
      );
    }
  }
  return () => {
    for (const route of toDelete.reverse()) {
      plan.push(
        { do: 'delete-route', route: withoutNextHopsOver(route, input.target.nic) },
        { do: hasGateway(route) ? 'replace-route' : 'append-route', route },
      );
    }
  };
}

/**
 * If a network manager adds its route to the primary while baton's copy is on a standby, the kernel merges both into a
 * multipath route. Deleting that route deletes each of its next hops, which would include the one on the target.
 */
function withoutNextHopsOver(route: Route, nic: string): Route {
  const nextHops = route.nextHops?.filter((hop) => hop.nic !== nic) ?? [];
  return nextHops.length === 0 ? route : { ...route, nextHops };
}

interface RouteMove {
  want: Route;
  /** Whether the route is already on the target interface. */
  here: boolean;
  /**
   * The existing copies of this route that must go: on the network's other interfaces, and also on the target if a
   * substitute with a higher metric replaces it there.
   */
  olds: Route[];
}

function routeMoves(
  { nicConfig, home, target, others, expectsIfup }: AddressMovePlanInput,
  family: 4 | 6,
): RouteMove[] {
  const here = new Set(target.routes.map(canonicalRouteText));
  const olds = new Map<string, Route[]>();
  for (const { nic, routes } of others) {
    for (const route of routes) {
      if (route.family !== family) continue;
      const text = canonicalRouteText(originalRoute(routeOnNic(route, nic, target.nic)));
      olds.set(text, [...(olds.get(text) ?? []), route]);
    }
  }
  const moving = nicConfig.routes.filter((route) => route.family === family && !isFromRouterAdvertisement(route));
  return gatewaysLast(moving).map((route) => {
    const want = routeOnNic(route, home, target.nic);
    const text = canonicalRouteText(want);
    const elsewhere = olds.get(text) ?? [];
    if (target.nic === home || !wouldBreakIfup(want)) return { want, here: here.has(text), olds: elsewhere };
    const substitute = substituteRouteFor(want);
    const hasSubstitute = here.has(canonicalRouteText(substitute));
    if (!expectsIfup && !hasSubstitute && !elsewhere.some(isSubstituteRoute)) {
      return { want, here: here.has(text), olds: elsewhere };
    }
    return { want: substitute, here: hasSubstitute, olds: here.has(text) ? [want, ...elsewhere] : elsewhere };
  });
}

/**
 * Sorts the routes that have a gateway last. Routes with the same key stay together and in order, because the kernel
 * uses the first of them.
 */
function gatewaysLast(routes: readonly Route[]): Route[] {
  const groups = new Map<string, Route[]>();
  for (const route of routes) groups.set(routeKey(route), [...(groups.get(routeKey(route)) ?? []), route]);
  const place = (group: Route[]): number => (group.every(hasGateway) ? 2 : group.some(hasGateway) ? 1 : 0);
  return [...groups.values()].sort((a, b) => place(a) - place(b)).flat();
}

/**
 * Returns whether the route has a gateway. The kernel merges IPv6 routes that have a gateway and the same key into a
 * multipath route.
 */
function hasGateway(route: Route): boolean {
  return route.gateway !== undefined || (route.nextHops?.some((hop) => hop.gateway !== undefined) ?? false);
}

function allRoutes({ target, others, beside }: AddressMovePlanInput): Route[] {
  return [target, ...others, ...beside].flatMap((observed) => observed.routes);
}

/** Returns whether no other observed route has the same key. */
function hasUniqueKey(route: Route, input: AddressMovePlanInput): boolean {
  const key = routeKey(route);
  return (
    new Set(
      allRoutes(input)
        .filter((x) => routeKey(x) === key)
        .map(canonicalRouteText),
    ).size === 1
  );
}

/**
 * Adds the steps that copy the routes learned from router advertisements to the target. Returns a function that adds
 * the steps that delete such copies from the other interfaces.
 */
export function planAdvertisedRouteCopies(
  plan: KernelChangePlan,
  { nicConfig, home, target, others, ownedResources }: AddressMovePlanInput,
): () => void {
  const there = new Set(
    readAdvertisedRoutes(target, home).map(({ destination, gateway }) => `${destination} ${gateway}`),
  );
  for (const route of nicConfig.routes) {
    if (
      target.nic === home ||
      !isFromRouterAdvertisement(route) ||
      there.has(`${route.destination} ${route.gateway}`)
    ) {
      continue;
    }
    const copy = routeForNic(route, home, target.nic);
    plan.push({ do: 'append-route', route: copy }, { do: 'delete-route', route: copy });
  }
  return () => {
    for (const route of ownedResources.routes) {
      if (!isCopiedRaRoute(route) || !others.some(({ nic }) => nic === route.nic)) continue;
      plan.push({ do: 'delete-route', route }, { do: 'append-route', route });
    }
  };
}
