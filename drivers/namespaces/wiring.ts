/**
 * Plans a lab's network, with both ends of every cable, before anything is built.
 *
 *     namespace alpha          namespace left                namespace right         namespace alpha
 *     eth0 ═══ veth pair ═══ p1 ┐ bridge sw ┌ p3 ═ trunk ═ p1 ┐ bridge sw ┌ p2 ═══ veth pair ═══ eth1
 *                               └───────────┘                 └───────────┘
 */

import { splitTrunkNameIntoSwitches } from '../scenario/scenario-layout.js';
import type { NicRef, Scenario } from '../scenario/scenario.js';

export interface SwitchPort {
  switch: string;
  /** The name of the veth end in the switch's namespace. */
  name: string;
  ifindex: number;
}

/** A cable between a switch port and a NIC of a node or client. */
export interface Cable {
  owner: string;
  nic: string;
  mac: string;
  port: SwitchPort;
  /** The NIC's ifindex. If the port has the same number, the NIC's iflink equals its ifindex, as on a physical NIC. */
  ifindex: number;
}

export interface Trunk {
  name: string;
  ends: [SwitchPort, SwitchPort];
}

export interface CablingPlan {
  switches: string[];
  nodes: string[];
  clients: string[];
  /** The names of the observer hosts, one on each switch where virtual IPs are watched. */
  watchers: string[];
  cables: Cable[];
  trunks: Trunk[];
  /** The switches that stand for a direct cable between two NICs. */
  directCables: string[];
}

/** The name of the only NIC of a client or observer host. */
export const CLIENT_NIC = 'eth0';

/**
 * The first ifindexes for NICs, ordinary switch ports and trunk ports. They are above any in a new namespace, and the
 * ranges never coincide by accident.
 */
const NIC_IFINDEX = 100;
const PORT_IFINDEX = 500;
const TRUNK_IFINDEX = 900;

/** Plans the cabling of a topology. Throws an Error that names any unknown switch or duplicate name. */
export function planCabling(topology: Scenario['topology'], watched: readonly string[] = []): CablingPlan {
  const ports: Record<string, number> = Object.fromEntries(topology.switches.map((name) => [name, 0]));
  const nextPort = (name: string, ifindex: number, whose: string): SwitchPort => {
    if (!(name in ports)) throw new Error(`${whose}: there is no switch "${name}"`);
    return { switch: name, name: `p${(ports[name] = ports[name]! + 1)}`, ifindex };
  };
  const nodes = Object.keys(topology.nodes);
  const clients = Object.keys(topology.clients);
  const watchers = watched.map((_, i) => `watcher${i}`);
  const all = [...topology.switches, ...nodes, ...clients, ...watchers];
  const twice = all.find((name, i) => all.indexOf(name) !== i);
  if (twice !== undefined) throw new Error(`the name "${twice}" is used twice in the topology`);

  const hex = (n: number): string => n.toString(16).padStart(2, '0');
  const cables: Cable[] = [];
  const lay = (owner: string, nic: string, to: string, mac: string): void => {
    const ifindex = NIC_IFINDEX + cables.length;
    const portIfindex = topology.cards === 'physical' ? ifindex : PORT_IFINDEX + cables.length;
    cables.push({ owner, nic, mac, ifindex, port: nextPort(to, portIfindex, `${owner}.${nic}`) });
  };
  nodes.forEach((node, n) =>
    Object.entries(topology.nodes[node]!).forEach(([nic, to], i) =>
      lay(node, nic, to, `02:ba:${hex(0x70 + (i >> 8))}:00:${hex(n + 1)}:${hex(i & 0xff)}`),
    ),
  );
  clients.forEach((client, n) =>
    lay(client, CLIENT_NIC, topology.clients[client]!.switch, `02:ba:70:01:${hex(n + 1)}:00`),
  );
  watched.forEach((to, n) => lay(watchers[n]!, CLIENT_NIC, to, `02:ba:70:02:${hex(n + 1)}:00`));
  const trunks = topology.trunks.map((name, n): Trunk => {
    const [left, right] = splitTrunkNameIntoSwitches(name, topology.switches);
    const end = (to: string, side: number): SwitchPort => nextPort(to, TRUNK_IFINDEX + 2 * n + side, `trunk ${name}`);
    return { name, ends: [end(left, 0), end(right, 1)] };
  });
  return { switches: topology.switches, nodes, clients, watchers, cables, trunks, directCables: topology.cables ?? [] };
}

/** Returns all cables of a node or client. Throws an Error if there is no such host. */
export function hostCables(wiring: CablingPlan, owner: string): Cable[] {
  const cables = wiring.cables.filter((cable) => cable.owner === owner);
  if (cables.length === 0) throw new Error(`the topology has no node or client "${owner}"`);
  return cables;
}

/** Returns the cable of a NIC. Throws an Error if the topology has no such NIC. */
export function cableAtNic(wiring: CablingPlan, at: NicRef): Cable {
  const cable = wiring.cables.find((c) => c.owner === at.node && c.nic === at.nic);
  if (!cable) throw new Error(`the topology has no interface ${at.node}.${at.nic}`);
  return cable;
}

/** Returns all ports of a switch, including its trunk ports. Throws an Error if there is no such switch. */
export function switchPorts(wiring: CablingPlan, name: string): SwitchPort[] {
  if (!wiring.switches.includes(name)) throw new Error(`the topology has no switch "${name}"`);
  const all = [...wiring.cables.map((c) => c.port), ...wiring.trunks.flatMap((t) => t.ends)];
  return all.filter((port) => port.switch === name);
}
