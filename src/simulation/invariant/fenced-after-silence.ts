import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import { fenceTarget } from './fenced-nodes.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/** The fraction of `nodeTimeout` that allows for clock drift and late timers. */
const TOLERANCE = 0.01;

/** What one daemon has received from another, since the later of the two started. */
interface Link {
  /** The arrival of the first datagram, and of the first that was sent after the sender had received one. */
  firstAt: Ms;
  firstReplyAt: Ms;
  /** The latest arrival, and the first after the latest gap of half of `nodeTimeout`. */
  lastAt: Ms;
  steadyAt: Ms;
}

/**
 * Rule S27: no daemon starts a fence agent against a node that has not been silent for `nodeTimeout`. The node must have
 * no lease in its kernel, and either none of its datagrams or an unbroken series of them must have arrived in that time.
 * The latter is a node that runs but cannot earn a lease, for example because it receives nothing.
 */
export class FencedAfterSilenceInvariant implements Invariant {
  readonly name = 'S27';
  readonly #facts: ClusterFacts;
  readonly #sent = new WeakMap<Uint8Array, { from: string; at: Ms }>();
  /** The links, keyed by sender and receiver. */
  readonly #links = new Map<string, Link>();
  /** With the same keys, the send time of the latest datagram that arrived after the two daemons had met. */
  readonly #heard = new Map<string, Ms>();
  /** With the same keys, the latest arrival of a datagram from an earlier daemon of the sender. */
  readonly #predecessorAt = new Map<string, Ms>();
  readonly #startedAt = new Map<string, Ms>();
  /** Maps each node to its daemon's configuration digest and keys. */
  readonly #configs = new Map<string, string>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  stepping(node: string, input: Input, { cluster }: Node): void {
    const now = this.#facts.now();
    if (input.kind === 'started') {
      this.#startedAt.set(node, now);
      for (const key of this.#links.keys()) if (key.split(' ').includes(node)) this.#links.delete(key);
    }
    const sent = input.kind === 'datagram-received' ? this.#sent.get(input.bytes) : undefined;
    if (sent === undefined) return;
    const key = `${sent.from} ${node}`;
    if (sent.at < this.#startedAt.get(sent.from)!) return void this.#predecessorAt.set(key, now);
    if (sent.at < this.#startedAt.get(node)!) return;
    // While datagrams of the previous daemon still arrive, the receiver cannot tell its successor from a clone.
    if (now - (this.#predecessorAt.get(key) ?? -Infinity) < 1.5 * cluster.timing.heartbeatMs) return;
    const link = this.#links.get(key) ?? { firstAt: now, firstReplyAt: Infinity, lastAt: now, steadyAt: now };
    const back = this.#links.get(`${node} ${sent.from}`);
    if (back !== undefined && sent.at >= back.firstAt) link.firstReplyAt = Math.min(link.firstReplyAt, now);
    if (back !== undefined && sent.at >= back.firstReplyAt) {
      this.#heard.set(key, Math.max(sent.at, this.#heard.get(key) ?? -Infinity));
    }
    if (now - link.lastAt > (0.5 + TOLERANCE) * cluster.timing.nodeTimeoutMs) link.steadyAt = now;
    link.lastAt = now;
    this.#links.set(key, link);
  }

  stepped(node: string, { kind }: Input, actions: readonly Action[], machine: Node): void {
    if (kind === 'started' || kind === 'keys-read' || kind === 'file-taken') {
      this.#configs.set(node, `${machine.cluster.digest} ${machine.keys.join()}`);
    }
    for (const action of actions) {
      if (action.kind === 'send-datagram') this.#sent.set(action.bytes, { from: node, at: this.#facts.now() });
      if (action.kind !== 'run-agent' || action.environment['BATON_ACTION'] === 'on') continue;
      const target = fenceTarget(action);
      const why = target === null ? null : this.#whyTooEarly(node, target, machine);
      if (why !== null) this.#facts.violated('S27', `${node} started a fence agent against ${target}, although ${why}`);
    }
  }

  #whyTooEarly(node: string, target: string, { cluster }: Node): string | null {
    const now = this.#facts.now();
    const { nodeTimeoutMs } = cluster.timing;
    const from = now - (1 - TOLERANCE) * nodeTimeoutMs;
    if (this.#startedAt.get(node)! > from) return 'it has not listened for nodeTimeout since it started';
    // With `quorum: none`, a node renews its own lease. A longer lease, as in maintenance mode, is not renewed at all.
    const { leaseLeftMs } = this.#facts.host(target);
    const hasQuorum = cluster.quorum !== 'none' && this.#facts.cluster.quorum !== 'none';
    if (hasQuorum && leaseLeftMs > 0 && leaseLeftMs <= nodeTimeoutMs) {
      return `${leaseLeftMs.toFixed(0)} ms of its lease were left`;
    }
    const heardAt = this.#heard.get(`${target} ${node}`) ?? -Infinity;
    if (heardAt <= from || this.#configs.get(node) !== this.#configs.get(target)) return null;
    // A daemon that was paused cannot have seen the gaps.
    if (this.#facts.host(node).awakeSince > from && this.#facts.host(target).awakeSince <= from) return null;
    const link = this.#links.get(`${target} ${node}`);
    const isSteady = link && link.steadyAt <= from && now - link.lastAt <= (0.5 + TOLERANCE) * nodeTimeoutMs;
    return isSteady ? null : `a datagram that ${target} sent ${(now - heardAt).toFixed(0)} ms earlier had arrived`;
  }
}
