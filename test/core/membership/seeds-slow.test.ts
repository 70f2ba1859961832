/**
 * Random troubles against the real stage. `BATON_REPEAT=50` plays more, `BATON_SEED=17` one of them with its journal,
 * `BATON_MODE=a2` only clusters of that kind.
 */
import { expect, test, vi } from 'vitest';
import { isViolation, runRandomFaults } from './random-faults.js';
import type { ClusterMode } from './world.js';
import { repetitions } from '../../repetitions.js';

vi.mock('../../../src/core/health/monitor.js', () => import('./fake-health.js'));

const mode = process.env['BATON_MODE'] as ClusterMode | undefined;
const one = process.env['BATON_SEED'];
const from = Number(process.env['BATON_FROM'] ?? 1);
const count = repetitions(100);

test.runIf(one !== undefined)('the seed given in BATON_SEED runs without a violation and prints its event log', () => {
  const arena = runRandomFaults(Number(one), mode, true);
  console.log(arena.stat);
});

test.runIf(one === undefined && mode === undefined).each(['d2', 'd4'] as const)(
  'random faults violate no invariant in a cluster with a disk arbiter (mode %s)',
  (kind) => {
    for (let seed = from; seed < from + Math.ceil(count / 10); seed++) runRandomFaults(seed, kind);
  },
  36_000_000,
);

test.runIf(one === undefined)(
  'random faults never cause a split brain, two coordinators, a lost cluster state, or a cluster that stays down',
  () => {
    const total: Record<string, number> = {};
    const violations: string[] = [];
    const heal: number[] = [];
    for (let seed = from; seed < from + count && violations.length < 5; seed++) {
      try {
        const { stat } = runRandomFaults(seed, mode);
        for (const [what, times] of Object.entries(stat))
          if (what !== 'heal-ms') total[what] = (total[what] ?? 0) + times;
        if (stat['heal-ms'] !== undefined) heal.push(stat['heal-ms']);
      } catch (error) {
        if (!isViolation(error)) throw error;
        violations.push(error.message);
        console.log(error.message);
      }
    }
    heal.sort((a, b) => a - b);
    if (count > 100)
      console.log(JSON.stringify({ ...total, healMedian: heal[heal.length >> 1], healMax: heal.at(-1) }));
    expect(violations).toEqual([]);
  },
  36_000_000,
);
