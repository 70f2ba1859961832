/** Pure functions for NICs that the configuration or a tool refers to by an altname (`ip link property`). */

import type { ClusterNode } from '../../base/cluster.js';
import type { HostNic } from '../host.js';
import type { NicFinding } from './nic-finding.js';

/** Returns the primary name of the NIC with this altname. Any other name is returned unchanged. */
export function resolveAltname(name: string, host: readonly HostNic[]): string {
  return host.find(({ altnames }) => altnames?.includes(name))?.nic ?? name;
}

/**
 * Reports altnames in the configuration as errors, because sysfs, kernel events and nftables know a NIC only by its
 * primary name, and so does baton.
 */
export function checkConfiguredAltnames({ nets }: ClusterNode, host: readonly HostNic[]): NicFinding[] {
  return nets.flatMap(({ net, primary, standby }) =>
    [primary, ...standby].flatMap((name): NicFinding[] => {
      const first = resolveAltname(name, host);
      if (first === name) return [];
      const text = `${name} is an alternative name (altname) of ${first}, and baton does not support alternative names`;
      const fix = `use ${first} in the configuration file`;
      return [{ nic: name, net, what: 'other-name', severity: 'error', text, fix }];
    }),
  );
}

/** Replaces altnames in the node's networks with primary names, so that the other checks find the intended NICs. */
export function withAltnamesResolved(node: ClusterNode, host: readonly HostNic[]): ClusterNode {
  const nets = node.nets.map((net) => ({
    ...net,
    primary: resolveAltname(net.primary, host),
    standby: net.standby.map((name) => resolveAltname(name, host)),
  }));
  return { ...node, nets };
}
