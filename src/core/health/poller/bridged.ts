/**
 * Groups the configured networks into bridged networks, which are sets of NICs that reach each other at layer 2. Two
 * configured networks belong to the same bridged network if any node has one standby NIC for both. NIC monitoring works
 * per bridged network, while addresses, heartbeat paths and packages refer to configured networks.
 */

import type { Cluster, ClusterNode, Net, PingTarget } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { pingTargetsOf } from '../../../base/configured/routed.js';
import type { NodeEnvironment } from '../../environment.js';

interface BridgedNets {
  /**
   * Maps each configured network to its bridged network, which is named after its first member in the configuration
   * file.
   */
  nameOf: ReadonlyMap<string, string>;
  /** The names of the bridged networks that contain several configured networks. */
  shared: ReadonlySet<string>;
  /**
   * The settings of each bridged network. They are copied from its first configured network, with the ping targets of
   * all members.
   */
  nets: ReadonlyMap<string, Net>;
}

const computeBridgedNets = memoizeByObject((cluster: Cluster): BridgedNets => {
  const nameOf = new Map(cluster.nets.map(({ name }) => [name, name]));
  const order = cluster.nets.map(({ name }) => name);
  const join = (left: string, right: string): void => {
    const [a, b] = [nameOf.get(left) ?? left, nameOf.get(right) ?? right];
    const [first, last] = order.indexOf(a) <= order.indexOf(b) ? [a, b] : [b, a];
    for (const [net, name] of nameOf) if (name === last) nameOf.set(net, first);
  };
  for (const { nets } of cluster.nodes) {
    const netOfNic = new Map<string, string>();
    for (const { net, primary, standby } of nets) {
      for (const nic of [primary, ...standby]) {
        const other = netOfNic.get(nic);
        if (other === undefined) netOfNic.set(nic, net);
        else join(other, net);
      }
    }
  }
  const nets = new Map<string, Net>();
  for (const net of cluster.nets) {
    const name = nameOf.get(net.name)!;
    const known = nets.get(name);
    if (known === undefined) {
      nets.set(name, net);
    } else {
      const additional = net.targets.filter(
        (target) => !known.targets.some(({ address }) => address === target.address),
      );
      nets.set(name, { ...known, targets: [...known.targets, ...additional] });
    }
  }
  const shared = new Set([...nameOf].flatMap(([net, name]) => (net === name ? [] : [name])));
  return { nameOf, shared, nets };
});

/** Returns the name of the bridged network that contains a configured network. An unknown name is returned unchanged. */
export function bridgedNetName(env: Pick<NodeEnvironment, 'cluster'>, net: string): string {
  return computeBridgedNets(env.cluster).nameOf.get(net) ?? net;
}

/** Returns the settings of the bridged network with that name. */
export function bridgedNetConfig(env: Pick<NodeEnvironment, 'cluster'>, name: string): Net {
  return computeBridgedNets(env.cluster).nets.get(name)!;
}

/** Returns the ping targets of a node on a bridged network. Only on a routed network do they differ between nodes. */
export function targetsOnBridgedNet(env: Pick<NodeEnvironment, 'cluster'>, node: string, name: string): PingTarget[] {
  const net = bridgedNetConfig(env, name);
  return net.routed ? pingTargetsOf(env.cluster, node, name) : net.targets;
}

/** Returns whether any network has ping targets, or this node has its own. */
export function hasPingTargets({ cluster, self }: NodeEnvironment): boolean {
  return (
    cluster.nets.some(({ targets }) => targets.length > 0) || self.nets.some(({ targets }) => targets !== undefined)
  );
}

/**
 * Returns whether the bridged network contains several configured networks. If so, a NIC's address may belong to a
 * different network than a ping target.
 */
export function bridgesSeveralConfiguredNets(env: Pick<NodeEnvironment, 'cluster'>, name: string): boolean {
  return computeBridgedNets(env.cluster).shared.has(name);
}

/**
 * Returns a node's NICs on a bridged network, without duplicates. The primaries come first, and otherwise the
 * configuration order is kept.
 */
export function nicsOnBridgedNet(env: Pick<NodeEnvironment, 'cluster'>, { nets }: ClusterNode, name: string): string[] {
  const parts = nets.filter(({ net }) => bridgedNetName(env, net) === name);
  return [...new Set([...parts.map(({ primary }) => primary), ...parts.flatMap(({ standby }) => standby)])];
}
