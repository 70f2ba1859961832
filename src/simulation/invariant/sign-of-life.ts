import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/**
 * The time within which a split brain must end once the two nodes have contact, in units of `nodeTimeout`: one to
 * evaluate both nodes, one until the yielding node's lease ends, and one to spare.
 */
const WITHIN_TIMEOUTS = 3;

/** A period in which a node has received messages from the other node without a long gap. */
interface ContactPeriod {
  since: Ms;
  at: Ms;
}

/**
 * Rule S1 (one owner per address) for two nodes that run without a quorum (`quorum: none`): both may answer for an
 * address while they are unaware of each other. Once each receives any frames or datagrams from the other, one of them
 * must release it. Only the simulator knows who sent what. Nodes with different keys or configurations cannot
 * communicate and are exempt, as is a node whose nftables rules were flushed.
 */
export class SplitBrainResolvesInvariant implements Invariant {
  readonly name = 'S1';
  readonly #facts: ClusterFacts;
  readonly #sent = new WeakMap<Uint8Array, string>();
  /** The contact periods, keyed by the receiving node. With two nodes, the sender is always the other one. */
  readonly #contacts = new Map<string, ContactPeriod>();
  /** Maps each node to its daemon's configuration digest and keys. */
  readonly #configs = new Map<string, string>();
  /** Maps each address to the time since which both nodes have answered for it. */
  readonly #shared = new Map<string, Ms>();
  readonly #gapMs: Ms;
  readonly #withinMs: Ms;

  constructor(facts: ClusterFacts) {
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
    if (input.kind === 'started') this.#contacts.delete(node);
    const from = 'bytes' in input ? this.#sent.get(input.bytes) : undefined;
    if (from === undefined || from === node) return;
    const now = this.#facts.now();
    const { since, at } = this.#contacts.get(node) ?? { since: now, at: now };
    this.#contacts.set(node, { since: now - at > this.#gapMs ? now : since, at: now });
    for (const [address, both] of this.#shared) {
      if (this.#facts.nodes.every((name) => this.#hasHadContact(name, both))) {
        this.#facts.violated(
          'S1',
          `${this.#facts.nodes.join(' and ')} both answer for ${address}, although they can reach each other`,
        );
        this.#shared.delete(address);
      }
    }
  }

  stepped(node: string, { kind }: Input, actions: readonly Action[], { cluster, keys }: Node): void {
    for (const action of actions) if ('bytes' in action) this.#sent.set(action.bytes, node);
    if (kind === 'started' || kind === 'keys-read' || kind === 'file-taken') {
      this.#configs.set(node, `${cluster.digest} ${keys.join()}`);
    }
  }

  /**
   * Returns whether, during the split brain, the node has received from the other for long enough that either node
   * should have yielded.
   */
  #hasHadContact(node: string, both: Ms): boolean {
    const { since, at } = this.#contacts.get(node) ?? { since: 0, at: 0 };
    const from = Math.max(since, both, this.#facts.host(node).awakeSince);
    return at - from > this.#withinMs && new Set(this.#configs.values()).size === 1;
  }
}
