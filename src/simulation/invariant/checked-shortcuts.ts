import { isDeepStrictEqual } from 'node:util';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import { isNicTrafficInput, type Input } from '../../core/input.js';
import { invalidateHeader } from '../../core/membership/peers/fitness-state.js';
import { Node, type NodeState } from '../../core/node.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/**
 * Rule S23: skipping an evaluation changes no action. The stages skip one while a hand-kept list of its inputs is
 * unchanged. Each node therefore has a twin that receives the same inputs, but finds every such list changed.
 */
export class CheckedShortcutsInvariant implements Invariant {
  readonly name = 'S23';
  readonly #facts: ClusterFacts;
  readonly #twins = new WeakMap<Node, Node>();
  #at: Ms = 0;

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  stepping(_node: string, input: Input, machine: Node, at: Ms): void {
    this.#at = at;
    if (!this.#twins.has(machine)) {
      this.#twins.set(
        machine,
        new Node({ ...machine.options, cluster: machine.cluster }, at, structuredClone(machine.state)),
      );
    }
    // Most stages leave the effects of NIC traffic to the next input on purpose.
    if (!isNicTrafficInput(input)) forgetEvaluations(this.#twins.get(machine)!.state, machine.state);
  }

  stepped(node: string, input: Input, actions: readonly Action[], machine: Node): void {
    const expected = this.#twins.get(machine)!.step(this.#at, input);
    if (actions.length + expected.length === 0 || isDeepStrictEqual(actions, expected)) return;
    this.#twins.delete(machine);
    const text = `its actions are ${describeExtra(actions, expected)} instead of ${describeExtra(expected, actions)}`;
    this.#facts.violated('S23', `${node} skipped a necessary evaluation of the input ${input.kind}: ${text}`);
  }
}

function forgetEvaluations({ membership, placement, takeover, reconfig }: NodeState, original: NodeState): void {
  invalidateHeader(membership.fitness);
  // The additional evaluations must not shift the pauses between evaluations.
  const { lastInputs, lookedAt, pausedSince, dueAt } = original.placement;
  Object.assign(placement, {
    lookedAt,
    pausedSince,
    dueAt,
    lastInputs: lastInputs && { ...lastInputs, own: [], all: [] },
  });
  takeover.floating.facts = [];
  takeover.floating.lastPermission = null;
  for (const net of Object.values(takeover.nets)) net.evaluation.lookAt = -Infinity;
  reconfig.isBusy = true;
}

/** Describes the actions that are not among the others. */
function describeExtra(actions: readonly Action[], others: readonly Action[]): string {
  const extra = actions.filter((action) => !others.some((other) => isDeepStrictEqual(action, other)));
  return JSON.stringify(extra, (key, value: unknown) => (key === 'bytes' ? undefined : value));
}
