/**
 * Describes a package that is leaving its node. This file turns batond's warnings and status snapshots into matching
 * pairs of departure and arrival events, without doing any I/O.
 */

import { causesWhere, causeTraits } from '../core/reporting/placement-causes.js';
import type { MoveOrder } from '../core/request.js';
import type { NodeStatus, PackageStatus } from '../core/status.js';
import type { MoveNotification } from './protocol.js';

export interface Leaving {
  package: string;
  from: string;
  /** The node that the package moves to, or null if that is not known yet. */
  to: string | null;
  /**
   * The kind of planned move that is waiting for the subscribed program to get ready. It is null if no move is waiting,
   * because the package has already stopped answering on the node `from`.
   */
  order: MoveOrder | null;
}

export interface Moved {
  package: string;
  from: string;
  /**
   * The node on which the package runs now, which equals `from` if it stayed or came back. It is null if batond has
   * exited in the meantime or the package no longer exists.
   */
  to: string | null;
  /**
   * The cause of the move as in the event log, such as `operator`, `failback` or `node-lost`. It is null if the package
   * did not change nodes or the cause is unknown.
   */
  cause: string | null;
  /** Whether the move resulted from an operator command, a failback or an orderly stop, rather than from a failure. */
  planned: boolean;
  /**
   * Whether the subscriber was warned in time, meaning that its `before` callback ran while the move was still waiting
   * for it.
   */
  warned: boolean;
}

interface MoveCallbacks {
  before(leaving: Leaving): void;
  after(moved: Moved): void;
}

/**
 * The maximum time by which this node's status may lag behind a move. The notice that a planned move is over can arrive
 * before the heartbeats that show the package on its new node.
 */
const LAG_MAX_MS = 2000;

export class MoveTracker {
  readonly #package: string;
  readonly #callbacks: MoveCallbacks;
  /** The node on which the package was last seen running. */
  #node: string | null = null;
  /**
   * The move in progress, for which the subscriber's `before` callback has been called but its `after` callback has
   * not.
   */
  #open: { from: string; warned: boolean } | null = null;
  /** Until this time, a status that contradicts batond's notice that a planned move is over is treated as stale. */
  #lagsUntil = -Infinity;
  /** The kind of each planned move that is still in progress, by warning number. */
  readonly #orders = new Map<number, MoveOrder>();

  constructor(name: string, callbacks: MoveCallbacks) {
    this.#package = name;
    this.#callbacks = callbacks;
  }

  /** Handles a move notification from batond. `now` is in monotonic milliseconds, here and in `handleStatus`. */
  handleNotification(notice: MoveNotification, now: number): void {
    if (notice.is === 'warning') {
      this.#orders.set(notice.warning, notice.order);
      this.#leave(notice.from, notice.to, notice.order);
    } else if (notice.is === 'over') {
      const order = this.#orders.get(notice.warning) ?? 'package-move';
      const [cause = 'operator'] = causesWhere((traits) => traits.order === order);
      this.#orders.delete(notice.warning);
      if (notice.done) this.#lagsUntil = now + LAG_MAX_MS;
      if (notice.to !== null && this.#orders.size === 0) this.#arrive(notice.to, cause);
    }
  }

  handleStatus(status: NodeStatus, now: number): void {
    const current = status.packages.find(({ name }) => name === this.#package);
    if (current === undefined) return this.reset();
    const isOld = this.#open
      ? current.node === this.#open.from
      : current.node !== this.#node || current.state !== 'running';
    if (isOld && now < this.#lagsUntil) return;
    this.#lagsUntil = -Infinity;
    if (this.#node !== null && hasLeft(this.#node, current, status)) {
      this.#leave(this.#node, current.node === this.#node ? null : current.node, null);
    }
    if (current.state === 'running' && this.#orders.size === 0) {
      this.#arrive(current.node, current.reasons?.at(-1)?.cause ?? null);
    }
  }

  /**
   * Ends any move in progress because batond has exited or the package was removed from the configuration, so that no
   * subscriber keeps waiting for the package to arrive.
   */
  reset(): void {
    this.#orders.clear();
    this.#arrive(null, null);
  }

  #leave(from: string, to: string | null, order: MoveOrder | null): void {
    if (this.#open !== null) return;
    this.#open = { from, warned: order !== null };
    this.#callbacks.before({ package: this.#package, from, to, order });
  }

  #arrive(to: string | null, arrivalCause: string | null): void {
    this.#node = to ?? this.#node;
    if (this.#open === null) return;
    const { from, warned } = this.#open;
    this.#open = null;
    const cause = to === from ? null : arrivalCause;
    // A package that moves only to follow another package has no cause of its own, so its move counts as planned if it
    // was announced in advance.
    const planned = cause === null || cause === 'follows' ? warned : causeTraits(cause).kind === 'planned';
    this.#callbacks.after({ package: this.#package, from, to, cause, planned, warned });
  }
}

/**
 * Returns whether the package has left its owner. The states `halted` and `starting` also appear while the owner's
 * batond restarts, or before this node has received a heartbeat from the owner, and the package keeps answering in
 * those cases.
 */
function hasLeft(owner: string, { node, state }: PackageStatus, { peers }: NodeStatus): boolean {
  if (node !== owner) return node !== null;
  if (state !== 'halted') return state !== 'running' && state !== 'starting';
  const peer = peers.find((one) => one.node === owner);
  return peer?.health !== 'unheard' && peer?.isRestarting !== true;
}
