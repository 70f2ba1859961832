/** Completes a scenario's topology with the VLANs that the names of the configured interfaces imply, such as `bond0.10`. */

import type { Cluster, ClusterNode, NodeNet } from '../../src/base/cluster.js';
import { parsePrefix, prefixContains } from '../../src/config/values/address.js';
import { allParsedClusters } from './parsed-cluster.js';
import type { Scenario } from './scenario.js';

type Topology = Scenario['topology'];
type Vlans = NonNullable<Topology['vlans']>;

/** Returns the NICs, bonds and VLAN interfaces that the topology gives the node. */
export function interfacesOf({ nodes, lags, vlans }: Topology, node: string): string[] {
  return Object.keys({ ...nodes[node], ...lags[node], ...vlans?.[node] });
}

export function withImpliedVlans(scenario: Scenario): Scenario {
  const { topology } = scenario;
  const clusters = allParsedClusters(scenario);
  const vlans: Vlans = structuredClone(topology.vlans ?? {});
  for (const { name, nets } of clusters.flatMap(({ nodes }) => nodes)) {
    const known = interfacesOf(topology, name);
    for (const nic of nets.flatMap(nicsOf)) {
      const [, on = '', id] = /^(.+)\.(\d+)$/.exec(nic) ?? [];
      if (!known.includes(nic) && known.includes(on)) (vlans[name] ??= {})[nic] = { on, id: Number(id) };
    }
  }
  if (Object.keys(vlans).length === 0) return scenario;
  const implied = clusters.flatMap((cluster) => untaggedPorts(cluster, topology, vlans));
  return {
    ...scenario,
    topology: { ...topology, vlans, untagged: { ...Object.fromEntries(implied), ...topology.untagged } },
  };
}

function nicsOf({ primary, standby }: NodeNet): string[] {
  return [primary, ...standby];
}

/** Whatever belongs to a network of VLAN interfaces, and has none itself, is on an access port of that VLAN. */
function untaggedPorts(cluster: Cluster, topology: Topology, vlans: Vlans): [port: string, id: number][] {
  return cluster.nets.flatMap(({ name }) => {
    const members = cluster.nodes.flatMap((node) =>
      node.nets.filter(({ net }) => net === name).map((net) => ({ node, net })),
    );
    const [id] = members.flatMap(({ node, net }) => nicsOf(net).flatMap((nic) => vlans[node.name]?.[nic]?.id ?? []));
    if (id === undefined) return [];
    const portsOf = (node: ClusterNode, nic: string): string[] =>
      vlans[node.name]?.[nic] || !interfacesOf(topology, node.name).includes(nic)
        ? []
        : (topology.lags[node.name]?.[nic]?.ports ?? [nic]).map((it) => `${node.name}.${it}`);
    const prefixes = members.flatMap(({ net }) => net.addresses);
    const isOnNet = (text: string): boolean => {
      const address = parsePrefix(text, true)?.address;
      return address !== undefined && prefixes.some((prefix) => prefixContains(prefix, address));
    };
    const hosts = [
      ...Object.entries(topology.clients).map(([client, { addresses }]) => ({ port: `${client}.eth0`, addresses })),
      ...Object.entries(topology.router?.ports ?? {}).map(([to, addresses]) => ({ port: `router.${to}`, addresses })),
    ];
    return [
      ...members.flatMap(({ node, net }) => nicsOf(net).flatMap((nic) => portsOf(node, nic))),
      ...hosts.flatMap(({ port, addresses }) => (addresses.some(isOnNet) ? port : [])),
    ].map((port): [string, number] => [port, id]);
  });
}
