import type { Revision } from '../../base/configured/revision.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import { ARBITER_VOTER_NAME, type ClusterState } from '../../core/membership/replication/cluster-state.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/**
 * Rule S16: a node never activates a configuration revision that too few voters have stored, because it could be lost.
 * The arbiter counts as having stored every revision. The same text in a different cluster state is a different
 * revision.
 */
export class RevisionStoredByQuorumInvariant implements Invariant {
  readonly name = 'S16';
  readonly #facts: ClusterFacts;
  /**
   * Maps each configuration revision to the nodes that were asked to store a cluster state that contains it (`nodes`),
   * and to the smallest number of nodes that can commit one of those states (`enough`).
   */
  readonly #stored = new Map<string, { nodes: Set<string>; enough: number }>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    if (input.kind === 'file-taken' && input.file.revision !== null) this.#checkRevision(node, input.file.revision);
    for (const action of actions) {
      if (action.kind === 'store') this.#note(node, (action.record as { document: ClusterState | null }).document);
    }
  }

  #note(node: string, clusterState: ClusterState | null): void {
    if (clusterState?.file === undefined) return;
    const { file } = clusterState;
    const voters = clusterState.voters.next;
    const known = this.#stored.get(keyOf(file)) ?? { nodes: new Set<string>(), enough: Infinity };
    const majority = Math.floor(voters.length / 2) + 1;
    known.nodes.add(node);
    known.enough = Math.min(known.enough, majority - Number(voters.some(({ name }) => name === ARBITER_VOTER_NAME)));
    this.#stored.set(keyOf(file), known);
  }

  #checkRevision(node: string, revision: Revision): void {
    const { nodes, enough } = this.#stored.get(keyOf(revision)) ?? { nodes: new Set<string>(), enough: 1 };
    if (nodes.size >= enough) return;
    const having = [...nodes].join(', ') || 'no node';
    this.#facts.violated(
      'S16',
      `${node} activated configuration revision ${revision.number} before a majority had stored it (stored by: ${having})`,
    );
  }
}

function keyOf({ since, id }: Revision): string {
  return `${since.term}.${since.revision} ${id}`;
}
