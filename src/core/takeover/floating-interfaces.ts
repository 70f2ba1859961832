/**
 * Lists all interfaces that may hold floating addresses on this node: its NICs, and the macvlans on them for addresses
 * with their own MAC. The list depends only on the configuration.
 */
import { memoizeByObject } from '../base/computed-once.js';
import type { Cluster, ClusterNode } from '../../config/cluster.js';
import { macvlanName } from '../wire/macvlan.js';
import { configuredNicNames } from '../health/interfaces/nic-index.js';
import type { NodeEnvironment } from '../environment.js';
import { floatingAddresses } from './floating-address.js';
import { primaryAndStandbyNics } from './own-nets.js';

/** A macvlan that this node may need. */
export interface MacvlanSpec {
  name: string;
  nic: string;
  mac: string;
  /** Whether any of the macvlan's addresses is IPv6. */
  v6: boolean;
}

const macvlans = memoizeByObject((self: ClusterNode, cluster: Cluster): readonly MacvlanSpec[] => {
  const mine = new Set(cluster.packages.filter(({ nodes }) => nodes.includes(self.name)).map(({ name }) => name));
  const byName = new Map<string, MacvlanSpec>();
  for (const { package: owner, net, prefix, mac } of floatingAddresses(cluster)) {
    if (mac === undefined || !mine.has(owner)) continue;
    for (const nic of self.nets.filter((own) => own.net === net).flatMap(primaryAndStandbyNics)) {
      const name = macvlanName(nic, mac);
      byName.set(name, { name, nic, mac, v6: prefix.family === 6 || (byName.get(name)?.v6 ?? false) });
    }
  }
  return [...byName.values()];
});

/** Returns all macvlans that this node may ever need. */
export function requiredMacvlans(cluster: Cluster, self: ClusterNode): readonly MacvlanSpec[] {
  return macvlans(self, cluster);
}

const interfaceNames = memoizeByObject((self: ClusterNode, cluster: Cluster): readonly string[] => [
  ...configuredNicNames(self),
  ...requiredMacvlans(cluster, self).map(({ name }) => name),
]);

/**
 * Returns this node's configured NICs and the macvlans on them, which are all interfaces that may hold floating
 * addresses.
 */
export function floatingInterfaceNames({
  cluster,
  self,
}: Pick<NodeEnvironment, 'cluster' | 'self'>): readonly string[] {
  return interfaceNames(self, cluster);
}
