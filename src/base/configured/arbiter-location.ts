/** Determines from the configuration where a tie-breaker or etcd arbiter runs, and whether it may vote from there. */

import type { Cluster, ClusterNode } from '../cluster.js';
import { memoizeByObject } from '../computed-once.js';
import { formatIp, parseIp } from '../ip.js';

const URL_HOST = /\/\/(?:[^/]*@)?(\[.*?\]|[^:/?#]+)/;

/**
 * Returns the host of the tie-breaker or of each etcd endpoint, with IP addresses in canonical form. The list is empty
 * if the cluster has neither.
 */
export function arbiterHosts({ quorum }: Cluster): string[] {
  const arbiter = typeof quorum === 'object' ? quorum.arbiter : undefined;
  if (arbiter?.kind === 'baton') return [arbiter.host];
  if (arbiter?.kind !== 'etcd') return [];
  return arbiter.endpoints.map((endpoint) => {
    const host = (URL_HOST.exec(endpoint)?.[1] ?? endpoint).replace(/^\[|\]$/g, '').toLowerCase();
    const address = parseIp(host);
    return address === null ? host : formatIp(address);
  });
}

/** Returns the node that is configured with that address, or undefined if there is none. */
export function nodeWithAddress({ nodes }: Cluster, host: string): ClusterNode | undefined {
  return nodes.find(({ nets }) => nets.some(({ addresses }) => addresses.some(({ address }) => address === host)));
}

/** Returns the node that a host name such as `gamma` or `gamma.example.com` refers to, judging by the name alone. */
function nodeWithHostName({ nodes }: Cluster, host: string): ClusterNode | undefined {
  if (parseIp(host) !== null) return undefined;
  return nodes.find(({ name }) => `${host}.`.toLowerCase().startsWith(`${name}.`.toLowerCase()));
}

/**
 * Returns the nodes whose failure would also take down the arbiter. An etcd cluster of one or two members cannot
 * survive the loss of any.
 */
export function nodesHostingArbiter(cluster: Cluster): string[] {
  const homes = arbiterHosts(cluster).map((host) => nodeWithAddress(cluster, host) ?? nodeWithHostName(cluster, host));
  const names = [...new Set(homes.flatMap((node) => node?.name ?? []))];
  return homes.includes(undefined) || names.length > 2 ? [] : names;
}

/**
 * Rule V1: returns whether the cluster has an arbiter that may vote. An arbiter on a node would give that machine two
 * votes, which only two nodes cannot do without.
 */
export const hasVotingArbiter = memoizeByObject(
  (cluster: Cluster): boolean =>
    typeof cluster.quorum === 'object' &&
    cluster.quorum.arbiter !== undefined &&
    (cluster.nodes.length < 3 || nodesHostingArbiter(cluster).length !== 1),
);
