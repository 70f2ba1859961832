import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { ConfigTextId } from '../../base/configured/revision.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/**
 * Rule S29: once an applied file has passed its probation, no earlier file becomes a revision, and a node that serves
 * with one has an alarm. The rule ends when an operator edits a file or forces a quorum.
 */
export class ConfirmedChangeInvariant implements Invariant {
  readonly name = 'S29';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  /** The files that operators have asked to apply, in that order. */
  readonly #applied: ConfigTextId[] = [];
  #confirmed = { number: 1, position: -1 };
  #isOverridden = false;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  faulted({ fault }: Fault): void {
    if (fault === 'new-file' || fault === 'draft-file') this.#isOverridden = true;
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    if (input.kind === 'operator-asked') {
      if (input.request.ask === 'file-apply') this.#applied.push(input.request.id);
      if (input.request.ask === 'cluster-run' && input.request.force) this.#isOverridden = true;
    }
    for (const action of actions) {
      if (action.kind !== 'take-file' && action.kind !== 'note-file') continue;
      const { id, revision, origin } = action.file;
      if (revision === null || revision.number <= this.#confirmed.number) continue;
      // The event `kept` is the moment at which `baton apply` reports success.
      if (actions.some((it) => it.kind === 'journal' && it.entry.event === 'file' && it.entry.to === 'kept')) {
        this.#confirmed = { number: revision.number, position: this.#applied.indexOf(id) };
      } else if (origin?.cause === 'own-file' && this.#isReplaced(id)) {
        this.#facts.violated('S29', `${node} made an older file revision ${revision.number}, which undid a change`);
      }
    }
  }

  ended(): void {
    for (const [node, daemon] of this.#lab.network.daemons) {
      const status = daemon.status();
      if (status === null || !this.#facts.floating.some((address) => this.#facts.answering(address).includes(node))) {
        continue;
      }
      const isBehind = (status.file?.number ?? 1) < this.#confirmed.number;
      if (isBehind && !this.#isOverridden && !status.alarms.some(({ what }) => what === 'file-outdated')) {
        this.#facts.violated('S29', `${node} serves with an older file, and has no alarm about it`);
      }
    }
  }

  #isReplaced(id: ConfigTextId): boolean {
    return !this.#isOverridden && this.#applied.lastIndexOf(id) < this.#confirmed.position;
  }
}
