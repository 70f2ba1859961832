/** Reads a node's kernel tables in the canonical form that both labs share. */

import type { Route } from '../../src/core/input.js';
import type { NodeKernelState } from '../lab.js';
import { isConfiguredRoute, formatRoute } from '../route-text.js';
import { queryIpJson } from './shell.js';

interface IpAddress {
  ifname: string;
  addr_info: { family: string; local?: string; prefixlen: number; scope: string }[];
}

/** A route as `ip -j -N -details route` prints it, with numbers as decimal strings. */
interface IpRoute {
  type: string;
  dst: string;
  gateway?: string;
  via?: { host: string };
  dev?: string;
  table?: string;
  protocol: string;
  scope?: string;
  metric?: number;
  prefsrc?: string;
  tos?: string;
  flags: string[];
  metrics?: Record<string, number | string>[];
  nexthops?: { gateway?: string; dev: string; weight: number; flags: string[] }[];
}

const RTAX: Record<string, number> = { mtu: 2, advmss: 8 };
const ONLINK = 4;

function flagsOf(flags: readonly string[]): number {
  return flags.includes('onlink') ? ONLINK : 0;
}

function parseIpRoute(family: 4 | 6, shown: IpRoute): Route {
  const host = family === 4 ? 32 : 128;
  const destination = shown.dst === 'default' ? (family === 4 ? '0.0.0.0/0' : '::/0') : shown.dst;
  const metrics = Object.fromEntries(
    (shown.metrics ?? [])
      .flatMap(Object.entries)
      .flatMap(([name, value]) => (name in RTAX ? [[RTAX[name], Number(value)]] : [])),
  ) as Record<number, number>;
  const gateway = shown.gateway ?? shown.via?.host;
  return {
    family,
    destination: destination.includes('/') ? destination : `${destination}/${host}`,
    table: Number(shown.table ?? 254),
    protocol: Number(shown.protocol),
    scope: Number(shown.scope ?? 0),
    type: Number(shown.type),
    tos: Number(shown.tos ?? 0),
    nic: shown.dev ?? '',
    flags: flagsOf(shown.flags),
    metrics,
    ...(shown.metric === undefined ? {} : { metric: shown.metric }),
    ...(gateway === undefined ? {} : { gateway }),
    ...(shown.prefsrc === undefined ? {} : { preferredSource: shown.prefsrc }),
    ...(shown.nexthops === undefined
      ? {}
      : {
          nextHops: shown.nexthops.map((hop) => ({
            nic: hop.dev,
            flags: flagsOf(hop.flags),
            hops: hop.weight - 1,
            ...(hop.gateway === undefined ? {} : { gateway: hop.gateway }),
          })),
        }),
  };
}

async function readRoutes(namespace: string, family: 4 | 6): Promise<string[]> {
  const shown = await queryIpJson<IpRoute>(namespace, [
    '-N',
    '-details',
    `-${family}`,
    'route',
    'show',
    'table',
    'all',
  ]);
  return shown
    .map((route) => parseIpRoute(family, route))
    .filter(isConfiguredRoute)
    .map(formatRoute);
}

/**
 * Returns the MAC in this namespace's neighbor table for the address on any NIC, or null if there is none. Throws
 * an Error if the namespace is gone.
 */
export async function lookUpNeighborMac(namespace: string, address: string): Promise<string | null> {
  const found = await queryIpJson<{ dst: string; lladdr?: string }>(namespace, ['neighbour', 'show', 'to', address]);
  return found.find(({ dst }) => dst === address)?.lladdr ?? null;
}

/** Reads a namespace's addresses and routes. Throws an Error if the namespace is gone. */
export async function readKernelState(namespace: string): Promise<NodeKernelState> {
  const [links, four, six] = await Promise.all([
    queryIpJson<IpAddress>(namespace, ['address', 'show']),
    readRoutes(namespace, 4),
    readRoutes(namespace, 6),
  ]);
  const addresses = links
    .filter((link) => link.ifname !== 'lo')
    .map((link): [string, string[]] => [
      link.ifname,
      link.addr_info
        .filter((a) => a.local !== undefined && !(a.family === 'inet6' && a.scope === 'link'))
        .map((a) => `${a.local}/${a.prefixlen}`)
        .sort(),
    ]);
  return { addresses: Object.fromEntries(addresses), routes: [...four, ...six].sort() };
}
