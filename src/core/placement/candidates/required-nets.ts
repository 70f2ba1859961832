/** Determines the networks that must work on a node for a package to run there. */
import type { Cluster, Package } from '../../../config/cluster.js';
import { clientNetsByPackage } from '../../configured/client-nets.js';
import type { OperatorOverrides } from '../../membership/replication/cluster-state.js';
import type { ClusterSnapshot } from '../state.js';
import { isNodeOutOfService, whyNodeIsUnavailable } from './eligibility.js';

/**
 * A package needs all of its client networks. With `onTargetLoss: keep`, it does without one that is down on every node
 * that could run it, so that a gateway without an uplink still serves its LAN.
 */
export function requiredNetsByPackage(
  cluster: Cluster,
  nodes: ClusterSnapshot['nodes'],
  orders: OperatorOverrides,
): ClusterSnapshot['clientNets'] {
  const all = clientNetsByPackage(cluster);
  if (cluster.onTargetLoss !== 'keep') return all;
  const isAvailable = (node: string): boolean =>
    !isNodeOutOfService(orders, node) && (nodes[node]!.isRestarting || whyNodeIsUnavailable({ nodes }, node) === null);
  const requiredNets = (pkg: Package): readonly string[] => {
    const candidates = pkg.nodes.filter(isAvailable);
    const working = all[pkg.name]!.filter((net) => candidates.some((node) => nodes[node]!.nets[net] !== false));
    // Without heartbeats on the remaining networks, a peer that seems lost may be serving on all of them.
    const hasHeartbeats = cluster.nets.some(({ name, heartbeat }) => heartbeat !== undefined && working.includes(name));
    return hasHeartbeats ? working : all[pkg.name]!;
  };
  return Object.fromEntries(cluster.packages.map((pkg) => [pkg.name, requiredNets(pkg)]));
}
