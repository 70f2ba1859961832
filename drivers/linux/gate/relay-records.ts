/**
 * Assigns the relay table's sets of connections to moves, and mirrors what batond has written to the `kept` sets.
 *
 * A connection's key contains the virtual IP, so moves of different packages share their sets. The elements of a
 * finished move stay until no move uses the set. A later move of the same address must not see them, so it gets the
 * next generation of sets.
 */

import type { GateRelay } from '../../../src/core/io/relay.js';
import { flowSetsOf } from './relay-decisions.js';
import { addressKeys, flowSetName } from './relay-rules.js';
import { IP_FAMILIES, type IpFamily } from './rule-parts.js';

/** One move's elements in the `kept` set of one address family. */
export interface KeptConnections {
  set: string;
  generation: number;
  ip: IpFamily;
  /** The number of times that the sockets have been listed. */
  listings: number;
  /** The elements, each with the number of the last listing that contained it. */
  flows: Map<string, number>;
}

export class RelayRecords {
  readonly #generations = new Map<string, number>();
  readonly #lastGenerationByAddress = new Map<string, number>();
  #kept = new Map<string, KeptConnections[]>();
  #switched = new Set<string>();

  /** Gives a generation to each of these moves that has none. */
  assignGenerations(relays: readonly GateRelay[]): void {
    for (const [id, addresses] of addressesByMove(relays.filter(({ id }) => !this.#generations.has(id)))) {
      const last = addresses.reduce(
        (most, address) => Math.max(most, this.#lastGenerationByAddress.get(address) ?? 0),
        0,
      );
      this.#generations.set(id, last + 1);
      for (const address of addresses) this.#lastGenerationByAddress.set(address, last + 1);
    }
  }

  generationOf(id: string): number {
    return this.#generations.get(id)!;
  }

  /** Records that the kernel now has exactly these relays. */
  written(relays: readonly GateRelay[]): void {
    const ids = new Set(relays.map(({ id }) => id));
    for (const id of this.#generations.keys()) if (!ids.has(id)) this.#generations.delete(id);
    if (ids.size === 0) this.#lastGenerationByAddress.clear();
    this.#switched = new Set(relays.filter(({ step }) => step === 'forwarding').map(({ id }) => id));
    const keeping = addressesByMove(relays.filter((relay) => flowSetsOf(relay).includes('kept')));
    this.#kept = new Map(
      [...keeping].map(([id, addresses]) => [id, this.#kept.get(id) ?? this.#newKept(id, addresses)]),
    );
  }

  #newKept(id: string, addresses: readonly string[]): KeptConnections[] {
    return IP_FAMILIES.filter((ip) => addressKeys(addresses, ip).length > 0).map((ip) => ({
      set: flowSetName('kept', ip, this.generationOf(id)),
      generation: this.generationOf(id),
      ip,
      listings: 0,
      flows: new Map<string, number>(),
    }));
  }

  /** Returns whether the kernel forwards this move's packets. */
  hasSwitched(id: string): boolean {
    return this.#switched.has(id);
  }

  get allKept(): KeptConnections[] {
    return [...this.#kept.values()].flat();
  }

  /** Returns an empty list unless the kernel's rules keep connections for this move. */
  keptOf(id: string): readonly KeptConnections[] {
    return this.#kept.get(id) ?? [];
  }
}

function addressesByMove(relays: readonly GateRelay[]): Map<string, string[]> {
  const moves = new Map<string, string[]>();
  for (const { id, addresses } of relays) moves.set(id, [...(moves.get(id) ?? []), ...addresses]);
  return moves;
}
