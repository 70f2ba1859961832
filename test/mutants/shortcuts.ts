/** Planted bugs that forget an input of a skipped evaluation. */

import type { Mutant } from './mutant.js';

export const SHORTCUT_MUTANTS: readonly Mutant[] = [
  {
    name: 'skip-forgets-checks',
    plants: 'the placement evaluation is skipped although the result of a health check has changed',
    edits: [
      {
        file: 'src/core/placement/skip-evaluation.ts',
        find: 'facts.push(passes, failing, known >= failure);',
        replace: '',
      },
    ],
    caughtBy: ['S23'],
    aim: 'services-die',
    seed: 40,
  },
];
