/**
 * Checks where a tie-breaker or etcd arbiter runs, based on its addresses. It must not depend on a node or floating
 * address whose fate it helps to decide.
 */
import { parseAddress } from '../values/address.js';
import { configuredArbiter } from '../model/arbiter.js';
import type { Cluster, ClusterNode } from '../cluster.js';
import type { ConfigKeyPath, ConfigFinding } from '../problem.js';

const ENDPOINTS: ConfigKeyPath = ['quorum', 'arbiter', 'etcd', 'endpoints'];
const TIE_BREAKER_ADDRESS: ConfigKeyPath = ['quorum', 'arbiter', 'baton', 'address'];

const hasTieBreaker = (cluster: Cluster): boolean => configuredArbiter(cluster)?.kind === 'baton';

/**
 * Returns the host of the tie-breaker or of each etcd endpoint, with IP addresses in canonical form. The list is empty
 * if the cluster has neither.
 */
export function arbiterHosts(cluster: Cluster): string[] {
  const arbiter = configuredArbiter(cluster);
  if (arbiter?.kind === 'baton') return [arbiter.host];
  if (arbiter?.kind !== 'etcd') return [];
  return arbiter.endpoints.map((endpoint) => {
    const host = new URL(endpoint).hostname.replace(/^\[|\]$/g, '');
    return parseAddress(host)?.address ?? host;
  });
}

/** Returns the node that is configured with that address, or undefined if there is none. */
export function nodeWithAddress({ nodes }: Cluster, host: string): ClusterNode | undefined {
  return nodes.find(({ nets }) => nets.some(({ addresses }) => addresses.some(({ address }) => address === host)));
}

/**
 * Returns the nodes whose failure would also take down the arbiter. An etcd cluster of one or two members cannot
 * survive the loss of any.
 */
export function nodesHostingArbiter(cluster: Cluster): string[] {
  const homes = arbiterHosts(cluster).map((host) => nodeWithAddress(cluster, host));
  const names = [...new Set(homes.flatMap((node) => node?.name ?? []))];
  return homes.includes(undefined) || names.length > 2 ? [] : names;
}

export function checkArbiterOnFloatingAddress(cluster: Cluster): ConfigFinding[] {
  return arbiterHosts(cluster).flatMap((host, i): ConfigFinding[] => {
    const owner = cluster.packages.find(({ resources }) =>
      resources.some((resource) => resource.kind === 'address' && resource.address.address === host),
    );
    if (!owner) return [];
    const text = `${host} is a virtual IP of package ${owner.name}, which may need the arbiter's vote before it can start; use the address of ${hasTieBreaker(cluster) ? 'a host' : 'an etcd server'} outside the cluster`;
    return [{ path: hasTieBreaker(cluster) ? TIE_BREAKER_ADDRESS : [...ENDPOINTS, i], text }];
  });
}

/** Warns if the arbiter runs on cluster nodes and would fail together with one of them. */
export function warnArbiterOnClusterNode(cluster: Cluster): ConfigFinding[] {
  const names = nodesHostingArbiter(cluster);
  if (names.length === 0) return [];
  const [path, arbiter, program] = hasTieBreaker(cluster)
    ? [TIE_BREAKER_ADDRESS, 'tie-breaker', 'it']
    : [ENDPOINTS, 'etcd arbiter', 'etcd'];
  const text = `the ${arbiter} runs on a cluster node, so it fails together with ${names.join(' or ')}, just when its vote is needed; run ${program} on a machine outside the cluster`;
  return [{ path, text }];
}
