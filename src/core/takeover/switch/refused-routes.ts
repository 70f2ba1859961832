/**
 * Tracks the routes that the kernel refuses to add on an interface. One such route must not keep a whole network on a
 * failed interface. The network therefore moves at once without it, an alarm names the route, and baton retries it at
 * increasing intervals.
 */

import { backOffDelayMs } from '../../../base/back-off.js';
import type { NodeNet } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import type { KernelNetworkChange } from '../../action.js';
import type { KernelStepFailure } from '../../input.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { routeForNic } from '../nic-config/advertised-routes.js';
import { canonicalRouteText } from '../nic-config/identity.js';
import type { NicConfig } from '../nic-config/nic-config.js';
import type { NetState, RefusedRoute } from './state.js';
import { originalRoute } from './substitute-routes.js';

const RETRY_INITIAL_MS: Ms = 30_000;
const RETRY_MAX_MS: Ms = 3_600_000;
/** An interface on which the kernel refuses more than this many routes is considered unfit. */
const REFUSED_MAX = 8;
/** These error codes indicate a problem with the interface, not with the particular route. */
const INTERFACE_ERROR_CODES = ['ENODEV', 'ENETDOWN', 'ENOBUFS', 'ENOMEM'];

/**
 * Records that the kernel refused the route in `step`. Returns true if that route caused the change to fail and the
 * next plan will leave it out.
 */
export function recordRefusedRoute(
  { now }: TakeoverContext,
  net: NetState,
  to: string,
  step: KernelNetworkChange,
  failed: KernelStepFailure,
): boolean {
  if ((step.do !== 'append-route' && step.do !== 'replace-route') || step.route.nic !== to) return false;
  const { destination, nextHops = [] } = step.route;
  if (INTERFACE_ERROR_CODES.includes(failed.code) && nextHops.every((hop) => hop.nic === to)) return false;
  const route = canonicalRouteText(originalRoute(step.route));
  const known = net.refusedRoutes.find((x) => x.nic === to && x.route === route);
  // The route was already marked as refused and the plan still included it, so planning again would not leave it out.
  if (known && known.until > now) return false;
  net.refusedRoutes = net.refusedRoutes.filter((x) => x !== known);
  if (routesRefusedOn(net, to).filter(({ until }) => until > now).length >= REFUSED_MAX) {
    net.refusedRoutes = net.refusedRoutes.filter(({ nic }) => nic !== to);
    return false;
  }
  const times = (known?.times ?? 0) + 1;
  const until = now + backOffDelayMs(times - 1, RETRY_INITIAL_MS, RETRY_MAX_MS);
  net.refusedRoutes.push({ nic: to, route, destination, why: `${failed.code} ${failed.text}`.trim(), until, times });
  return true;
}

export function routesRefusedOn({ refusedRoutes }: NetState, on: string): RefusedRoute[] {
  return refusedRoutes.filter(({ nic }) => nic === on);
}

/** Returns the configuration without the routes that are currently marked as refused on the interface `to`. */
export function withoutRefusedRoutes(
  nicConfig: NicConfig,
  own: NodeNet,
  net: NetState,
  to: string,
  now: Ms,
): NicConfig {
  const refused = routesRefusedOn(net, to).flatMap(({ route, until }) => (until > now ? route : []));
  if (refused.length === 0) return nicConfig;
  const routes = nicConfig.routes.filter((x) => !refused.includes(canonicalRouteText(routeForNic(x, own.primary, to))));
  return { ...nicConfig, routes };
}

/**
 * Updates the list of refused routes after a plan made at `plannedAt` has succeeded. The routes that the plan included
 * are now installed and leave the list. The others stay if they are still wanted, and the network's failover alarm
 * names them.
 */
export function pruneRefusedRoutes(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  to: string,
  plannedAt: Ms,
): void {
  net.refusedRoutes = routesRefusedOn(net, to).filter(({ until }) => until > plannedAt);
  forgetUnwanted(own, net, net.nicConfig, to);
  const key = `switch-failed ${net.net}` as const;
  const lacking = routesRefusedOn(net, to).map(({ destination, why }) => ({ destination, why }));
  if (lacking.length === 0) clearTakeoverAlarm(context, key);
  else raiseTakeoverAlarm(context, key, 'switch-failed', { kind: 'routes', net: net.net, to, routes: lacking });
}

/**
 * Returns the destinations of the routes that were refused on the active interface, are still wanted, and are due to be
 * retried.
 */
export function refusedRoutesDueForRetry(own: NodeNet, net: NetState, wanted: NicConfig, now: Ms): string[] {
  forgetUnwanted(own, net, wanted, net.active);
  return routesRefusedOn(net, net.active).flatMap(({ destination, until }) => (until <= now ? destination : []));
}

function forgetUnwanted(own: NodeNet, net: NetState, { routes }: NicConfig, on: string): void {
  if (net.refusedRoutes.length === 0) return;
  const wanted = new Set(routes.map((x) => canonicalRouteText(routeForNic(x, own.primary, on))));
  net.refusedRoutes = net.refusedRoutes.filter(({ nic, route }) => nic !== on || wanted.has(route));
}
