/** Decides how much of its host a node may change. Nothing needs to change on a host where no address can move. */

import type { Cluster, ClusterNode } from '../../../base/cluster.js';

interface NodeInCluster {
  cluster: Cluster;
  self: ClusterNode;
}

export const hasStandby = ({ nets }: ClusterNode): boolean => nets.some(({ standby }) => standby.length > 0);

/** Returns whether addresses can move to or between the node's interfaces, which is what the sysctls are for. */
export function needsSysctls({ cluster, self }: NodeInCluster): boolean {
  return hasStandby(self) || cluster.packages.some(({ nodes }) => nodes.includes(self.name));
}

/**
 * Returns whether the node only monitors its links, and so repairs nothing. A node that votes for other nodes' packages
 * does repair its addresses and routes, because the quorum depends on them.
 */
export function onlyMonitors({ cluster, self }: NodeInCluster): boolean {
  return cluster.packages.length === 0 && !hasStandby(self);
}
