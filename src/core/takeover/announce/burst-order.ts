/**
 * Which announcement leaves next. After a takeover hundreds of addresses are announced for seconds, and every input asks when
 * the next frame is due: so the bursts are kept in order, and none is looked at before its turn.
 *
 * The order follows from the bursts alone and is no part of the state: one that came out of a snapshot is ordered anew.
 */
import type { Ms } from '../../input.js';
import { Queue } from './queue.js';
import type { Burst, Bursts } from './state.js';

export function burstKey(net: string, address: string): string {
  return `${net} ${address}`;
}

/** Those of one net, which may limit how many frames leave. */
interface Line {
  readonly net: string;
  /** Due at the last look. */
  readonly due: Queue<Burst>;
  readonly later: Queue<Burst>;
}

/** First rounds go before repeats, request forms before reply forms, and the longest waiting goes first. */
function leavesBefore(one: Burst, other: Burst): boolean {
  const rank = one.round - other.round || one.form - other.form || one.dueAt - other.dueAt || one.order - other.order;
  return rank < 0;
}

export class BurstOrder {
  readonly #bursts: Bursts;
  readonly #lines: Line[] = [];

  constructor(bursts: Bursts) {
    this.#bursts = bursts;
    for (const key in bursts) this.add(bursts[key]!);
  }

  /** A new one, or one that waits for its next frame. */
  add(burst: Burst): void {
    let line = this.#lines.find(({ net }) => net === burst.net);
    if (line === undefined) {
      line = { net: burst.net, due: new Queue(leavesBefore), later: new Queue((a, b) => a.dueAt < b.dueAt) };
      this.#lines.push(line);
    }
    line.later.add(burst);
  }

  /** The one whose frame leaves next, of the nets that take one now; it is to be added again if it goes on. */
  take(now: Ms, takesOne: (net: string) => boolean): Burst | undefined {
    let next: Line | undefined;
    for (const line of this.#lines) {
      const first = this.#firstDue(line, now);
      if (first === undefined || !takesOne(line.net)) continue;
      if (next === undefined || leavesBefore(first, next.due.first!)) next = line;
    }
    return next?.due.takeFirst();
  }

  /** When the first frame is due, if its net takes one from `opensAt` on; Infinity: there is none. */
  deadline(opensAt: (net: string) => Ms): Ms {
    let at = Infinity;
    for (const { net, due, later } of this.#lines) {
      const first = this.#present(due) ?? this.#present(later);
      if (first !== undefined) at = Math.min(at, Math.max(first.dueAt, opensAt(net)));
    }
    return at;
  }

  #firstDue({ due, later }: Line, now: Ms): Burst | undefined {
    for (let next = this.#present(later); next !== undefined && next.dueAt <= now; next = this.#present(later))
      due.add(later.takeFirst()!);
    return this.#present(due);
  }

  /** Those that were withdrawn, or replaced, are passed over when their turn comes. */
  #present(queue: Queue<Burst>): Burst | undefined {
    for (let first = queue.first; first !== undefined; first = queue.first) {
      if (this.#bursts[burstKey(first.net, first.address)] === first) return first;
      queue.takeFirst();
    }
    return undefined;
  }
}
