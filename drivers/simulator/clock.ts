/**
 * Implements virtual time as an event queue that jumps from one event to the next. Events with the same time run in the
 * order in which they were scheduled.
 */

import type { Ms } from '../../src/base/time.js';

export interface Timer {
  readonly at: Ms;
  cancelled: boolean;
}

interface Entry extends Timer {
  readonly order: number;
  readonly run: () => void;
  /** The entry that was scheduled right after this one for the same time. Chaining it here bypasses the heap. */
  next: Entry | null;
  isOver: boolean;
}

export class Clock {
  #now: Ms = 0;
  #order = 0;
  readonly #heap: Entry[] = [];
  #latest: Entry | null = null;

  get now(): Ms {
    return this.#now;
  }

  /** Schedules a callback at the given time. A time in the past is treated as now. */
  at(when: Ms, run: () => void): Timer {
    const at = when > this.#now ? when : this.#now;
    const entry: Entry = { at, order: this.#order++, run, next: null, cancelled: false, isOver: false };
    const latest = this.#latest;
    this.#latest = entry;
    if (latest !== null && latest.at === at && !latest.isOver) latest.next = entry;
    else this.#push(entry);
    return entry;
  }

  after(delayMs: Ms, run: () => void): Timer {
    return this.at(this.#now + delayMs, run);
  }

  /** Runs all events that are due up to and including the given time, including those that are scheduled meanwhile. */
  runUntil(when: Ms): void {
    for (let first = this.#heap[0]; first !== undefined && first.at <= when; first = this.#heap[0]) {
      this.#pop();
      for (let entry: Entry | null = first; entry !== null; entry = entry.next) {
        if (!entry.cancelled) {
          this.#now = entry.at;
          entry.run();
        }
        entry.isOver = true;
      }
    }
    this.#now = Math.max(this.#now, when);
  }

  #push(entry: Entry): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(entry);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent]!;
      if (!before(entry, above)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = entry;
  }

  /** Removes the earliest entry from the heap. */
  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      const right = heap[child + 1];
      if (right !== undefined && before(right, heap[child]!)) child++;
      const below = heap[child]!;
      if (!before(below, last)) break;
      heap[at] = below;
      at = child;
    }
    heap[at] = last;
  }
}

function before(a: Entry, b: Entry): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
