/** Points out the redundancy that the servers have, but that the file does not use. The functions are pure. */

import type { Cluster, ClusterNode } from '../../base/cluster.js';
import type { HostNic } from '../../host/host.js';
import { formatPrefix } from './network-choice.js';
import { isSpareNic, subnetHolds, surveyHostNetworks } from './survey.js';

/** `hosts` has the interfaces of the joining host and of the node that it has logged in to. */
export function adviseOnSpareLinks(cluster: Cluster, hosts: readonly HostNic[][]): string[] {
  const servers = cluster.nodes.flatMap((node) => {
    const own = node.nets.flatMap(({ addresses }) => addresses)[0]?.address;
    const host = hosts.find((nics) => nics.some(({ addresses }) => addresses.some(({ address }) => address === own)));
    const configured = node.nets.flatMap(({ primary, standby }) => [primary, ...standby]);
    return host === undefined ? [] : { node, host, unused: host.filter(({ nic }) => !configured.includes(nic)) };
  });
  const standbys = servers.flatMap(({ node, host, unused }) => {
    const spare = unused.find((nic) => isSpareNic(nic, host))?.nic;
    const { net, primary, standby } = node.nets[0]!;
    if (spare === undefined || standby.length > 0) return [];
    return `${spare} on ${node.name} is unused; to let it replace a failed ${primary}, connect it to the same network, set it up, add this under nodes.${node.name}.${net}, and run "baton apply":\n  standby: [${spare}]`;
  });
  return [...adviseOnHeartbeatNet(cluster, servers), ...standbys];
}

function adviseOnHeartbeatNet({ nets }: Cluster, servers: { node: ClusterNode; unused: HostNic[] }[]): string[] {
  if (nets.some(({ name, heartbeat }) => heartbeat === 'private' || name === 'private1')) return [];
  const [first = [], second = []] = servers.map(({ node, unused }) =>
    surveyHostNetworks(unused, [], []).nets.map(({ primary, addresses }) => ({ node, primary, own: addresses[0]! })),
  );
  for (const one of first) {
    // Interfaces behind a NAT have the same address.
    const other = second.find(({ own }) => own.address !== one.own.address && subnetHolds(own, one.own.address));
    if (other === undefined) continue;
    const lines = [one, other].map(
      ({ node, primary, own }) =>
        `  private1: { primary: ${primary}, address: ${formatPrefix(own)} } # under nodes.${node.name}`,
    );
    const advice = `${one.node.name} and ${other.node.name} share another subnet; to keep them in contact if a network fails, add these lines to the file, and run "baton apply":`;
    return [[advice, '  private1: { heartbeat: private } # under nets', ...lines].join('\n')];
  }
  return [];
}
