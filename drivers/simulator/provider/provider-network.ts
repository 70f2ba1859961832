/** Connects the simulated provider to the network, and tracks the provider addresses that are on no node's NIC. */

import type { Cluster } from '../../../src/base/cluster.js';
import type { Node } from '../../../src/core/node.js';
import { floatingAddressStrings } from '../../../src/core/takeover/floating/floating-address.js';
import { providerTargets } from '../../../src/core/takeover/provider/state.js';
import { providerSchema, type Scenario } from '../../scenario/scenario.js';
import type { Host } from '../host/host.js';
import type { Network } from '../network/network.js';
import { SimulatedProvider } from './provider.js';

/** Adds the provider if any of the scenario's configurations has provider addresses. */
export function connectProvider(network: Network, { topology }: Scenario, clusters: readonly Cluster[]): void {
  const entries = clusters.flatMap(({ packages }) => packages.flatMap((pkg) => pkg.providerAddresses ?? []));
  if (entries.length === 0) return;
  const ids = new Map(entries.map((entry) => [entry.label, entry.ids]));
  const provider = new SimulatedProvider(network.sim, topology.provider ?? providerSchema.parse({}), ids);
  network.provider = provider;
  // If several route tables have a route to the address, the clients use the first.
  const labels = new Map(entries.toReversed().map((entry) => [entry.address, entry.label]));
  if (network.router) network.router.assignedNode = (address) => provider.assignedNode(labels.get(address) ?? address);
}

/**
 * Returns a function to call after each step of a node's daemon. It records which of the packages with such addresses
 * run on the host. A package that a dead or frozen daemon leaves behind keeps serving whatever the provider delivers.
 */
export function trackTranslatedAddresses(host: Host): (node: Node) => void {
  const started = new WeakMap<Node, Set<string>>();
  return (node) => {
    const running = started.getOrInsert(node, new Set());
    for (const { label, package: name } of providerTargets(node.cluster)) {
      const isRunning = node.state.jobs[name]?.state === 'running';
      if (isRunning === running.has(label) || floatingAddressStrings(node.cluster).includes(label)) continue;
      for (const labels of [running, host.translated]) labels[isRunning ? 'add' : 'delete'](label);
      host.sim.changed();
    }
  };
}
