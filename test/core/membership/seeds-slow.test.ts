/**
 * Runs the membership stage under random faults, with consecutive seeds from `BATON_SEED`. `BATON_MODE=a2` selects one
 * kind of cluster. `BATON_REPEAT=0.01` runs a single seed and prints its event log.
 */

import { expect, test } from 'vitest';
import { repetitions } from '../../repetitions.js';
import { SEED as from } from '../../seed.js';
import { isViolation, runRandomFaults } from './random-faults.js';
import type { ClusterMode } from './simulation.js';

const mode = process.env['BATON_MODE'] as ClusterMode | undefined;
const count = repetitions(100);

test.runIf(mode === undefined).each(['d2', 'd4'] as const)(
  'random faults violate no invariant in a cluster with a disk arbiter (mode %s)',
  (kind) => {
    for (let seed = from; seed < from + Math.ceil(count / 10); seed++) runRandomFaults(seed, kind);
  },
  36_000_000,
);

test('random faults never cause a split brain, two coordinators, a lost cluster state, or a cluster that stays down', () => {
  const total: Record<string, number> = {};
  const violations: string[] = [];
  const heal: number[] = [];
  for (let seed = from; seed < from + count && violations.length < 5; seed++) {
    try {
      const { stat } = runRandomFaults(seed, mode, count === 1);
      for (const [what, times] of Object.entries(stat)) {
        if (what !== 'heal-ms') total[what] = (total[what] ?? 0) + times;
      }
      if (stat['heal-ms'] !== undefined) heal.push(stat['heal-ms']);
    } catch (error) {
      if (!isViolation(error)) throw error;
      violations.push(error.message);
      console.log(error.message);
    }
  }
  heal.sort((a, b) => a - b);
  if (count > 100) console.log(JSON.stringify({ ...total, healMedian: heal[heal.length >> 1], healMax: heal.at(-1) }));
  expect(violations).toEqual([]);
  expect(heal, 'no cluster had to recover').not.toEqual([]);
}, 36_000_000);
