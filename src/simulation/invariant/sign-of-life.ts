import type { Action } from '../../action.js';
import type { Input, Ms } from '../../input.js';
import type { Node } from '../../node.js';
import type { Facts, Invariant } from './invariant.js';

/** Of `nodeTimeout`: until both may be judged, until the lease of the one that gives way is over, and one to spare. */
const WITHIN_TIMEOUTS = 3;

/** What one node hears of the other, without a longer silence. */
interface Heard {
  since: Ms;
  at: Ms;
}

/**
 * S1, where each of two nodes is its own quorum: both may answer for one address as long as they do not know of each
 * other. Once each takes frames or datagrams of the other, of whatever kind, one of them lets go. Who sent what is known in the
 * simulator only. Two with different keys or cluster files have nothing to say to each other, and as with S1 elsewhere one whose
 * rules somebody flushed does not count.
 */
export class SignOfLife implements Invariant {
  readonly name = 'S1';
  readonly #facts: Facts;
  readonly #sent = new WeakMap<Uint8Array, string>();
  /** By who hears: of two nodes there is one other. */
  readonly #heard = new Map<string, Heard>();
  /** Node → cluster file and keys of its daemon. */
  readonly #speaks = new Map<string, string>();
  /** Address → since when both answer for it. */
  readonly #shared = new Map<string, Ms>();
  readonly #gapMs: Ms;
  readonly #withinMs: Ms;

  constructor(facts: Facts) {
    this.#facts = facts;
    const { nodeTimeoutMs, pollMs } = facts.cluster.timing;
    this.#gapMs = 2 * pollMs + nodeTimeoutMs;
    this.#withinMs = 2 * pollMs + WITHIN_TIMEOUTS * nodeTimeoutMs;
  }

  changed(): void {
    for (const address of this.#facts.floating) {
      const holders = this.#facts.answering(address).filter((name) => this.#facts.host(name).gateStands);
      if (holders.length < 2) this.#shared.delete(address);
      else if (!this.#shared.has(address)) this.#shared.set(address, this.#facts.now());
    }
  }

  stepping(node: string, input: Input): void {
    if (input.kind === 'started') this.#heard.delete(node);
    const from = 'bytes' in input ? this.#sent.get(input.bytes) : undefined;
    if (from === undefined || from === node) return;
    const now = this.#facts.now();
    const { since, at } = this.#heard.get(node) ?? { since: now, at: now };
    this.#heard.set(node, { since: now - at > this.#gapMs ? now : since, at: now });
    for (const [address, both] of this.#shared)
      if (this.#facts.nodes.every((name) => this.#hasHeard(name, both))) {
        this.#facts.violated('S1', `${this.#facts.nodes.join(' and ')} answer for ${address}, and hear each other`);
        this.#shared.delete(address);
      }
  }

  stepped(node: string, { kind }: Input, actions: readonly Action[], { cluster, keys }: Node): void {
    for (const action of actions) if ('bytes' in action) this.#sent.set(action.bytes, node);
    if (kind === 'started' || kind === 'keys-read' || kind === 'file-taken')
      this.#speaks.set(node, `${cluster.digest} ${keys.join()}`);
  }

  /** The other one, since both answer, for so long that one of them had to let go? */
  #hasHeard(node: string, both: Ms): boolean {
    const { since, at } = this.#heard.get(node) ?? { since: 0, at: 0 };
    const from = Math.max(since, both, this.#facts.host(node).awakeSince);
    return at - from > this.#withinMs && new Set(this.#speaks.values()).size === 1;
  }
}
