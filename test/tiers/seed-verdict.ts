/** Judges a batch of explored seeds. */

import type { SeedReport } from '../../src/simulation/explorer/exploration.js';

/** The share of seeds that may have a wrong report (S24, S26). No other violation is tolerated. */
const WRONG_REPORT_RATE_MAX = 2 / 1000;

export function judgeSeeds(seeds: readonly Pick<SeedReport, 'violations'>[]): { passes: boolean; summary: string } {
  const violating = seeds.filter(({ violations }) => violations.length > 0);
  const misreporting = violating.filter(({ violations }) => violations.every(({ isReport }) => isReport)).length;
  const failing = violating.length - misreporting;
  const allowed = Math.floor(seeds.length * WRONG_REPORT_RATE_MAX);
  return {
    passes: failing === 0 && misreporting <= allowed,
    summary: `Of ${seeds.length} seeds, ${failing} failed and ${misreporting} had only a wrong report (${allowed} allowed).`,
  };
}
