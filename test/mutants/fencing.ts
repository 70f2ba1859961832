/** Planted bugs in the timing of fencing. */

import type { Mutant } from './mutant.js';

const FENCING = 'src/core/membership/fencing/fencing.ts';

export const FENCING_MUTANTS: readonly Mutant[] = [
  {
    name: 'fences-suspect',
    plants: 'a new coordinator fences a node as soon as it is suspect',
    edits: [
      {
        file: FENCING,
        find: '      return FAR_FUTURE;',
        replace: '      return nodeLostAt(env, state, coordinator, node);',
      },
    ],
    caughtBy: ['S27'],
    aim: 'short-silence',
    seed: 3,
  },
  {
    name: 'fences-unseen-contact',
    plants: 'a new coordinator fences a node that the other voters or the arbiter have just heard from',
    edits: [{ file: FENCING, find: 'node), coordinator.oldLeasesEnd);', replace: 'node));' }],
    caughtBy: ['S27'],
    aim: 'short-silence',
    seed: 11,
  },
];
