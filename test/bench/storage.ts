/** Benchmarks a database on a shared disk: the phases of each outage, and whether any row is lost. */

import { parseCountOption, parseBenchOptions, UsageError, type Bench } from './bench.js';
import { withSharedDisk } from './shared-disk.js';
import { DATABASE_FAULTS, runDatabaseScenario, whyPostgresqlUnavailable } from './storage-scenarios.js';
import { formatSpread, formatBenchTable } from './table.js';

const OPTIONS = { runs: { type: 'string' }, json: { type: 'boolean' } } as const;
const PARTS = ['detect', 'lease', 'storage', 'application', 'outage'] as const;

export const storageBench: Bench = {
  usage: '[--runs N] [--json]',
  async run(words, say) {
    const values = parseBenchOptions(words, OPTIONS);
    const refusal = whyPostgresqlUnavailable();
    if (refusal !== null) throw new UsageError(refusal);
    const faults = Array.from({ length: parseCountOption('runs', values.runs, 10) }, () => DATABASE_FAULTS).flat();
    return withSharedDisk(async (disk) => {
      const result = await runDatabaseScenario(disk, faults, say);
      const rows = Object.entries(result.outages).map(([fault, all]) => [
        fault,
        ...PARTS.map((part) => formatSpread(all.map((one) => one[part]!))),
      ]);
      const sum = `${result.lost} of ${result.confirmed} committed rows lost, ${disk.doubles} times mounted twice`;
      const text = [...formatBenchTable([['ms: median (range)', ...PARTS], ...rows]), '', sum];
      return {
        figures: { ...result, doubles: disk.doubles },
        text,
        missed: result.lost + disk.doubles > 0 ? [sum] : [],
      };
    });
  },
};
