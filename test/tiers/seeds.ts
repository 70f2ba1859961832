/** `seeds.js FIRST COUNT [STRATEGY]` explores seeds for the release tier, which tolerates a low rate of wrong reports. */

import type { SeedReport } from '../../src/simulation/explorer/exploration.js';
import { exploreSeeds } from '../../src/simulation/explorer/jobs.js';
import { judgeSeeds } from './seed-verdict.js';

const [first, count, aim] = process.argv.slice(2);
const seeds: SeedReport[] = [];

function onSeed(report: SeedReport): void {
  seeds.push(report);
  for (const { invariant, text } of report.violations) console.log(`seed ${report.seed}: ${invariant}: ${text}`);
  if (seeds.length % 100 === 0) console.log(`Explored ${seeds.length} of ${count} seeds.`);
}

const range = { from: Number(first), to: Number(first) + Number(count) - 1, deadline: Infinity };
await exploreSeeds({ ...range, jobs: 1, shrinkMs: 0, onSeed, ...(aim && { aim }) });
const { passes, summary } = judgeSeeds(seeds);
console.log(summary);
process.exitCode = passes && seeds.length === Number(count) ? 0 : 1;
