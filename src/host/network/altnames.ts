/** NICs that the cluster file, or a tool, calls by an altname (`ip link property`). Pure. */
import type { ClusterNode } from '../config/cluster.js';
import type { HostNic } from './host.js';
import type { NicFinding } from './nic-finding.js';

/** The name by which the kernel and baton know the NIC with this altname; any other text is returned unchanged. */
export function firstName(name: string, host: readonly HostNic[]): string {
  return host.find(({ altnames }) => altnames?.includes(name))?.nic ?? name;
}

/**
 * Altnames in the cluster file are errors: the kernel's files, events and firewall know a NIC by its first name only, and so
 * does baton.
 */
export function underOtherNames({ nets }: ClusterNode, host: readonly HostNic[]): NicFinding[] {
  return nets.flatMap(({ net, primary, standby }) =>
    [primary, ...standby].flatMap((name): NicFinding[] => {
      const first = firstName(name, host);
      if (first === name) return [];
      const text = `${name} is an altname of ${first}, and baton takes the first name only`;
      const fix = `write ${first} in the cluster file`;
      return [{ nic: name, net, what: 'other-name', severity: 'error', text, fix }];
    }),
  );
}

/** Replaces altnames in the node's nets by first names, so that the other checks find the NICs that are meant. */
export function underFirstNames(node: ClusterNode, host: readonly HostNic[]): ClusterNode {
  const nets = node.nets.map((net) => ({
    ...net,
    primary: firstName(net.primary, host),
    standby: net.standby.map((name) => firstName(name, host)),
  }));
  return { ...node, nets };
}
