/** Checks that routed networks use none of the features that need a shared layer 2 segment. */

import type { Cluster, ClusterNode, Net } from '../../base/cluster.js';
import { isRoutedNet, routedNetOf } from '../../base/configured/routed.js';
import { NEWER_RULE, type ConfigFinding, type ConfigKeyPath } from '../problem.js';
import { isHostPrefix } from '../values/address.js';

const atKey = (path: ConfigKeyPath, text: string): ConfigFinding => ({ path, atKey: true, text });

export function checkRoutedNets(cluster: Cluster): ConfigFinding[] {
  const found: ConfigFinding[] = [];
  for (const { name, routed, mac } of cluster.nets) {
    if (routed && mac === 'follow') {
      found.push(
        atKey(
          ['nets', name, 'mac'],
          'mac: follow needs standby interfaces, which a routed network cannot have; remove the mac key',
        ),
      );
    }
  }
  for (const node of cluster.nodes) {
    for (const { net, standby, targets } of node.nets) {
      const at = ['nodes', node.name, net];
      const isRouted = isRoutedNet(cluster, net);
      if (isRouted && standby.length > 0) {
        found.push(
          atKey(
            [...at, 'standby'],
            `network ${net} is routed, and a standby interface needs poll frames and gratuitous ARP; remove the standby key, and use a bond as the primary interface for redundant links`,
          ),
        );
      }
      if (!isRouted && targets !== undefined) {
        found.push(
          atKey(
            [...at, 'targets'],
            `a node can have its own ping targets only on a routed network; move them to the targets of network ${net}, or set routed: true there`,
          ),
        );
      }
    }
  }
  for (const pkg of cluster.packages) {
    const at = ['packages', pkg.name];
    for (const [i, resource] of pkg.resources.entries()) {
      if (resource.kind !== 'address' || !isRoutedNet(cluster, resource.net)) continue;
      if (resource.mac !== undefined) {
        found.push(
          atKey(
            [...at, 'resources', i, 'mac'],
            `network ${resource.net} is routed, so a MAC address cannot move between its nodes; remove the mac key`,
          ),
        );
      }
    }
    const routedNet = pkg.drainMs === undefined ? undefined : routedNetOf(cluster, pkg);
    if (routedNet !== undefined) {
      found.push(
        atKey(
          [...at, 'drain'],
          `drain forwards Ethernet frames between the nodes, which is impossible on the routed network ${routedNet}; remove the drain key`,
        ),
      );
    }
  }
  return found;
}

export function checkAdvertisedPrefixLengths(cluster: Cluster): ConfigFinding[] {
  return cluster.packages
    .filter(({ providerAddresses, probePort }) => providerAddresses === undefined && probePort === undefined)
    .flatMap(({ name, resources }) =>
      resources.flatMap((resource, i): ConfigFinding[] => {
        if (resource.kind !== 'address' || !isRoutedNet(cluster, resource.net) || isHostPrefix(resource.address)) {
          return [];
        }
        const text = `network ${resource.net} is routed, and the nodes advertise only single addresses; remove the prefix length /${resource.address.prefixLength}`;
        return [{ path: ['packages', name, 'resources', i, 'address'], text, ...NEWER_RULE }];
      }),
    );
}

/** Warns about the nodes of a routed network that have no ping target. The network itself must have none. */
export function warnNodesWithoutTargets(net: Net, nodes: readonly ClusterNode[]): ConfigFinding[] {
  if (net.heartbeat === 'private') return [];
  return nodes
    .filter(({ nets }) => nets.some((own) => own.net === net.name && own.targets === undefined))
    .map(({ name }) =>
      atKey(
        ['nodes', name, net.name],
        `node ${name} has no ping target on the routed network ${net.name}, so baton can detect a loss of carrier but not an uplink that silently drops traffic; add a ping target such as the node's gateway: targets: [ADDRESS]`,
      ),
    );
}

export function warnUnusedLayer2Settings({ nets }: Cluster): ConfigFinding[] {
  return nets.flatMap((net) =>
    (['announceRate', 'probeBeforeClaim', 'relay'] as const)
      .filter((key) => net.routed && net[key] !== undefined)
      .map((key) => ({
        ...atKey(
          ['nets', net.name, key],
          `${key} has no effect, because baton sends no announcements or probes on a routed network; remove it`,
        ),
        hasNoEffect: true,
      })),
  );
}
