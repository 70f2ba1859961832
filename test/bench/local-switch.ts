/**
 * Benchmarks interface failover: the outage after carrier loss and after silent failures, and the cost of an idle
 * daemon.
 */

import { parseArgs } from 'node:util';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { missedBudgets, type LocalSwitchFigures } from './figures.js';
import { IDLE_CASES, measureIdle } from './idle.js';
import { compileMinimalFailover } from './minimal.js';
import { measureSwitch, switchCases } from './outage.js';
import { formatInterfaceFailoverFigures } from './table.js';

const PARTS = ['carrier', 'silent', 'idle'] as const;
const OPTIONS = { runs: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;

function read(words: readonly string[]): { runs: number; parts: readonly string[] } {
  try {
    const { values } = parseArgs({ args: [...words], options: OPTIONS });
    return { runs: parseCountOption('runs', values.runs, 20), parts: parseChoiceOption('only', values.only, PARTS) };
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError((error as Error).message);
  }
}

export const interfaceFailoverBench: Bench = {
  usage: '[--runs N] [--only carrier,silent,idle] [--json]',
  async run(words, say) {
    const { runs, parts } = read(words);
    const figures: LocalSwitchFigures = { switches: [], idle: [] };
    const folder = createTempDirectory('bench');
    try {
      const minimal = compileMinimalFailover(folder);
      const cases = switchCases().filter((bench) => parts.includes(bench.fault.fault === 'cut' ? 'carrier' : 'silent'));
      for (const bench of cases) figures.switches.push(await measureSwitch(bench, runs, minimal, say));
      if (parts.includes('idle')) for (const bench of IDLE_CASES) figures.idle.push(await measureIdle(bench, say));
    } finally {
      removeDirectory(folder);
    }
    return { figures: { ...figures }, text: formatInterfaceFailoverFigures(figures), missed: missedBudgets(figures) };
  },
};
