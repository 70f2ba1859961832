/**
 * Finds the packages whose availability a step of the state machine may have changed. The number of steps grows with
 * the number of packages, so examining every package after every step would take quadratic time.
 *
 * A local change is logged as an event that names the package. A change on a peer arrives in that peer's heartbeat. Any
 * other change, such as a new cluster state or a failed interface, may affect all packages.
 */

import type { Ms } from '../base/time.js';
import type { Action } from '../core/action.js';
import { isEventUsedFor } from '../core/event-catalog.js';
import type { Input } from '../core/input.js';
import type { Node } from '../core/node.js';

export class ChangedPackageTracker {
  readonly #node: Node;
  readonly #changed = new Set<string>();
  /** Maps each node to the packages whose availability depends on its heartbeats. */
  readonly #dependents = new Map<string, Set<string>>();
  readonly #heardAt = new Map<string, Ms>();
  /** The values on which all packages depend, as of the last call of `take`. */
  #shared: unknown[] = [];

  constructor(node: Node) {
    this.#node = node;
  }

  /** Records the events of one step. It must be called after each step of the state machine. */
  read(actions: readonly Action[]): void {
    for (const action of actions) {
      if (action.kind !== 'journal') continue;
      if (action.entry.package !== undefined) this.add(action.entry.package);
      else if (isEventUsedFor(action.entry.event, 'availability')) this.#shared = [];
    }
  }

  add(name: string): void {
    this.#changed.add(name);
  }

  /** Counts the package as changed at each heartbeat from that node, until `take` next returns `all`. */
  dependOn(name: string, node: string | null | undefined): void {
    if (node != null) this.#dependents.getOrInsert(node, new Set()).add(name);
  }

  /** Returns the names of the packages that may have changed since the last call. */
  take(now: Ms, input: Input, isCutOff: boolean): string[] | 'all' {
    const { cluster, state } = this.#node;
    const shared: unknown[] = [
      cluster,
      state.membership.record.document,
      isCutOff,
      state.membership.fitness.strandedNets,
    ];
    const isHeartbeat = input.kind === 'datagram-received' || input.kind === 'serial-received';
    let hasLostPeer = false;
    for (const name in state.health.peers) {
      const { health, heardAt } = state.health.peers[name]!;
      const member = state.membership.peers[name];
      shared.push(health, member?.health, member?.incarnation);
      hasLostPeer ||= health === 'lost';
      // Two heartbeats can arrive at the same instant.
      if (heardAt === this.#heardAt.get(name) && !(isHeartbeat && heardAt === now)) continue;
      this.#heardAt.set(name, heardAt);
      for (const dependent of this.#dependents.get(name) ?? []) this.add(dependent);
    }
    shared.push(hasLostPeer && this.#node.isProbablyCutOff(now));
    const names = [...this.#changed];
    if (names.length > 0) this.#changed.clear();
    if (shared.every((value, i) => value === this.#shared[i])) return names;
    this.#shared = shared;
    this.#dependents.clear();
    return 'all';
  }
}
