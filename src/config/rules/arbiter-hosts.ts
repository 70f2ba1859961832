/**
 * Checks where a tie-breaker or etcd arbiter runs, based on its addresses. It must not depend on a node or virtual
 * IP whose fate it helps to decide.
 */

import type { Cluster } from '../../base/cluster.js';
import { arbiterHosts, hasVotingArbiter, nodesHostingArbiter } from '../../base/configured/arbiter-location.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import type { ConfigKeyPath, ConfigFinding } from '../problem.js';

const ENDPOINTS: ConfigKeyPath = ['quorum', 'arbiter', 'etcd', 'endpoints'];
const TIE_BREAKER_ADDRESS: ConfigKeyPath = ['quorum', 'arbiter', 'baton', 'address'];

const hasTieBreaker = (cluster: Cluster): boolean => configuredArbiter(cluster)?.kind === 'baton';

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
  if (!hasVotingArbiter(cluster)) {
    const text = `the ${arbiter} gets no vote, because it runs on ${names[0]}, which already votes as a node; remove the quorum section, or run ${program} on a machine outside the cluster`;
    return [{ path, text }];
  }
  const text = `the ${arbiter} runs on a cluster node, so it fails together with ${names.join(' or ')}, just when its vote is needed; run ${program} on a machine outside the cluster`;
  return [{ path, text }];
}
