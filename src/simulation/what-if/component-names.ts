/**
 * Translates the names of components in a fault to those of a topology. `baton what-if`, `baton audit` and scenarios share these
 * names, so that a fault can be copied from one to another.
 */

import { interfacesOf } from '../../../drivers/scenario/implied-vlans.js';
import { splitTrunkNameIntoSwitches } from '../../../drivers/scenario/scenario-layout.js';
import { parseFault, withArgument, type Scenario } from '../../../drivers/scenario/scenario.js';
import { parseAddress } from '../../config/values/address.js';
import type { InferredWiring } from './wiring.js';

type Topology = Scenario['topology'];

/**
 * Returns the faults to inject. There are several if the component consists of several parts, such as a switch with one bridge for
 * each network. `wiring` is given if the topology was derived from it. An unknown name stays as it is.
 */
export function resolveComponentNames(text: string, topology: Topology, wiring?: InferredWiring): string[] {
  const fault = parseFault(text);
  const replace = (name: string, parts: readonly string[]): string[] =>
    parts.length === 0 || (parts.length === 1 && parts[0] === name)
      ? [text]
      : parts.map((part) => withArgument(text, name, part));
  if ('client' in fault) return replace(fault.client, clientsWithAddress(topology, fault.client));
  if ('host' in fault) return replace(fault.host, clientsWithAddress(topology, fault.host));
  if ('at' in fault && fault.at !== undefined) {
    const { node, nic } = fault.at;
    return replace(
      `${node}.${nic}`,
      vlansOfCard(topology, node, nic).map((vlan) => `${node}.${vlan}`),
    );
  }
  if (wiring === undefined) return [text];
  if ('switch' in fault) return replace(fault.switch, bridgesOfSwitch(topology, fault.switch));
  if ('trunk' in fault && fault.trunk !== undefined) {
    return replace(fault.trunk, cablesOfTrunk(topology, wiring, fault.trunk));
  }
  return [text];
}

function clientsWithAddress({ clients }: Topology, text: string): string[] {
  const wanted = parseAddress(text)?.address;
  const hasIt = (prefix: string): boolean =>
    wanted !== undefined && parseAddress(prefix.split('/')[0]!)?.address === wanted;
  return Object.keys(clients)
    .filter((name) => clients[name]!.addresses.some(hasIt))
    .slice(0, 1);
}

/** A topology may have the VLANs `eth0.10` and `eth0.20` as separate NICs, without their card `eth0`. */
function vlansOfCard(topology: Topology, node: string, card: string): string[] {
  const known = interfacesOf(topology, node);
  return known.includes(card) ? [] : known.filter((nic) => nic.startsWith(`${card}.`));
}

function bridgesOfSwitch({ switches }: Topology, name: string): string[] {
  return switches.filter((bridge) => bridge === name || bridge.startsWith(`${name}/`));
}

/** A trunk can be named in either direction, which decides what `in` and `out` mean. */
function cablesOfTrunk(topology: Topology, wiring: InferredWiring, name: string): string[] {
  const uplinks = Object.values(wiring.trunks)
    .flat()
    .map((cable) => splitTrunkNameIntoSwitches(cable, topology.switches));
  const names = topology.switches.map((bridge) => bridge.split('/')[0]!);
  const [from = [], to = []] = splitTrunkNameIntoSwitches(name, names).map((end) => bridgesOfSwitch(topology, end));
  return [...uplinks, ...uplinks.map(([a, b]) => [b, a] as const)].flatMap(([a, b]) =>
    from.includes(a) && to.includes(b) ? `${a}-${b}` : [],
  );
}
