import { packagesWithPrograms } from '../../base/configured/package-programs.js';
import type { Ms } from '../../base/time.js';
import type { Node } from '../../core/node.js';
import { floatingAddressesOfPackage } from '../../core/takeover/floating/floating-address.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/** The longest downtime of a planned move, in the simulator or on a real kernel and under any load. */
const DOWNTIME_MAX_MS: Ms = 1000;

interface Move {
  to: string;
  package: string;
  since: Ms;
  unreachableSince: Ms | null;
}

/**
 * Rule L4: a planned move of an address-only package causes at most one second of downtime, from the old owner's last
 * answer to the new owner's first. A move is planned if an operator requested it and no fault is active meanwhile. Only
 * the simulator knows that, so recordings are not checked.
 */
export class PlannedMoveInvariant implements Invariant {
  readonly name = 'L4';
  readonly #facts: ClusterFacts;
  /** The moves in progress, keyed by address. */
  readonly #moves = new Map<string, Move>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  journalled({ event, package: name = '', from, to, cause }: NodeEvent, { cluster }: Node): void {
    // Stop tracking the moves when a new configuration file is applied, because it may remove any address from a
    // package.
    if (event === 'file') this.#moves.clear();
    if (event !== 'placed') return;
    for (const { id } of floatingAddressesOfPackage(cluster, name)) this.#moves.delete(id);
    if (cause !== 'operator' || to === undefined || from === to || this.#facts.calmSince() === Infinity) return;
    if (packagesWithPrograms(cluster).some((pkg) => pkg.name === name)) return;
    const since = this.#facts.now();
    for (const { id } of floatingAddressesOfPackage(cluster, name)) {
      this.#moves.set(id, { to, package: name, since, unreachableSince: null });
    }
  }

  changed(): void {
    for (const [address, move] of this.#moves) {
      const answering = this.#facts.answering(address);
      if (answering.includes(move.to)) {
        this.#moves.delete(address);
      } else if (answering.length > 0) {
        move.unreachableSince = null;
      } else if (move.unreachableSince === null) {
        const unreachableSince = this.#facts.now();
        move.unreachableSince = unreachableSince;
        this.#facts.after(DOWNTIME_MAX_MS, () => this.#checkDowntime(address, move, unreachableSince));
      }
    }
  }

  #checkDowntime(address: string, move: Move, unreachableSince: Ms): void {
    if (this.#moves.get(address) !== move || move.unreachableSince !== unreachableSince) return;
    if (this.#facts.calmSince() > move.since) return;
    const awake = this.#facts.nodes.every((node) => this.#facts.host(node).awakeSince <= move.since);
    if (awake) {
      this.#facts.violated(
        'L4',
        `${address} was unreachable for ${DOWNTIME_MAX_MS} ms during the planned move of package ${move.package} to ${move.to}`,
      );
    }
  }
}
