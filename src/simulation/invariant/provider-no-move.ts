import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { causeTraits } from '../../core/reporting/placement-causes.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/**
 * Rule S22: a fault of the provider alone never makes a package fail over. The rule applies until the first fault of
 * another kind, because the effects of such a fault may come much later.
 */
export class ProviderMovesNothingInvariant implements Invariant {
  readonly name = 'S22';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  journalled({ event, node, package: name, from, to, cause }: NodeEvent): void {
    if (event !== 'placed' || from === undefined || from === to || causeTraits(cause).kind !== 'failure') return;
    // A planned move that the provider does not carry out is undone on purpose.
    if (cause === 'moved-back') return;
    if (this.#lab.faultFreeSince() === -Infinity) {
      this.#facts.violated(
        'S22',
        `${node} moved package ${name} away from ${from} (${cause}), but no node had a fault`,
      );
    }
  }
}
