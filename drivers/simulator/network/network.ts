/**
 * The simulated network of a topology: bridges that are joined by trunks, and the hosts and clients that are plugged
 * into them.
 */

import type { Cluster, Package } from '../../../src/base/cluster.js';
import { arbiterHosts } from '../../../src/base/configured/arbiter-location.js';
import { floatingAddressIds } from '../../../src/core/takeover/floating/floating-address.js';
import { usesGate } from '../../../src/core/takeover/floating/gate-request.js';
import { parseRoute } from '../../route-text.js';
import { splitTrunkNameIntoSwitches } from '../../scenario/scenario-layout.js';
import type { Scenario } from '../../scenario/scenario.js';
import { Arbiter } from '../arbiter/arbiter.js';
import { SharedDisk } from '../arbiter/shared-disk.js';
import { Client, CLIENT_NIC } from '../clients/client.js';
import type { Daemon } from '../daemon/daemon.js';
import { FenceDevice } from '../fencing/fence-device.js';
import { Host } from '../host/host.js';
import { addAddress } from '../kernel/addresses.js';
import { NUD } from '../kernel/neighbours.js';
import { IFA_F } from '../kernel/nic.js';
import type { SimulatedProvider } from '../provider/provider.js';
import type { SimulationEnvironment } from '../wire.js';
import { Bridge, connectBridgesWithTrunk, formAggregate, type Port } from './bridge.js';
import type { Cable } from './cable.js';
import type { SimulatedRouter } from './router.js';
import { SerialWire } from './serial-wire.js';

export interface Network {
  sim: SimulationEnvironment;
  bridges: Map<string, Bridge>;
  trunks: Map<string, Cable>;
  hosts: Map<string, Host>;
  clients: Map<string, Client>;
  daemons: Map<string, Daemon>;
  /** Maps a name such as `alpha.eth0` to its switch port, regardless of which NIC is currently plugged in. */
  ports: Map<string, Port>;
  arbiter: Arbiter | null;
  /** The shared disk, if the cluster uses a disk arbiter. */
  sharedDisk: SharedDisk | null;
  serial: SerialWire | null;
  router: SimulatedRouter | null;
  /** The provider, if a package has provider addresses. */
  provider: SimulatedProvider | null;
  fences: Map<string, FenceDevice>;
  /** Maps each node to a function that configures a fresh kernel as its boot scripts would. */
  boots: Map<string, () => void>;
  /** Boots a clone of the node's machine, and returns a function that powers the clone off. */
  copy: (node: string) => () => void;
}

/** Builds the network of the scenario. Throws an Error if a switch does not exist or the kernel rejects a route. */
export function buildNetwork(network: Network, scenario: Scenario, clusterOf: (node: string) => Cluster): void {
  const { topology } = scenario;
  for (const name of topology.switches) network.bridges.set(name, new Bridge(network.sim, name));
  for (const name of topology.trunks) {
    const [left, right] = splitTrunkNameIntoSwitches(name, topology.switches);
    network.trunks.set(
      name,
      connectBridgesWithTrunk(
        network.sim,
        switchOf(network, left),
        switchOf(network, right),
        topology.untagged?.[name],
      ),
    );
  }
  for (const [n, name] of Object.keys(topology.nodes).entries()) {
    createNode(network, scenario, clusterOf(name), name, n);
  }
  for (const name of topology.cables ?? []) switchOf(network, name).isDirectCable = true;
  for (const [name, plan] of Object.entries(topology.fences)) network.fences.set(name, new FenceDevice(network, plan));
  for (const [n, name] of Object.keys(topology.clients).entries()) createClient(network, scenario, name, n);
  for (const [name, port] of network.ports) port.untaggedVlan = topology.untagged?.[name];
  if (topology.arbiter !== undefined) {
    network.arbiter = new Arbiter(network.hosts.get(topology.arbiter) ?? clientOf(network, topology.arbiter).host);
  }
  if (Object.keys(topology.nodes).some((name) => hasDiskArbiter(clusterOf(name)))) {
    network.sharedDisk = new SharedDisk(network.sim);
  }
  connectSerialLine(network, clusterOf);
}

