/** Makes pairs of "it leaves" and "it has arrived" out of batond's warnings and of looks at its status. It does no I/O. */
import { moveKindOf, type PlacementCause } from '../cause.js';
import type { MoveOrder } from '../request.js';
import type { NodeStatus, PackageStatus } from '../status.js';
import type { MoveNews } from './protocol.js';

export interface Leaving {
  package: string;
  from: string;
  /** Null: not known yet. */
  to: string | null;
  /** The planned move that waits for the listener. Null: nothing waits, the package has stopped answering on `from` already. */
  order: MoveOrder | null;
}

export interface Moved {
  package: string;
  from: string;
  /** Where it runs now; `from` if it has stayed or come back. Null: batond has ended meanwhile, or the package is gone. */
  to: string | null;
  /** Why it came there, as in the journal: `operator`, `failback`, `node-lost`. Null: it did not come to another node, or batond cannot tell. */
  cause: string | null;
  /** It was ordered, or is a failback or an orderly stop; not a failure. */
  planned: boolean;
  /** `before` was called while the move still waited for it. */
  warned: boolean;
}

interface Told {
  before(leaving: Leaving): void;
  after(moved: Moved): void;
}

/** The end of a warning may reach this node before the heartbeats that show the move. So long may the status lag. */
const LAG_MAX_MS = 2000;

/** As the journal has them; that of any other order is `operator`. */
const CAUSES: Partial<Record<MoveOrder, PlacementCause>> = {
  'node-halt': 'node-halted',
  failback: 'failback',
  stop: 'node-leaving',
};

export class Whereabouts {
  readonly #package: string;
  readonly #tell: Told;
  /** Where it was last seen running. */
  #node: string | null = null;
  /** `before` was told, `after` not yet. */
  #open: { from: string; warned: boolean } | null = null;
  /** Until then a status that contradicts the end of a warning is taken to be old. */
  #lagsUntil = -Infinity;
  /** By the numbers of the warnings that are not over. */
  readonly #orders = new Map<number, MoveOrder>();

  constructor(name: string, tell: Told) {
    this.#package = name;
    this.#tell = tell;
  }

  /** `now`, here and below: monotonic milliseconds. */
  hear(news: MoveNews, now: number): void {
    if (news.is === 'warning') {
      this.#orders.set(news.warning, news.order);
      this.#leave(news.from, news.to, news.order);
    } else if (news.is === 'over') {
      const cause = CAUSES[this.#orders.get(news.warning) ?? 'package-move'] ?? 'operator';
      this.#orders.delete(news.warning);
      if (news.done) this.#lagsUntil = now + LAG_MAX_MS;
      if (news.to !== null && this.#orders.size === 0) this.#arrive(news.to, cause);
    }
  }

  see(status: NodeStatus, now: number): void {
    const seen = status.packages.find(({ name }) => name === this.#package);
    if (seen === undefined) return this.lose();
    const isOld = this.#open ? seen.node === this.#open.from : seen.node !== this.#node || seen.state !== 'running';
    if (isOld && now < this.#lagsUntil) return;
    this.#lagsUntil = -Infinity;
    if (this.#node !== null && hasLeft(this.#node, seen, status))
      this.#leave(this.#node, seen.node === this.#node ? null : seen.node, null);
    if (seen.state === 'running' && this.#orders.size === 0)
      this.#arrive(seen.node, seen.reasons?.at(-1)?.cause ?? null);
  }

  /** batond has gone, or the package has left the cluster file. Nobody may be left waiting for the end of a move. */
  lose(): void {
    this.#orders.clear();
    this.#arrive(null, null);
  }

  #leave(from: string, to: string | null, order: MoveOrder | null): void {
    if (this.#open !== null) return;
    this.#open = { from, warned: order !== null };
    this.#tell.before({ package: this.#package, from, to, order });
  }

  #arrive(to: string | null, whyThere: string | null): void {
    this.#node = to ?? this.#node;
    if (this.#open === null) return;
    const { from, warned } = this.#open;
    this.#open = null;
    const cause = to === from ? null : whyThere;
    // A package that follows another one has no cause of its own.
    const planned = cause === null || cause === 'follows' ? warned : moveKindOf(cause) === 'planned';
    this.#tell.after({ package: this.#package, from, to, cause, planned, warned });
  }
}

/**
 * A package also shows as `halted` or `starting` while its holder's batond restarts, or while this node's has not heard the
 * holder yet. It goes on answering then.
 */
function hasLeft(holder: string, { node, state }: PackageStatus, { peers }: NodeStatus): boolean {
  if (node !== holder) return node !== null;
  if (state !== 'halted') return state !== 'running' && state !== 'starting';
  const peer = peers.find((one) => one.node === holder);
  return peer?.health !== 'unheard' && peer?.isRestarting !== true;
}
