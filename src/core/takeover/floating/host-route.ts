/**
 * Tells a routing daemon which virtual IPs of a routed network this node has, and how recently it got them. The metric
 * comes from the package's epoch, so routers prefer the active node even while a hung daemon still has the address.
 *
 *   address with a metric ──────────────────────▶ FRR, which sees it as a connected route
 *   host route with that metric, protocol 185 ──▶ BIRD, which cannot read the metric of an address
 *
 * A host route cannot outlive its address without a daemon: in IPv4 the address is its source, and in IPv6 it has the
 * same lifetime. The kernel never uses the route, because the address is local.
 */

import { backOffDelayMs } from '../../../base/back-off.js';
import {
  HOST_ROUTE_PROTOCOL,
  isHostRouteOfVirtualIp,
  isRoutedNet,
  metricOfEpoch,
} from '../../../base/configured/routed.js';
import type { Ms } from '../../../base/time.js';
import type { KernelNetworkChange } from '../../action.js';
import type { Address, Route } from '../../input.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { routeKey } from '../nic-config/identity.js';
import { findFloatingAddress, type FloatingAddress } from './floating-address.js';

const MAIN_TABLE = 254;
const UNICAST = 1;
const SCOPE_LINK = 253;
const REPAIR_FIRST: Ms = 100;
const REPAIR_LONGEST: Ms = 5000;
const REPAIRS_UNTIL_ALARM = 5;
const ALARM_KEY = 'host routes';

/** Returns the metric that the address must have, as a field of `Address`. Only routed networks use one. */
export function metricField({ env }: TakeoverContext, floating: FloatingAddress): Pick<Address, 'metric'> {
  const epoch = isRoutedNet(env.cluster, floating.net) ? env.jobs[floating.package]?.epoch : null;
  return epoch ? { metric: metricOfEpoch(epoch) } : {};
}

/** Returns the host route of an address on a NIC, or nothing if the address has none. */
function hostRouteOf({ env }: TakeoverContext, nic: string, { family, local, metric, validS }: Address): Route[] {
  const floating = metric === undefined ? undefined : findFloatingAddress(env.cluster, local);
  if (metric === undefined || floating === undefined || !isRoutedNet(env.cluster, floating.net)) return [];
  const common = {
    family,
    table: MAIN_TABLE,
    protocol: HOST_ROUTE_PROTOCOL,
    type: UNICAST,
    tos: 0,
    metric,
    nic,
    flags: 0,
  };
  return family === 4
    ? [{ ...common, destination: `${local}/32`, scope: SCOPE_LINK, preferredSource: local }]
    : [{ ...common, destination: `${local}/128`, scope: 0, ...(validS !== undefined && { expiresS: validS }) }];
}

/**
 * Adds the changes of host routes to a batch of address changes. Routes are removed first, because an IPv4 route that
 * vanishes with its address may not be reported to the routing daemon. They are added last, so that a refused route
 * holds up no address.
 */
export function withHostRoutes(context: TakeoverContext, steps: KernelNetworkChange[]): KernelNetworkChange[] {
  const routesOf = (does: 'add-address' | 'delete-address'): Route[] =>
    steps.flatMap((step) => (step.do === does ? hostRouteOf(context, step.nic, step.address) : []));
  const { stale, missing } = dueRepairs(context, steps);
  return [
    ...[...stale, ...routesOf('delete-address')].map((route) => ({ do: 'delete-route' as const, route })),
    ...steps,
    ...[...routesOf('add-address'), ...missing].map((route) => ({ do: 'replace-route' as const, route })),
  ];
}

interface Repairs {
  stale: Route[];
  missing: Route[];
}

/** Returns the repairs to request now. They back off, because another program may keep removing the routes. */
function dueRepairs(context: TakeoverContext, steps: readonly KernelNetworkChange[]): Repairs {
  const { state, now } = context;
  const last = state.floating.hostRouteRepair;
  if (last !== undefined && now < last.at) return { stale: [], missing: [] };
  const repairs = findWrongRoutes(context, steps);
  const [example] = [...repairs.missing, ...repairs.stale];
  if (example === undefined) {
    if (last !== undefined) clearTakeoverAlarm(context, ALARM_KEY);
    if (last !== undefined) delete state.floating.hostRouteRepair;
    return repairs;
  }
  const times = (last?.times ?? 0) + 1;
  state.floating.hostRouteRepair = { at: now + backOffDelayMs(times - 1, REPAIR_FIRST, REPAIR_LONGEST), times };
  if (times >= REPAIRS_UNTIL_ALARM) {
    const { destination, nic } = example;
    raiseTakeoverAlarm(context, ALARM_KEY, 'switch-failed', {
      kind: 'host-route',
      destination,
      on: nic,
      protocol: HOST_ROUTE_PROTOCOL,
    });
  }
  return repairs;
}

/** Compares the observed host routes with the observed addresses, except for the addresses that are being changed. */
function findWrongRoutes(context: TakeoverContext, steps: readonly KernelNetworkChange[]): Repairs {
  const { env, state } = context;
  const repairs: Repairs = { stale: [], missing: [] };
  for (const { net, primary } of env.self.nets) {
    const observed = env.host[primary];
    // The kernel keeps no routes on a NIC that is administratively down.
    if (!observed?.admin || !isRoutedNet(env.cluster, net)) continue;
    const changes = [...steps, ...Object.values(state.floating.ordered)];
    const changing = new Set(changes.flatMap((change) => ('address' in change ? change.address.local : [])));
    const without = (routes: Route[], others: Route[]): Route[] => {
      const keys = new Set(others.map(routeKey));
      return routes.filter((route) => !keys.has(routeKey(route)) && !changing.has(route.destination.split('/')[0]!));
    };
    const wanted = observed.addresses.flatMap((address) => hostRouteOf(context, primary, address));
    const present = observed.routes.filter(isHostRouteOfVirtualIp);
    repairs.stale.push(...without(present, wanted));
    repairs.missing.push(...without(wanted, present));
  }
  return repairs;
}
