/** Tries one seed after another until a planted bug violates an invariant. */

import type { InvariantName, Mutant } from './mutant.js';
import { runExplorerProcess } from './trial.js';

export interface SeedSearchOptions {
  /** The explorer bundle with the bug (`explorer`) and without it (`clean`). */
  explorer: string;
  clean: string;
  /**
   * The invariants that count as catching the bug. Violations of other invariants are ignored, because the bug was not
   * planted to test them.
   */
  caughtBy: readonly InvariantName[];
  /** The maximum number of seeds to try per strategy. */
  seeds: number;
  aims: readonly (string | null)[];
}

export interface CaughtViolation {
  invariant: InvariantName;
  seed: number;
  text: string;
}

export interface SeedSearchResult {
  aim: string | null;
  caught: CaughtViolation | null;
  seeds: number;
  /** The CPU time used by the explorer that contains the bug. */
  cpuMs: number;
  broke: string | null;
}

/** The time limit for one seed, which allows for a bug that slows the run down. */
const SEED_WITHIN_MS = 120_000;

/** Returns the requested strategy, or else the one that is known to catch the bug. */
export function strategiesToTry({ aim }: Mutant, asked: string | undefined): (string | null)[] {
  return [asked === undefined ? aim : asked === 'drawn' ? null : asked];
}

/** Searches seeds from 1 upward. A seed does not count if it also violates an invariant without the bug. */
export async function searchForCatchingSeed({
  explorer,
  clean,
  caughtBy,
  seeds,
  aims,
}: SeedSearchOptions): Promise<SeedSearchResult> {
  const found: SeedSearchResult = { aim: null, caught: null, seeds: 0, cpuMs: 0, broke: null };
  for (const aim of aims) {
    found.aim = aim;
    for (let from = 1; from <= seeds;) {
      const withinMs = SEED_WITHIN_MS * Math.min(20, seeds - from + 1);
      const { lines, broke } = await runExplorerProcess({
        explorer,
        order: { aim, from, to: seeds, untilCaught: true },
        withinMs,
      });
      found.seeds += lines.length;
      for (const { cpuMs } of lines) found.cpuMs += cpuMs;
      found.broke = broke;
      const last = lines.at(-1);
      if (last === undefined) break;
      from = last.seed + 1;
      const said = last.violations.find((one) => caughtBy.some((name) => name === one.invariant));
      if (said === undefined || !(await passesWithoutBug(clean, aim, last.seed))) continue;
      found.caught = { invariant: said.invariant as InvariantName, seed: last.seed, text: said.text };
      return found;
    }
  }
  return found;
}

export async function passesWithoutBug(clean: string, aim: string | null, seed: number): Promise<boolean> {
  const trial = await runExplorerProcess({
    explorer: clean,
    order: { aim, from: seed, to: seed, untilCaught: true },
    withinMs: SEED_WITHIN_MS,
  });
  return trial.broke === null && trial.lines.every(({ violations }) => violations.length === 0);
}
