import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { ElectionRole } from '../../core/membership/state.js';
import type { Node } from '../../core/node.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/** The configuration digest and keys that a daemon used, and until when. */
interface ConfigPeriod {
  digest: string;
  keys: readonly string[];
  until: Ms;
}

/**
 * Rule S12: a node with a different key or configuration file never counts toward a quorum. Whenever a coordinator
 * counts an acknowledgment or a candidate counts a vote, the voter must have the same file and share a key. It is
 * enough if that was true within one lease time, or at any time since the request: a frozen requester reads the reply
 * when it resumes, however long ago the voter changed its file (seed 1011662).
 */
export class MatchingConfigInvariant implements Invariant {
  readonly name = 'S12';
  readonly #facts: ClusterFacts;
  /**
   * Maps each node to the configurations and keys that it has used, newest last. All are kept because a reply that was
   * sent under an old one can stay unread for any length of time.
   */
  readonly #periods = new Map<string, ConfigPeriod[]>();
  /**
   * Maps a node's state as candidate or coordinator to the voters whose replies it has counted so far, with the time of
   * each reply.
   */
  readonly #counted = new WeakMap<ElectionRole, Map<string, Ms>>();
  /**
   * The time of the current step on the node's own clock, which is the clock that its election state uses for reply
   * times.
   */
  #at: Ms = 0;

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  stepping(_node: string, _input: Input, _machine: Node, at: Ms): void {
    this.#at = at;
  }

  stepped(node: string, input: Input, _actions: readonly Action[], machine: Node): void {
    switch (input.kind) {
      case 'started':
        this.#note(node, machine.cluster.digest, machine.options.keys);
        break;
      case 'file-taken':
        this.#note(node, machine.cluster.digest, machine.keys);
        break;
      case 'keys-read':
        if (input.keys.length > 0) this.#note(node, machine.cluster.digest, input.keys);
        break;
      case 'datagram-received':
      case 'serial-received':
        this.#count(node, machine.state.membership.election);
        break;
      default:
    }
  }

  #note(node: string, digest: string, keys: readonly string[]): void {
    const now = this.#facts.now();
    const known = this.#periods.get(node) ?? [];
    const last = known.at(-1);
    if (last) last.until = now;
    this.#periods.set(node, [...known, { digest, keys, until: Infinity }]);
  }

  #count(node: string, roleState: ElectionRole): void {
    if (roleState.role === 'follower') return;
    const known = this.#counted.getOrInsert(roleState, new Map());
    const counted =
      roleState.role === 'coordinator'
        ? roleState.acked
        : roleState.role === 'candidate'
          ? roleState.votes
          : roleState.yes;
    for (const voter in counted) {
      const what = counted[voter]!;
      const at = typeof what === 'object' ? what.sentAt : Number(what);
      if (known.get(voter) === at) continue;
      known.set(voter, at);
      const askedAt = typeof what === 'object' ? what.sentAt : roleState.since;
      this.#checkVoter(node, voter.split('/')[0]!, roleState.role, this.#at - askedAt);
    }
  }

  #checkVoter(node: string, other: string, role: string, askedAgoMs: Ms): void {
    if (other === node || !this.#facts.nodes.includes(other)) return;
    const { nodeTimeoutMs } = this.#facts.cluster.timing;
    const recent = (name: string, ms: Ms): ConfigPeriod[] =>
      (this.#periods.get(name) ?? []).filter(({ until }) => until >= this.#facts.now() - ms);
    const theirs = recent(other, Math.max(nodeTimeoutMs, askedAgoMs));
    if (theirs.length === 0) return;
    const agrees = recent(node, nodeTimeoutMs).some((mine) =>
      theirs.some(({ digest, keys }) => digest === mine.digest && keys.some((key) => mine.keys.includes(key))),
    );
    if (!agrees) {
      this.#facts.violated(
        'S12',
        `${node}, acting as ${role}, counted the vote of ${other}, which has a different cluster key or configuration`,
      );
    }
  }
}
