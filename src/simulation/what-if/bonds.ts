/**
 * Models the bonds that a daemon knows. The simulator has no VLAN devices, so each interface on a bond becomes a bond of its own,
 * and a fault of a port is injected into all of them.
 */
import { parseFault, type Fault, type NicRef, type Scenario } from '../../../drivers/scenario/scenario.js';
import type { NodeStatus } from '../../core/status.js';
import { portsOfNode, type KnownPort } from '../../render/bond-ports.js';
import type { InferredWiring } from './wiring.js';

type Topology = Scenario['topology'];

export interface ModeledPort extends KnownPort {
  /** The name of the port in the simulator. */
  card: string;
}

/** The faults that act on a cable or a switch port. A bond has none of its own. */
const CABLE_FAULTS: readonly Fault['fault'][] = [
  ...(['cut', 'drop', 'flap', 'loss', 'delay', 'clog', 'saturate', 'small-frames'] as const),
  ...(['corrupt', 'duplicate', 'reorder', 'bind-port', 'source-guard', 'filter-addresses'] as const),
];

export function appliesToPort({ fault }: Fault): boolean {
  return CABLE_FAULTS.includes(fault) || fault === 'admin-down' || fault === 'delete';
}

/** The active ports come first, because a simulated bond begins with its first port. */
export function modelBondPorts(status: NodeStatus): ModeledPort[] {
  return [status, ...status.peers].flatMap(({ node }) =>
    portsOfNode(status, node)
      .filter(({ mode }) => mode !== 'other')
      .sort((a, b) => Number(b.state === 'active') - Number(a.state === 'active'))
      .map((port, i, all) => {
        const copies = all.slice(0, i).filter(({ nic }) => nic === port.nic).length;
        return { ...port, card: copies === 0 ? port.nic : `${port.nic}v${copies}` };
      }),
  );
}

/** Replaces each bond among the nodes' NICs with its ports. The simulator needs an LACP aggregate to be on one switch. */
export function withBonds(
  nics: Topology['nodes'],
  ports: readonly ModeledPort[],
  { segments }: InferredWiring,
  assumed: string[],
): Pick<Topology, 'nodes' | 'lags'> {
  const nodes = structuredClone(nics);
  const lags: Topology['lags'] = {};
  const unplaced = new Set<string>();
  for (const { node, owner, nic, card, mode, attachment } of ports) {
    const home = nics[node]?.[owner];
    if (home === undefined) continue;
    const { bridges } = segments.find((it) => it.bridges.some(({ bridge }) => bridge === home))!;
    const known = mode === 'lacp' ? undefined : bridges.find((it) => it.switch === attachment?.switch);
    if (known === undefined) unplaced.add(`${node}.${nic}`);
    delete nodes[node]![owner];
    nodes[node]![card] = known?.bridge ?? home;
    const own = (lags[node] ??= {});
    (own[owner] ??= { ports: [], kind: mode === 'lacp' ? 'lacp' : 'bond' }).ports.push(card);
  }
  if (ports.length > 0) assumed.push('each bond is assumed to check only the carriers of its ports, every 100 ms');
  if (unplaced.size > 0)
    assumed.push(`these ports are assumed to be connected to the switch of their bond: ${[...unplaced].join(', ')}`);
  return { nodes, lags };
}

/** Translates a fault of a bond or a port to the simulated devices. Any other fault is returned as it is. */
export function toPortFaults(ports: readonly ModeledPort[], text: string): string[] {
  const fault = parseFault(text);
  const at: NicRef | undefined = 'at' in fault ? fault.at : undefined;
  const hit = ports.filter(({ node, nic, owner }) => node === at?.node && [nic, owner].includes(at.nic));
  if (at === undefined || hit.length === 0) return [text];
  const name = `${at.node}.${at.nic}`;
  const cards = hit.map(({ node, card }) => `${node}.${card}`);
  if (CABLE_FAULTS.includes(fault.fault))
    return cards.map((card) => text.replace(/\S+/g, (word) => (word === name ? card : word)));
  // The simulator cannot remove a bond or disable a port, so these faults are replaced by ones with the same effect.
  if (hit[0]!.nic === at.nic) return cards.map((card) => `cut ${card}`);
  return [fault.fault === 'delete' ? `admin-down ${name}` : text];
}

/** Returns the faults that put the simulated ports into the state of the real ones. */
export function presentPortFaults(ports: readonly ModeledPort[]): string[] {
  return ports.flatMap(({ node, card, state, health, reason, isOutsideAggregate }) => {
    if (state === 'down' || isOutsideAggregate) return `cut ${node}.${card}`;
    const direction = reason === 'deaf' ? 'in' : reason === 'mute' ? 'out' : 'both';
    return health === 'failed' ? `drop ${direction} ${node}.${card}` : [];
  });
}
