/** Compares the place that baton names for a fault with the real wiring, which must be a tree of switches. */

import { splitTrunkNameIntoSwitches } from '../../../drivers/scenario/scenario-layout.js';
import type { Fault, Scenario } from '../../../drivers/scenario/scenario.js';
import type { FaultPlace, LinkFaultStatus } from '../../core/reporting/link-status.js';

type Topology = Scenario['topology'];

/** A real part of the network, such as `node alpha`, `cable alpha/eth0`, `switch left` or `trunk left-right`. */
export type NetworkPart = `${'node' | 'cable' | 'switch' | 'trunk'} ${string}`;

/** Sorting the words gives a trunk the same name in both directions. */
const trunkPart = (name: string): NetworkPart => `trunk ${name.split('-').toSorted().join('-')}`;

/** Returns the one part that the fault disturbs, or null if there is no such part. */
export function partOf(fault: Fault): NetworkPart | null {
  switch (fault.fault) {
    case 'cut':
    case 'drop':
    case 'saturate':
    case 'small-frames':
    case 'loss':
    case 'delay':
      if (fault.at) return `cable ${fault.at.node}/${fault.at.nic}`;
      return 'trunk' in fault && fault.trunk !== undefined ? trunkPart(fault.trunk) : null;
    case 'trunk':
    case 'drop-trunk':
      return trunkPart(fault.trunk);
    case 'switch-off':
    case 'switch-mute':
      return `switch ${fault.switch}`;
    case 'client-off':
      return `cable ${fault.client}/eth0`;
    case 'power-off':
    case 'freeze-for':
      return `node ${fault.node}`;
    default:
      return null;
  }
}

export function switchOf({ nodes, clients }: Topology, nic: string): string {
  const [host, name] = nic.split('/') as [string, string];
  return nodes[host]?.[name] ?? clients[host]!.switch;
}

/** Returns the switches and trunks from one switch to another, or null if they are not connected. */
function partsBetween(topology: Topology, from: string, to: string, previous?: string): NetworkPart[] | null {
  if (from === to) return [`switch ${to}`];
  for (const ends of topology.trunks.map((name) => splitTrunkNameIntoSwitches(name, topology.switches))) {
    const next = ends.find((end) => end !== from)!;
    const rest = ends.includes(from) && next !== previous ? partsBetween(topology, next, to, from) : null;
    if (rest !== null) return [`switch ${from}`, trunkPart(ends.join('-')), ...rest];
  }
  return null;
}

/** Returns the parts that frames cross from one NIC to another. */
export function routeOf(topology: Topology, from: string, to: string): NetworkPart[] {
  return [
    `cable ${from}`,
    ...(partsBetween(topology, switchOf(topology, from), switchOf(topology, to)) ?? []),
    `cable ${to}`,
  ];
}

/** Returns the parts that every route between the two groups of NICs crosses. */
function commonParts(topology: Topology, near: readonly string[], far: readonly string[]): NetworkPart[] {
  const routes = near.flatMap((from) => far.map((to) => routeOf(topology, from, to)));
  return (routes[0] ?? []).filter((part) => routes.every((route) => route.includes(part)));
}

/**
 * Returns the parts that someone would find by checking the place. A NIC or a ping target stands for everything that only
 * its own paths cross. `nics` lists the NICs of the network, and `placed` those whose switch has a name.
 */
function partsAt(
  topology: Topology,
  nics: readonly string[],
  placed: readonly string[],
  place: FaultPlace,
): NetworkPart[] {
  const partsOnlyOf = (end: string): NetworkPart[] => {
    const others = nics.filter((nic) => nic !== end);
    const shared = others.flatMap((nic) => routeOf(topology, others[0]!, nic));
    return [`cable ${end}`, ...commonParts(topology, [end], others).filter((part) => !shared.includes(part))];
  };
  switch (place.kind) {
    case 'interface':
      // The place includes the NIC's switch port. If the switch has no name, that is the only way to point to it.
      return [
        ...partsOnlyOf(place.nic),
        ...(place.attachments ? [] : [`switch ${switchOf(topology, place.nic)}` as const]),
      ];
    case 'target': {
      const isTarget = (address: string): boolean => address.startsWith(`${place.target}/`);
      const host = Object.keys(topology.clients).find((name) => topology.clients[name]!.addresses.some(isTarget));
      if (host === undefined) return [];
      const home = switchOf(topology, `${host}/eth0`);
      const isNamed = placed.some((nic) => switchOf(topology, nic) === home);
      return [...partsOnlyOf(`${host}/eth0`), ...(isNamed ? [] : [`switch ${home}` as const])];
    }
    case 'trunk':
      return commonParts(topology, ...place.sides);
    case 'switch':
      return place.nics.map((nic): NetworkPart => `switch ${switchOf(topology, nic)}`);
    case 'node':
      return place.nodes.map((node): NetworkPart => `node ${node}`);
    case 'path':
    case 'network':
      return [];
  }
}

/** Returns the parts at the fault's place and its alternatives, or null if the fault is not located and so blames nothing. */
export function blamedParts(
  topology: Topology,
  nics: readonly string[],
  fault: LinkFaultStatus,
  placed = nics,
): NetworkPart[] | null {
  const places = [fault, ...(fault.alternatives ?? [])];
  if (places.some(({ kind }) => kind === 'path' || kind === 'network')) return null;
  return [...new Set(places.flatMap((place) => partsAt(topology, nics, placed, place)))];
}
