/**
 * Checks where the arbiter's etcd runs, by the addresses in its URLs: it must depend on no node and no floating address about
 * which it decides.
 */
import { parseAddress } from './address.js';
import { arbiterOf } from './arbiter.js';
import type { Cluster, ClusterNode } from './cluster.js';
import type { FilePath, Finding } from './problem.js';

const ENDPOINTS: FilePath = ['quorum', 'arbiter', 'etcd', 'endpoints'];

/** One for each endpoint, addresses in canonical text. Empty: the arbiter is none, or a disk. */
export function etcdHosts(cluster: Cluster): string[] {
  const arbiter = arbiterOf(cluster);
  if (arbiter?.kind !== 'etcd') return [];
  return arbiter.endpoints.map((endpoint) => {
    const host = new URL(endpoint).hostname.replace(/^\[|\]$/g, '');
    return parseAddress(host)?.address ?? host;
  });
}

/** The node that has that address; undefined: none. */
export function nodeAt({ nodes }: Cluster, host: string): ClusterNode | undefined {
  return nodes.find(({ nets }) => nets.some(({ addresses }) => addresses.some(({ address }) => address === host)));
}

/** Nodes of which each takes the arbiter along when it fails: an etcd of one member, or of two, bears no loss. */
export function nodesWithArbiter(cluster: Cluster): string[] {
  const homes = etcdHosts(cluster).map((host) => nodeAt(cluster, host));
  const names = [...new Set(homes.flatMap((node) => node?.name ?? []))];
  return homes.includes(undefined) || names.length > 2 ? [] : names;
}

export function floatingEndpoints(cluster: Cluster): Finding[] {
  return etcdHosts(cluster).flatMap((host, i): Finding[] => {
    const owner = cluster.packages.find(({ resources }) =>
      resources.some((resource) => resource.kind === 'address' && resource.address.address === host),
    );
    if (!owner) return [];
    const text = `${host} is a floating address of package ${owner.name}, which nobody serves before the arbiter has voted; expected an address of another machine`;
    return [{ path: [...ENDPOINTS, i], text }];
  });
}

/** A warning. */
export function mortalArbiter(cluster: Cluster): Finding[] {
  const names = nodesWithArbiter(cluster);
  if (names.length === 0) return [];
  const text = `when ${names.join(' or ')} fails the arbiter fails, too, just when its vote is needed; run etcd on another machine`;
  return [{ path: ENDPOINTS, text }];
}
