import type { Ms } from '../../base/time.js';
import type { ClusterFacts } from './invariant.js';

interface Since {
  node: string;
  since: Ms;
  /** The total time for which the node's kernel had blocked calls when the condition began. */
  heldMs: Ms;
}

/**
 * Tracks conditions, each identified by a key, that a daemon must repair within `withinMs`. Time counts only while the
 * node's daemon is running, because a frozen daemon cannot repair anything. Extra time for which the kernel blocks
 * netlink calls is excluded too, because one change consists of many calls.
 */
export class ConditionTimeLimitTracker {
  readonly #facts: ClusterFacts;
  readonly #withinMs: Ms;
  readonly #open = new Map<string, Since>();

  constructor(facts: ClusterFacts, withinMs: Ms) {
    this.#facts = facts;
    this.#withinMs = withinMs;
  }

  /** Records whether the condition currently holds. `onOverdue` is called if it lasts too long. */
  note(node: string, key: string, isActive: boolean, onOverdue: () => void): void {
    if (!isActive) {
      this.#open.delete(key);
      return;
    }
    if (this.#open.has(key)) return;
    const state = { node, since: this.#facts.now(), heldMs: this.#facts.host(node).heldMs };
    this.#open.set(key, state);
    this.#facts.after(this.#withinMs, () => this.#check(node, key, state, onOverdue));
  }

  /** Returns whether a condition that began by the given time still holds on a node whose daemon runs. */
  isWaiting(begunBy: Ms): boolean {
    return [...this.#open.values()].some(
      ({ node, since }) => since <= begunBy && this.#facts.host(node).awakeSince !== Infinity,
    );
  }

  #check(node: string, key: string, state: Since, onOverdue: () => void): void {
    if (this.#open.get(key) !== state) return;
    const { awakeSince, heldMs } = this.#facts.host(node);
    const from = Math.max(state.since, awakeSince) + heldMs - state.heldMs;
    const leftMs = from === Infinity ? this.#withinMs : from + this.#withinMs - this.#facts.now();
    if (leftMs <= 0) onOverdue();
    else this.#facts.after(leftMs, () => this.#check(node, key, state, onOverdue));
  }
}
