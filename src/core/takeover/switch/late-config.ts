/**
 * Handles addresses and routes that the host's own network configuration puts on the primary interface while the
 * network is on a standby. At boot, interfaces come up in any order, so baton may have added the addresses to a standby
 * before the host configured the primary, and routes come last. These routes belong to the network, so baton moves them
 * to the standby, and later back to the primary with the addresses. If they stayed, the kernel would drop them when the
 * address is removed from the primary, and would reject the routes that are yet to come.
 */

import type { NodeNet } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import type { Route } from '../../input.js';
import type { TakeoverContext } from '../context.js';
import { isFromRouterAdvertisement } from '../nic-config/advertised-routes.js';
import {
  BATON_ADDRESS_PROTOCOL,
  addressKey,
  isRouteSuperseded,
  routeOnNic,
  canonicalRouteText,
} from '../nic-config/identity.js';
import { type NicConfig, readNicConfig } from '../nic-config/nic-config.js';
import { isDownByPolling } from './nic-selection.js';
import type { NetState } from './state.js';
import { isRouteFromScript } from './substitute-routes.js';

/** The time allowed from the first address to the last route, on a host that is busy booting. */
const HOST_CONFIGURATION_MS: Ms = 2000;

/** Returns the routes on the primary interface that are not yet part of the network's recorded configuration. */
export function unrecordedRoutesOnPrimaryNic({ env, now }: TakeoverContext, own: NodeNet, net: NetState): Route[] {
  const primary = env.host[own.primary];
  if (primary === undefined || net.active === own.primary) return [];
  const known = new Set(net.nicConfig.routes.map(routeIdentity));
  return readNicConfig(primary, own.primary, now).routes.filter(
    (route) => !known.has(routeIdentity(route)) && (route.nextHops ?? []).every(({ nic }) => nic === own.primary),
  );
}

/**
 * Returns a key that identifies a route. An advertised route is identified by destination and gateway only, because its
 * other attributes vary between router advertisements.
 */
function routeIdentity(route: Route): string {
  return isFromRouterAdvertisement(route) ? `${route.destination} ${route.gateway}` : canonicalRouteText(route);
}

/**
 * Returns whether the host is configuring the primary interface, so that baton should not interfere yet. The sign is
 * that an address appears on the primary that the host never had, or lost when the primary was set down. baton waits
 * for as long as the configuration may take, unless the primary is known to be unable to receive or send and would
 * still answer for the address.
 */
export function isHostConfiguringPrimary(context: TakeoverContext, own: NodeNet, net: NetState): boolean {
  const { env, now } = context;
  const there = new Set(env.host[own.primary]?.addresses.map(addressKey));
  // Wait only if a network script (`ifup`) configures the primary. Waiting for a network daemon would let its IPv6
  // default route merge with the standby's into a multipath route.
  const isScripted = net.hostScripts.expectsIfup === true && net.nicConfig.routes.some(isRouteFromScript);
  const isAppearing =
    net.active !== own.primary &&
    net.nicConfig.addresses.some((x) => (isAddedByBaton(x) || isScripted) && there.has(addressKey(x)));
  if (!isAppearing || isDownByPolling(context.verdict(own.primary))) {
    net.configuredFrom = null;
    return false;
  }
  net.configuredFrom ??= now;
  return now < net.configuredFrom + HOST_CONFIGURATION_MS;
}

/**
 * Returns whether the primary interface has just regained its carrier while the network is on a standby. A network
 * daemon then configures the primary again, in several steps, which is no sign that it competes with baton.
 */
export function hasPrimaryJustReturned({ verdict, now }: TakeoverContext, own: NodeNet, net: NetState): boolean {
  const { reason, since } = verdict(own.primary);
  return net.active !== own.primary && reason === 'waiting' && now < since + HOST_CONFIGURATION_MS;
}

function isAddedByBaton({ protocol }: { protocol?: number }): boolean {
  return protocol === BATON_ADDRESS_PROTOCOL;
}

export function hostConfigurationEndsAt({ configuredFrom }: NetState): Ms | null {
  return configuredFrom === null ? null : configuredFrom + HOST_CONFIGURATION_MS;
}

/**
 * Returns the network's configuration with the `late` routes added, and with its addresses as the host configured them
 * on the primary. A route that a late route replaced, and that is gone from the active interface, is dropped.
 */
export function withHostAdditionsFromPrimaryNic(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  late: readonly Route[],
): NicConfig {
  const { env, now } = context;
  const primary = env.host[own.primary];
  const { nicConfig } = net;
  if (primary === undefined || (late.length === 0 && net.configuredFrom === null)) return nicConfig;
  const here = new Set((env.host[net.active]?.routes ?? []).map(canonicalRouteText));
  const isGone = (route: Route): boolean => !here.has(canonicalRouteText(routeOnNic(route, own.primary, net.active)));
  const known = nicConfig.routes.filter((route) => !(isGone(route) && isRouteSuperseded(route, late)));
  const asConfigured = new Map(readNicConfig(primary, own.primary, now).addresses.map((x) => [addressKey(x), x]));
  return {
    ...nicConfig,
    addresses: nicConfig.addresses.map((x) => (isAddedByBaton(x) && asConfigured.get(addressKey(x))) || x),
    routes: [...known, ...late],
  };
}