/** Connects the two nodes with a serial line if both their configuration files define one. */
function connectSerialLine(network: Network, clusterOf: (node: string) => Cluster): void {
  const hosts = [...network.hosts.values()];
  const [first, second] = hosts;
  const serials = hosts.map(({ name }) => clusterOf(name).nodes.find((node) => node.name === name)?.serial);
  if (hosts.length === 2 && serials[0] && serials[1]) {
    network.serial = new SerialWire(network.sim, serials[0].baud, [first!, second!]);
  }
}

/** Returns whether the arbiter that the configuration names, if any, exists in this network and runs. */
export function isArbiterUsable({ arbiter, sharedDisk }: Network, cluster: Cluster): boolean {
  if (hasDiskArbiter(cluster)) return sharedDisk !== null;
  const [named] = arbiterHosts(cluster);
  if (named === undefined) return true;
  if (!arbiter?.runs || !arbiter.host.powered) return false;
  return [...arbiter.host.nics.values()].some(({ addresses }) => addresses.some(({ local }) => local === named));
}

/** Returns the packages in the configuration of the first node whose daemon runs, or else of the first node. */
function packagesOf({ daemons }: Network): readonly Package[] {
  const all = [...daemons.values()];
  return (all.find(({ runs }) => runs) ?? all[0])?.cluster.packages ?? [];
}

export function hasDiskArbiter({ quorum }: Cluster): boolean {
  return typeof quorum === 'object' && quorum.arbiter?.kind === 'disk';
}

function createNode(network: Network, scenario: Scenario, cluster: Cluster, name: string, n: number): void {
  const { nodes, cards, lags, countPauses } = scenario.topology;
  const host = new Host(network.sim, name);
  host.masquerades = scenario.topology.masquerading?.includes(name) === true;
  host.gate.egress = scenario.topology.oldKernels?.includes(name) !== true;
  host.gate.canRelay = scenario.topology.noRelays?.includes(name) !== true;
  network.hosts.set(name, host);
  const own = lags[name] ?? {};
  const ports = Object.values(own).flatMap((lag) => lag.ports);
  for (const [i, [lag, made]] of Object.entries(own).entries()) {
    const ends = made.ports.map((nic) => [nic, portOf(network, host, nic, nodes[name]![nic]!)] as const);
    host.bond(lag, `02:ba:70:02:${hex(n + 1)}:${hex(i)}`, Object.fromEntries(ends), made);
    if (made.kind === 'lacp') {
      formAggregate(
        ends.map(([, port]) => port),
        made.hash ?? 0,
      );
    }
  }
  for (const [i, [nic, to]] of Object.entries(nodes[name]!).entries()) {
    if (!ports.includes(nic)) plug(network, host, nic, to, `02:ba:70:00:${hex(n + 1)}:${hex(i)}`, cards === 'physical');
  }
  for (const [vlan, { on, id }] of Object.entries(scenario.topology.vlans?.[name] ?? {})) {
    const lower = host.nics.get(on)!;
    host.addVlan(vlan, lower, id);
    for (const nic of own[on]?.ports ?? [on]) {
      network.ports.get(`${name}.${nic}`)!.taggedVlans = [...lower.vlans.keys()];
    }
  }
  for (const [nic, pauseMs] of Object.entries(countPauses?.[name] ?? {})) host.nics.get(nic)!.countPauseMs = pauseMs;
  network.boots.set(name, () => applyBootConfig(host, scenario, cluster));
  applyBootConfig(host, scenario, cluster);
}

/** Creates a clone of the node, with the same name, switches and boot configuration, but with its own NICs. */
export function createClonedHost(network: Network, scenario: Scenario, cluster: Cluster, name: string): Host {
  const { nodes, cards } = scenario.topology;
  const host = new Host(network.sim, name);
  const n = Object.keys(nodes).indexOf(name);
  for (const [i, [nic, to]] of Object.entries(nodes[name]!).entries()) {
    host.plug(nic, `02:ba:70:03:${hex(n + 1)}:${hex(i)}`, switchOf(network, to).port(), cards === 'physical');
  }
  applyBootConfig(host, scenario, cluster);
  return host;
}

