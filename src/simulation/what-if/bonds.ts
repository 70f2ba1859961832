/**
 * Models the bonds that a daemon knows, with the VLANs on them. The model has one bridge for each network of a switch, so the ports
 * of a bond with VLANs end on a further bridge of their switch, which passes each VLAN to the bridge of its network.
 */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { NodeStatus } from '../../core/status.js';
import { portsOfNode, type KnownPort } from '../../render/bond-ports.js';
import type { InferredWiring } from './wiring.js';

type Topology = Scenario['topology'];
export type Cabling = Pick<Topology, 'switches' | 'trunks' | 'nodes' | 'lags' | 'vlans' | 'untagged'>;

/** The active ports come first, because a simulated bond begins with its first port. */
export function modelBondPorts(status: NodeStatus): KnownPort[] {
  return [status, ...status.peers].flatMap(({ node }) =>
    portsOfNode(status, node)
      .filter(({ mode }) => mode !== 'other')
      .sort((a, b) => Number(b.state === 'active') - Number(a.state === 'active')),
  );
}

/** The real IDs do not matter, and may differ between nodes, so each segment gets its number. */
function vlanIdOf({ segments }: InferredWiring, { node, owner }: KnownPort): number {
  return segments.findIndex(({ bridges }) => bridges.some(({ nics }) => nics.includes(`${node}.${owner}`))) + 1;
}

/** Replaces each bond among the nodes' NICs with its ports. The simulator needs an LACP aggregate to be on one switch. */
export function withBonds(
  plain: Cabling,
  known: readonly KnownPort[],
  wiring: InferredWiring,
  assumed: string[],
): Cabling {
  const cabling = structuredClone(plain);
  const ports = known.filter(({ node, owner }) => plain.nodes[node]?.[owner] !== undefined);
  const unplaced = new Set<string>();
  const switches = new Map<string, string>();
  for (const port of ports) {
    const { node, owner, bond, nic, mode, attachment } = port;
    const { bridges } = wiring.segments[vlanIdOf(wiring, port) - 1]!;
    const home = bridges.find(({ bridge }) => bridge === plain.nodes[node]![owner])!;
    const attached = mode === 'lacp' ? undefined : bridges.find((it) => it.switch === attachment?.switch);
    const name = `${node}.${nic}`;
    if (!switches.has(name)) {
      switches.set(name, (attached ?? home).switch);
      if (attached === undefined) unplaced.add(name);
      ((cabling.lags[node] ??= {})[bond] ??= { ports: [], kind: mode === 'lacp' ? 'lacp' : 'bond' }).ports.push(nic);
    }
    const { bridge } = bridges.find((it) => it.switch === switches.get(name)) ?? home;
    const hasVlans = ports.some((it) => it.node === node && it.bond === bond && it.owner !== bond);
    delete cabling.nodes[node]![owner];
    if (hasVlans) connectVlan(cabling, port, vlanIdOf(wiring, port), `${switches.get(name)!}/tagged`, bridge);
    else cabling.nodes[node]![nic] = bridge;
  }
  if (ports.length > 0) assumed.push('each bond is assumed to check only the carriers of its ports, every 100 ms');
  if (unplaced.size > 0) {
    assumed.push(`these ports are assumed to be connected to the switch of their bond: ${[...unplaced].join(', ')}`);
  }
  return cabling;
}

/** Plugs the port into the bridge `tagged`, and leads the VLAN of its interface from there to `bridge`. */
function connectVlan(
  cabling: Cabling,
  { node, owner, bond, nic }: KnownPort,
  id: number,
  tagged: string,
  bridge: string,
): void {
  const untagged = (cabling.untagged ??= {});
  cabling.nodes[node]![nic] = tagged;
  if (!cabling.switches.includes(tagged)) cabling.switches.push(tagged);
  if (owner === bond) untagged[`${node}.${nic}`] = id;
  else ((cabling.vlans ??= {})[node] ??= {})[owner] = { on: bond, id };
  // A second link in the same VLAN would make a loop.
  if (cabling.trunks.some((trunk) => trunk.startsWith(`${tagged}-`) && untagged[trunk] === id)) return;
  cabling.trunks.push(`${tagged}-${bridge}`);
  untagged[`${tagged}-${bridge}`] = id;
}

/** Returns the faults that put the simulated ports into the state of the real ones. A port may fail in only some of its VLANs. */
export function presentPortFaults(ports: readonly KnownPort[], wiring: InferredWiring): string[] {
  return ports.flatMap((port) => {
    const { node, nic, state, health, reason, isOutsideAggregate } = port;
    if (state === 'down' || isOutsideAggregate) return `cut ${node}.${nic}`;
    if (health !== 'failed') return [];
    const direction = reason === 'deaf' ? 'in' : reason === 'mute' ? 'out' : 'both';
    const isWhole =
      port.owner === port.bond || ports.every((it) => it.node !== node || it.nic !== nic || it.health === 'failed');
    return isWhole
      ? `drop ${direction} ${node}.${nic}`
      : `drop-vlan ${direction} ${node}.${nic} ${vlanIdOf(wiring, port)}`;
  });
}
