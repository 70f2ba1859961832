/** Tracks which nodes hear each other, from the heartbeats that the simulated network delivers. */

import { nodeWithAddress } from '../../base/configured/arbiter-location.js';
import type { Ms } from '../../base/time.js';
import type { Input } from '../../core/input.js';
import type { ClusterFacts } from './invariant.js';

export class NodeContacts {
  readonly #facts: ClusterFacts;
  /** Maps a receiver and a sender to the latest period in which heartbeats arrived without a gap. */
  readonly #periods = new Map<string, { from: Ms; to: Ms }>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  stepping(node: string, input: Input): void {
    if (input.kind !== 'datagram-received') return;
    const key = `${node} ${nodeWithAddress(this.#facts.cluster, input.from)?.name}`;
    this.#periods.set(key, { from: this.#heardSince(key), to: this.#facts.now() });
  }

  /** Returns whether heartbeats have passed both ways for one interval, in which two daemons accept each other. */
  hearEachOther(first: string, second: string): boolean {
    const since = Math.max(this.#heardSince(`${first} ${second}`), this.#heardSince(`${second} ${first}`));
    return this.#facts.now() - since >= this.#facts.cluster.timing.heartbeatMs;
  }

  /** Returns the current time if the heartbeats have stopped. */
  #heardSince(key: string): Ms {
    const now = this.#facts.now();
    const period = this.#periods.get(key);
    return period && now - period.to < this.#facts.cluster.timing.nodeTimeoutMs ? period.from : now;
  }
}