/**
 * Configures the kernel as the node's boot does: the nftables rules that block virtual IPs, and the addresses,
 * routes and neighbors.
 */
function applyBootConfig(host: Host, scenario: Scenario, cluster: Cluster): void {
  const { routes, neighbours, multicast, addressesAtBoot } = scenario.topology;
  const { name } = host;
  if (usesGate(cluster)) host.gate.install(floatingAddressIds(cluster));
  if (addressesAtBoot) addBootAddresses(host, cluster);
  for (const line of routes[name] ?? []) {
    const code = host.routes.put(parseRoute(line), 'add');
    if (code) throw new Error(`${name}: the simulated kernel rejected the route "${line}": ${code}`);
  }
  for (const line of neighbours[name] ?? []) addStaticNeighbour(host, line);
  if (multicast?.node === name) host.nics.get(multicast.nic)?.groups.programs.add(multicast.group);
}

function createClient(network: Network, scenario: Scenario, name: string, n: number): void {
  const { switch: to, addresses, stuck, gateway } = scenario.topology.clients[name]!;
  const client = new Client(network.sim, name, stuck, () => packagesOf(network));
  network.clients.set(name, client);
  plug(network, client.host, CLIENT_NIC, to, `02:ba:70:01:${hex(n + 1)}:00`, false);
  for (const text of addresses) addBootAddress(client.host, CLIENT_NIC, text);
  if (gateway !== undefined) {
    client.host.routes.put(parseRoute(`default via ${gateway} dev ${CLIENT_NIC} onlink`), 'add');
  }
}

function plug(network: Network, host: Host, nic: string, to: string, mac: string, physical: boolean): void {
  host.plug(nic, mac, portOf(network, host, nic, to), physical);
}

function portOf(network: Network, host: Host, nic: string, to: string): Port {
  const port = switchOf(network, to).port();
  network.ports.set(`${host.name}.${nic}`, port);
  return port;
}

function clientOf(network: Network, name: string): Client {
  const client = network.clients.get(name);
  if (!client) throw new Error(`the topology has no client "${name}"`);
  return client;
}

function switchOf(network: Network, name: string): Bridge {
  const bridge = network.bridges.get(name);
  if (!bridge) throw new Error(`the topology has no switch "${name}"`);
  return bridge;
}

function hex(n: number): string {
  return n.toString(16).padStart(2, '0');
}

/** Adds an address such as `10.77.0.1/24`, which is usable immediately. */
function addBootAddress(host: Host, nic: string, text: string): void {
  const [local, length] = text.split('/') as [string, string];
  const family = local.includes(':') ? 6 : 4;
  const address = {
    family,
    local,
    prefixLength: Number(length),
    scope: 0,
    flags: family === 6 ? IFA_F.nodad : 0,
  } as const;
  addAddress(host, host.nics.get(nic)!, address);
}

function addBootAddresses(host: Host, cluster: Cluster): void {
  for (const net of cluster.nodes.find((node) => node.name === host.name)?.nets ?? []) {
    for (const prefix of net.addresses) {
      if (host.nics.has(net.primary)) addBootAddress(host, net.primary, `${prefix.address}/${prefix.prefixLength}`);
    }
  }
}

/** Adds a permanent neighbor in the syntax of `ip neigh add`, such as `10.77.0.9 lladdr 02:00:00:00:00:09 dev eth0`. */
function addStaticNeighbour(host: Host, line: string): void {
  const words = line.trim().split(/\s+/);
  const after = (word: string): string => {
    const value = words[words.indexOf(word) + 1];
    if (!words.includes(word) || value === undefined) throw new Error(`neighbour: "${line}" is missing its ${word}`);
    return value;
  };
  host.neighbours.set(after('dev'), words[0]!, after('lladdr'), NUD.permanent);
}
