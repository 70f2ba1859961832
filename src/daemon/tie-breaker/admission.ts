/**
 * Decides which connections the tie-breaker keeps and which frames it reads, so that hosts without credentials can neither
 * keep it busy nor crowd out the nodes. Addresses only set priorities, and never replace authentication.
 */

import type { Ms } from '../../base/time.js';

/** There is room for the idle connections of 16 nodes, and for commands. */
export const CONNECTIONS_MAX = 128;
/** A frame up to this length is always read. That covers every read, and the writes of most clusters. */
export const SMALL_FRAME_BYTES = 4096;
/** The bytes per second that longer frames may have in total before they are authenticated. */
export const BUDGET_BYTES = 2 << 20;
const KNOWN_ADDRESSES_MAX = 64;

interface Entry {
  address: string;
  isAuthenticated: boolean;
  /** The budget that has paid for the first frame, and the amount, which is returned if the frame is authentic. */
  charge?: { budget: Budget; bytes: number };
}

interface Budget {
  bytes: number;
  at: Ms;
}

export class Admission<Connection> {
  /** The least recently used connection comes first. */
  readonly #entries = new Map<Connection, Entry>();
  /** The addresses from which authentic requests have come, with the most recent last. */
  readonly #known = new Set<string>();
  /** Known addresses have a budget of their own, which unknown ones cannot use up. */
  readonly #budgets = { known: { bytes: BUDGET_BYTES, at: 0 }, other: { bytes: BUDGET_BYTES, at: 0 } };

  get connections(): Connection[] {
    return [...this.#entries.keys()];
  }

  /** Adds a connection, and returns another one that must be closed to make room, if any. */
  add(connection: Connection, address: string): Connection | undefined {
    const surplus = this.#entries.size >= CONNECTIONS_MAX ? this.#leastValuable() : undefined;
    if (surplus !== undefined) this.remove(surplus);
    this.#entries.set(connection, { address, isAuthenticated: false });
    return surplus;
  }

  remove(connection: Connection): void {
    this.#entries.delete(connection);
  }

  isAuthenticated(connection: Connection): boolean {
    return this.#entries.get(connection)?.isAuthenticated === true;
  }

  /** Returns whether a frame of that length may be read. It may be called for every piece of the frame. */
  allowsFrame(connection: Connection, bytes: number, now: Ms): boolean {
    const entry = this.#entries.get(connection);
    if (entry === undefined) return false;
    if (entry.isAuthenticated || entry.charge !== undefined || bytes <= SMALL_FRAME_BYTES) return true;
    const budget = this.#budgets[this.#known.has(entry.address) ? 'known' : 'other'];
    budget.bytes = Math.min(BUDGET_BYTES, budget.bytes + (BUDGET_BYTES * (now - budget.at)) / 1000);
    budget.at = now;
    if (bytes > budget.bytes) return false;
    budget.bytes -= bytes;
    entry.charge = { budget, bytes };
    return true;
  }

  /** Records that the connection has sent an authentic request. */
  authenticate(connection: Connection): void {
    const { address, charge } = this.#entries.get(connection)!;
    if (charge !== undefined) charge.budget.bytes += charge.bytes;
    this.#entries.delete(connection);
    this.#entries.set(connection, { address, isAuthenticated: true });
    this.#known.delete(address);
    this.#known.add(address);
    if (this.#known.size > KNOWN_ADDRESSES_MAX) this.#known.delete(this.#known.values().next().value!);
  }

  /** Unknown addresses go first, then unauthenticated connections, and among equals the oldest of the address that has most. */
  #leastValuable(): Connection {
    const counts = new Map<string, number>();
    for (const { address } of this.#entries.values()) counts.set(address, (counts.get(address) ?? 0) + 1);
    const valueOf = ({ address, isAuthenticated }: Entry): number =>
      (Number(this.#known.has(address)) + Number(isAuthenticated)) * CONNECTIONS_MAX - counts.get(address)!;
    return [...this.#entries].reduce((least, next) => (valueOf(next[1]) < valueOf(least[1]) ? next : least))[0];
  }
}
