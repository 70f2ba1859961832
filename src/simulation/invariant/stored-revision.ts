import type { Action } from '../../action.js';
import type { Input } from '../../input.js';
import { ARBITER, type Document } from '../../membership/document.js';
import type { Revision } from '../../revision.js';
import type { Facts, Invariant } from './invariant.js';

/**
 * S16: a node takes no revision of the cluster file that too few voters have stored, for that one may be lost. The arbiter counts
 * as having stored all. The same text under another document is another revision.
 */
export class StoredRevision implements Invariant {
  readonly name = 'S16';
  readonly #facts: Facts;
  /** Revision → who was asked to store a document with it, and the fewest nodes that are enough for one of those documents. */
  readonly #stored = new Map<string, { nodes: Set<string>; enough: number }>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    if (input.kind === 'file-taken' && input.file.revision !== null) this.#judge(node, input.file.revision);
    for (const action of actions)
      if (action.kind === 'store') this.#note(node, (action.record as { document: Document | null }).document);
  }

  #note(node: string, document: Document | null): void {
    if (document?.file === undefined) return;
    const { file } = document;
    const voters = document.voters.next;
    const known = this.#stored.get(keyOf(file)) ?? { nodes: new Set<string>(), enough: Infinity };
    const majority = Math.floor(voters.length / 2) + 1;
    known.nodes.add(node);
    known.enough = Math.min(known.enough, majority - Number(voters.some(({ name }) => name === ARBITER)));
    this.#stored.set(keyOf(file), known);
  }

  #judge(node: string, revision: Revision): void {
    const { nodes, enough } = this.#stored.get(keyOf(revision)) ?? { nodes: new Set<string>(), enough: 1 };
    if (nodes.size >= enough) return;
    const having = [...nodes].join(', ') || 'nobody';
    this.#facts.violated('S16', `${node} takes revision ${revision.number} of the cluster file, stored by ${having}`);
  }
}

function keyOf({ since, id }: Revision): string {
  return `${since.term}.${since.revision} ${id}`;
}
