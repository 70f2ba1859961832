/** Compares real keepalived with the configuration that `baton import` makes from the same files, under the same faults. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CASES } from '../keepalived/cases.js';
import { compareWithKeepalived, type Comparison } from '../keepalived/comparison.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { whyKeepalivedUnavailable } from './keepalived.js';
import { formatBenchTable } from './table.js';

const OPTIONS = {
  only: { type: 'string' },
  jobs: { type: 'string' },
  logs: { type: 'string' },
  json: { type: 'boolean' },
} as const;

export const keepalivedImportBench: Bench = {
  usage: `[--only ${Object.keys(CASES).join(',')}] [--jobs 5] [--logs DIR] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, OPTIONS);
    const names = parseChoiceOption('only', options.only, Object.keys(CASES));
    const refusal = whyKeepalivedUnavailable();
    if (refusal !== null) throw new UsageError(refusal);
    const saveLogs = (name: string, text: string): void => {
      if (options.logs === undefined) return;
      mkdirSync(options.logs, { recursive: true });
      writeFileSync(join(options.logs, `${name}.log`), text);
    };
    const results: Record<string, Comparison> = {};
    const waiting = [...names];
    const work = async (): Promise<void> => {
      while (waiting.length > 0) {
        const name = waiting.shift()!;
        results[name] = await compareWithKeepalived(
          CASES[name]!,
          (line) => log(`${name}, ${line}`),
          (text) => saveLogs(name, text),
        ).catch((error: Error) => ({ mismatches: [error.message], deliberate: [], steps: 0, notifications: 0 }));
      }
    };
    await Promise.all(Array.from({ length: parseCountOption('jobs', options.jobs, 5) }, work));
    const rows = names.map((name) => {
      const { steps, notifications, deliberate, mismatches } = results[name]!;
      return [name, ...[steps, notifications, deliberate.length, mismatches.length].map(String)];
    });
    return {
      figures: { results },
      text: formatBenchTable([
        ['configuration', 'steps', 'notifications', 'listed differences', 'other differences'],
        ...rows,
      ]),
      missed: names.flatMap((name) => results[name]!.mismatches.map((text) => `${name}, ${text}`)),
    };
  },
};
