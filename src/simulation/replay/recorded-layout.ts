/** Builds the layout of a recorded cluster from its configuration file, including the switches if the file names them. */

import type { Cluster } from '../../base/cluster.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import { prefixContains, parseAddress } from '../../config/values/address.js';
import { formatTieBreakerAddress } from '../../config/values/tie-breaker-address.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import type { ScenarioLayout, ScenarioLayoutNic } from '../../render/charts/site-layout.js';
import { inferWiring, pingTargetAddresses, type NetworkSegment } from '../what-if/wiring.js';

export function layoutFromConfig(cluster: Cluster): ScenarioLayout {
  const { segments } = inferWiring(cluster);
  const { packages } = cluster;
  const arbiter = configuredArbiter(cluster);
  const floating = floatingAddresses(cluster);
  return {
    switches: segments.flatMap((segment) =>
      [...new Set([...segment.bridges.map(({ bridge }) => bridge), segment.hub])].map((name) => ({
        name,
        private: segment.nets.every((net) => isPrivate(cluster, net)),
      })),
    ),
    trunks: segments.flatMap(({ bridges, hub }) =>
      bridges
        .filter(({ bridge }) => bridge !== hub)
        .map(({ bridge }) => ({ name: `${bridge}-${hub}`, ends: [bridge, hub] as [string, string] })),
    ),
    nodes: cluster.nodes.map((node) => ({
      name: node.name,
      nics: nicsOf(cluster, segments, node),
      addresses: node.nets.flatMap(({ addresses }) => addresses.map(({ address }) => address)),
    })),
    serial: cluster.nodes.filter(({ serial }) => serial !== undefined).map(({ name }) => name),
    clients: [
      ...targetsOf(cluster, segments),
      ...(arbiter?.kind === 'baton'
        ? [endpointOf(cluster, segments, `tcp://${formatTieBreakerAddress(arbiter)}`, 'arbiter')]
        : []),
      ...(arbiter?.kind === 'etcd'
        ? arbiter.endpoints.map((url, i, all) =>
            endpointOf(cluster, segments, url, all.length > 1 ? `etcd${i + 1}` : 'arbiter'),
          )
        : []),
    ],
    disks: arbiter?.kind === 'disk' ? arbiter.paths.length : 0,
    packages: packages.map(({ name, nodes }) => ({
      name,
      nodes: [...nodes],
      addresses: floating.filter((one) => one.package === name).map(({ id }) => id),
    })),
  };
}

function isPrivate({ nets }: Cluster, net: string): boolean {
  return nets.find(({ name }) => name === net)?.heartbeat === 'private';
}

/** Returns the node's NICs. A NIC that is a standby for several networks is listed once. */
function nicsOf(
  cluster: Cluster,
  segments: readonly NetworkSegment[],
  { name, nets }: Cluster['nodes'][number],
): ScenarioLayoutNic[] {
  const bridges = segments.flatMap((segment) => segment.bridges);
  const nics = new Map<string, ScenarioLayoutNic>();
  for (const { net, primary, standby } of nets) {
    for (const nic of [primary, ...standby]) {
      const home = bridges.find((one) => one.nics.includes(`${name}.${nic}`));
      const cables = home === undefined ? [] : [{ card: nic, switch: home.bridge }];
      const role = nic === primary ? 'primary' : 'standby';
      nics.set(nic, { name: nic, cables, net, role, private: isPrivate(cluster, net) });
    }
  }
  return [...nics.values()];
}

function targetsOf(cluster: Cluster, segments: readonly NetworkSegment[]): ScenarioLayout['clients'] {
  const all = segments.flatMap(({ nets, hub }) => {
    return pingTargetAddresses(cluster, nets).map((address) => ({ address, hub }));
  });
  return all.map(({ address, hub }, i) => ({
    name: all.length === 1 ? 'target' : `target${i + 1}`,
    switch: hub,
    addresses: [address],
    arbiter: false,
  }));
}

/** Places an arbiter's endpoint on the network whose subnet contains it, or else on the first public network. */
function endpointOf(
  cluster: Cluster,
  segments: readonly NetworkSegment[],
  url: string,
  name: string,
): ScenarioLayout['clients'][number] {
  const { hostname } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, '');
  const address = parseAddress(host);
  const onLink = segments.find(({ nets }) =>
    cluster.nodes
      .flatMap((node) => node.nets.filter(({ net }) => nets.includes(net)).flatMap(({ addresses }) => addresses))
      .some((prefix) => address?.family === prefix.family && prefixContains(prefix, address.address)),
  );
  const open = segments.find(({ nets }) => nets.some((net) => !isPrivate(cluster, net)));
  const { hub } = onLink ?? open ?? segments[0]!;
  return { name, switch: hub, addresses: [host], arbiter: true };
}
