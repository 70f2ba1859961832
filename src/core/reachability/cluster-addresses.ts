/**
 * Lists the addresses of the cluster's own nodes, whose checks must not count as clients. A node tells its peers about
 * those that the configuration does not name, in a heartbeat part that lists them as text, separated by spaces.
 */

import type { Cluster } from '../../base/cluster.js';
import { memoizeByObject } from '../../base/computed-once.js';
import { isDeepEqual } from '../../base/equality.js';
import { formatIp, parseIp, isLinkLocal } from '../../base/ip.js';
import { setRecurringPart } from '../health/health.js';
import { PART_KIND } from '../wire/part.js';
import { virtualIps } from './plan.js';
import type { ReachabilityContext } from './state.js';

const REPORTED_MAX = 6;

const configuredAddresses = memoizeByObject(
  (cluster: Cluster): ReadonlySet<string> =>
    new Set([
      ...cluster.nodes.flatMap(({ nets }) => nets.flatMap(({ addresses }) => addresses.map(({ address }) => address))),
      ...virtualIps(cluster).byAddress.keys(),
    ]),
);

export function clusterAddresses({ env, state }: ReachabilityContext): string[] {
  return [...new Set([...configuredAddresses(env.cluster), ...Object.values(state.learnedAddresses).flat()])];
}

export function publishOwnAddresses(context: ReachabilityContext): void {
  const { cluster, self, host } = context.env;
  const configured = configuredAddresses(cluster);
  const { nets } = virtualIps(cluster);
  const addresses = self.nets
    .flatMap(({ net, primary, standby }) => (nets.has(net) ? [primary, ...standby] : []))
    .flatMap((nic) => host[nic]?.addresses ?? [])
    .flatMap(({ local }) => (configured.has(local) || isLinkLocal(local) ? [] : local))
    .slice(0, REPORTED_MAX);
  if (!learn(context, self.name, addresses)) return;
  const part = { kind: PART_KIND.ownAddresses, bytes: Uint8Array.from(addresses.join(' '), (it) => it.charCodeAt(0)) };
  setRecurringPart(context.health, PART_KIND.ownAddresses, addresses.length === 0 ? null : part);
}

export function readOwnAddresses(context: ReachabilityContext, node: string, bytes: Uint8Array): void {
  const text = String.fromCharCode(...bytes);
  if (text === context.state.learnedAddresses[node]?.join(' ')) return;
  const ips = text.split(' ', REPORTED_MAX).flatMap((it) => parseIp(it) ?? []);
  learn(context, node, ips.map(formatIp));
}

/** Returns whether the node's addresses have changed. */
function learn({ state }: ReachabilityContext, node: string, addresses: string[]): boolean {
  if (isDeepEqual(addresses, state.learnedAddresses[node] ?? [])) return false;
  state.learnedAddresses[node] = addresses;
  return (state.isWatchStale = true);
}
