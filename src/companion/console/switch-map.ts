/** Remembers which switch each NIC is plugged into, as LLDP reports it. */
import type { Cluster } from '../../config/cluster.js';
import type { SwitchPort } from '../../core/link-status.js';
import type { NodeStatus } from '../../core/status.js';
import { linksByNic } from '../../render/text/connectivity.js';

/** The cable of a NIC, or of one port of a bond. `switch` is unique among the switches. */
export interface KnownCable {
  card: string;
  switch: string;
  port: string;
}

/** A NIC keeps its last switch when LLDP falls silent, because that is when its cable or its node has failed. */
export class SwitchMap {
  /** Maps each NIC, as `node.nic`, to the neighbor of each of its cards. */
  readonly #neighbors = new Map<string, Map<string, SwitchPort>>();

  /** Returns the cables of each NIC, by `node.nic`. */
  update(status: NodeStatus): Map<string, KnownCable[]> {
    for (const [name, link] of Object.entries(linksByNic(status))) {
      const nic = name.replace('/', '.');
      const cards = Object.entries(link.ports ?? { [name.split('/')[1]!]: link });
      const known = cards.flatMap(([card, { neighbor = this.#neighbors.get(nic)?.get(card) }]) =>
        neighbor ? [[card, neighbor] as const] : [],
      );
      if (known.length > 0) this.#neighbors.set(nic, new Map(known));
    }
    const all = [...this.#neighbors.values()].flatMap((cards) => [...cards.values()]);
    const cablesOf = (cards: Map<string, SwitchPort>): KnownCable[] =>
      [...cards].map(([card, neighbor]) => ({ card, switch: uniqueName(neighbor, all), port: neighbor.port }));
    return new Map([...this.#neighbors].map(([nic, cards]) => [nic, cablesOf(cards)]));
  }
}

/** Switches may share a factory name. The name is also used as a key of objects, so it must not be a built-in one. */
function uniqueName({ switch: name, chassisId }: SwitchPort, all: readonly SwitchPort[]): string {
  const isAmbiguous = name in {} || all.some((other) => other.switch === name && other.chassisId !== chassisId);
  return isAmbiguous ? `${name} (${chassisId})` : name;
}

/** Returns the `switches` of the configuration file, corrected by LLDP. A bond counts for the switch of its first port. */
export function observedSwitches(
  { switches = {} }: Cluster,
  cables: ReadonlyMap<string, KnownCable[]>,
): Record<string, string[]> {
  const observed = new Map(
    Object.entries(switches).map(([name, nics]) => [name, nics.filter((nic) => !cables.has(nic))]),
  );
  for (const [nic, [first]] of cables) observed.set(first!.switch, [...(observed.get(first!.switch) ?? []), nic]);
  return Object.fromEntries([...observed].filter(([, nics]) => nics.length > 0));
}
