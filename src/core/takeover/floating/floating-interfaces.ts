/**
 * Lists all interfaces that may hold virtual IPs on this node: its NICs, and the macvlans on them for addresses
 * with their own MAC. The list depends only on the configuration.
 */

import type { Cluster, ClusterNode } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { isLinkLocal, withZone } from '../../../base/ip.js';
import { macvlanName } from '../../../base/macvlan.js';
import type { NodeEnvironment } from '../../environment.js';
import { configuredNicNames } from '../../health/interfaces/nic-index.js';
import { primaryAndStandbyNics } from '../host/own-nets.js';
import {
  floatingAddresses,
  floatingAddressIds,
  type FloatingAddress,
  findFloatingAddress,
} from './floating-address.js';

export type NodeConfig = Pick<NodeEnvironment, 'cluster' | 'self'>;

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
 * Returns this node's configured NICs and the macvlans on them, which are all interfaces that may hold virtual
 * IPs.
 */
export function floatingInterfaceNames({ cluster, self }: NodeConfig): readonly string[] {
  return interfaceNames(self, cluster);
}

/** An interface on which the virtual IPs of a network may be. */
export interface NetInterface {
  net: string;
  nic: string;
}

const netInterfaces = memoizeByObject((self: ClusterNode, cluster: Cluster): readonly NetInterface[] =>
  self.nets.flatMap((own) => {
    const nics = primaryAndStandbyNics(own);
    const above = requiredMacvlans(cluster, self).flatMap(({ name, nic }) => (nics.includes(nic) ? name : []));
    return [...nics, ...above].map((nic) => ({ net: own.net, nic }));
  }),
);

/** Looks up an address that is on this interface, or in a frame that it received. */
export function findFloatingAddressOn(
  { cluster, self }: NodeConfig,
  nic: string,
  address: string,
): FloatingAddress | undefined {
  if (!isLinkLocal(address)) return findFloatingAddress(cluster, address);
  return netInterfaces(self, cluster)
    .filter((it) => it.nic === nic)
    .flatMap(({ net }) => findFloatingAddress(cluster, withZone(address, net)) ?? [])[0];
}

/** Returns the `id` of the virtual IP on this interface, or the address itself if it is not one there. */
export function addressIdOn(config: NodeConfig, nic: string, address: string): string {
  if (!isLinkLocal(address)) return address;
  return findFloatingAddressOn(config, nic, address)?.id ?? address;
}

/** Returns the addresses and interfaces that the gate must cover on a host that is one of these nodes. */
export function gateScope(
  cluster: Cluster,
  nodes: readonly ClusterNode[],
): { addresses: string[]; nics: string[]; zones: NetInterface[] } {
  return {
    addresses: floatingAddressIds(cluster),
    nics: nodes.flatMap((self) => interfaceNames(self, cluster)),
    zones: nodes.flatMap((self) => netInterfaces(self, cluster)),
  };
}
