/**
 * Orders the pending announcements. After a failover, hundreds of addresses are announced for seconds and every input
 * asks when the next frame is due, so the bursts are kept in priority queues and none is examined before its turn.
 *
 * The order is derived from the bursts and is not part of the state, so it is rebuilt after a snapshot is restored. A
 * priority queue finds the first item cheaply, however many are queued.
 */

import type { Ms } from '../../../base/time.js';
import type { AnnouncementBurst, AnnouncementBursts } from './state.js';

/** A priority queue based on a binary heap. The fields that `before` compares must not change while an item is queued. */
class PriorityQueue<T> {
  readonly #items: T[] = [];
  readonly #before: (first: T, second: T) => boolean;

  constructor(before: (first: T, second: T) => boolean) {
    this.#before = before;
  }

  get first(): T | undefined {
    return this.#items[0];
  }

  add(item: T): void {
    const items = this.#items;
    let at = items.push(item) - 1;
    while (at > 0) {
      const above = (at - 1) >> 1;
      if (!this.#before(item, items[above]!)) break;
      items[at] = items[above]!;
      at = above;
    }
    items[at] = item;
  }

  pop(): T | undefined {
    const items = this.#items;
    const first = items[0];
    const last = items.pop();
    if (last === undefined || items.length === 0) return first;
    let at = 0;
    for (;;) {
      let below = 2 * at + 1;
      if (below >= items.length) break;
      if (below + 1 < items.length && this.#before(items[below + 1]!, items[below]!)) below++;
      if (!this.#before(items[below]!, last)) break;
      items[at] = items[below]!;
      at = below;
    }
    items[at] = last;
    return first;
  }
}

export function burstKey(net: string, address: string): string {
  return `${net} ${address}`;
}

/** The bursts of one network, which may have its own rate limit. */
interface NetQueues {
  readonly net: string;
  /** The bursts that were due at the last check. */
  readonly due: PriorityQueue<AnnouncementBurst>;
  readonly later: PriorityQueue<AnnouncementBurst>;
}

/**
 * Returns whether the announcement `first` is sent before `second`. First rounds go before repeats, gratuitous ARP
 * requests before replies, and otherwise the longest-waiting announcement goes first.
 */
function isSentBefore(first: AnnouncementBurst, second: AnnouncementBurst): boolean {
  const rank =
    first.round - second.round || first.form - second.form || first.dueAt - second.dueAt || first.order - second.order;
  return rank < 0;
}

export class BurstScheduler {
  readonly #bursts: AnnouncementBursts;
  readonly #queuesByNet: NetQueues[] = [];

  constructor(bursts: AnnouncementBursts) {
    this.#bursts = bursts;
    for (const key in bursts) this.add(bursts[key]!);
  }

  /** Adds a new burst, or one that is waiting for its next frame. */
  add(burst: AnnouncementBurst): void {
    let queues = this.#queuesByNet.find(({ net }) => net === burst.net);
    if (queues === undefined) {
      queues = {
        net: burst.net,
        due: new PriorityQueue(isSentBefore),
        later: new PriorityQueue((a, b) => a.dueAt < b.dueAt),
      };
      this.#queuesByNet.push(queues);
    }
    queues.later.add(burst);
  }

  /**
   * Removes and returns the burst whose frame is next, among those whose rate limits allow a frame now. The caller must add
   * it again if it has more frames.
   */
  popNextDue(now: Ms, isAllowed: (burst: AnnouncementBurst) => boolean): AnnouncementBurst | undefined {
    let next: NetQueues | undefined;
    for (const queues of this.#queuesByNet) {
      const first = this.#firstDue(queues, now);
      if (first === undefined || !isAllowed(first)) continue;
      if (next === undefined || isSentBefore(first, next.due.first!)) next = queues;
    }
    return next?.due.pop();
  }

  /**
   * Returns the time at which the first frame can be sent, given that the rate limits allow it from `opensAt` on.
   * Returns Infinity if there is none.
   */
  deadline(opensAt: (burst: AnnouncementBurst) => Ms): Ms {
    let at = Infinity;
    for (const { due, later } of this.#queuesByNet) {
      const first = this.#peekActive(due) ?? this.#peekActive(later);
      if (first !== undefined) at = Math.min(at, Math.max(first.dueAt, opensAt(first)));
    }
    return at;
  }

  #firstDue({ due, later }: NetQueues, now: Ms): AnnouncementBurst | undefined {
    for (let next = this.#peekActive(later); next !== undefined && next.dueAt <= now; next = this.#peekActive(later)) {
      due.add(later.pop()!);
    }
    return this.#peekActive(due);
  }

  /** Returns the first active burst in the queue. Canceled and replaced bursts are discarded when they reach the front. */
  #peekActive(queue: PriorityQueue<AnnouncementBurst>): AnnouncementBurst | undefined {
    for (let first = queue.first; first !== undefined; first = queue.first) {
      if (this.#bursts[burstKey(first.net, first.address)] === first) return first;
      queue.pop();
    }
    return undefined;
  }
}
