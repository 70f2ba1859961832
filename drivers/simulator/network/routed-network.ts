/** Builds the router of a topology, with a BGP session for each node that is connected to it. */

import type { Cluster, NodeNet } from '../../../src/base/cluster.js';
import { ipFamily } from '../../../src/base/ip.js';
import { parseRoute } from '../../route-text.js';
import type { Scenario } from '../../scenario/scenario.js';
import { CLIENT_NIC } from '../clients/client.js';
import { addAddressManually } from '../faults/node-faults.js';
import { Host } from '../host/host.js';
import { BgpSession } from './bgp-session.js';
import type { Network } from './network.js';
import { SimulatedRouter } from './router.js';

type Topology = Scenario['topology'];

/** Adds the router to a network that has its switches, nodes and clients. Each of its ports is named after its switch. */
export function connectRouter(
  network: Network,
  { router: plan, clients, untagged }: Topology,
  clusterOf: (node: string) => Cluster,
): void {
  if (plan === undefined) return;
  const host = new Host(network.sim, 'the router');
  for (const [i, [to, addresses]] of Object.entries(plan.ports).entries()) {
    const bridge = network.bridges.get(to);
    if (!bridge) throw new Error(`the topology has no switch "${to}"`);
    const port = bridge.port();
    port.untaggedVlan = untagged?.[`router.${to}`];
    const nic = host.plug(to, `02:ba:70:04:00:${i.toString(16).padStart(2, '0')}`, port, false);
    for (const address of addresses) addAddressManually(host, nic, address);
  }
  for (const line of plan.routes) {
    const code = host.routes.put(parseRoute(line), 'add');
    if (code) throw new Error(`the simulated router rejected the route "${line}": ${code}`);
  }
  for (const [name, { switch: to, gateway }] of Object.entries(clients)) {
    if (gateway === undefined) addDefaultRoutes(network.clients.get(name)!.host, plan.ports[to] ?? []);
  }
  const router = (network.router = new SimulatedRouter(host, plan));
  for (const node of network.hosts.values()) {
    const cluster = clusterOf(node.name);
    const isPrivate = ({ net }: NodeNet): number =>
      Number(cluster.nets.some(({ name, heartbeat }) => name === net && heartbeat === 'private'));
    const { nets = [] } = cluster.nodes.find(({ name }) => name === node.name) ?? {};
    // A node reaches the provider over its first session, so the private networks come last.
    for (const { primary, addresses } of nets.toSorted((a, b) => isPrivate(a) - isPrivate(b))) {
      const own = addresses.find(({ address }) => host.routes.lookup(address) !== null);
      if (own) router.sessions.push(new BgpSession(router, node, primary, own.address));
    }
  }
}

function addDefaultRoutes(client: Host, portAddresses: readonly string[]): void {
  for (const family of [4, 6]) {
    const gateway = portAddresses.map((text) => text.split('/')[0]!).find((one) => ipFamily(one) === family);
    if (gateway !== undefined) client.routes.put(parseRoute(`default via ${gateway} dev ${CLIENT_NIC} onlink`), 'add');
  }
}
