/** Lets today's simulator and invariants read the state of a released state machine. */

import type { Node } from '../../src/core/node.js';

/** Maps today's name of a stage's state to its name in the versions up to 0.11.0. */
const FORMER_NAMES = { placement: 'packages', reconfig: 'change' };

/** The added names are not enumerable, so that a copy or a comparison of the state sees each stage once. */
export function withTodaysStageNames(Released: typeof Node): typeof Node {
  return class extends Released {
    constructor(...args: ConstructorParameters<typeof Node>) {
      super(...args);
      const state = this.state as unknown as Record<string, unknown>;
      for (const [name, former] of Object.entries(FORMER_NAMES)) {
        if (!(name in state)) Object.defineProperty(state, name, { get: () => state[former] });
      }
    }
  };
}
