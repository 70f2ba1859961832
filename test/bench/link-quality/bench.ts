/** Measures how soon baton leaves a lossy link, beside keepalived, and that it stays on a link that is not at fault. */

import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from '../bench.js';
import { whyKeepalivedUnavailable } from '../keepalived.js';
import { QUALITY_CASES } from './cases.js';
import { measureRun, PROGRAMS } from './measure.js';
import { formatQualityFigures, missedBudgets, type CaseFigures } from './report.js';

const OPTIONS = {
  only: { type: 'string' },
  program: { type: 'string' },
  runs: { type: 'string' },
  jobs: { type: 'string' },
  timeline: { type: 'boolean' },
  json: { type: 'boolean' },
} as const;

export const linkQualityBench: Bench = {
  usage: `[--only ${Object.keys(QUALITY_CASES).join(',')}] [--program ${PROGRAMS.join(',')}] [--runs 5] [--jobs 1] [--timeline] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, OPTIONS);
    const names = parseChoiceOption('only', options.only, Object.keys(QUALITY_CASES));
    const programs = parseChoiceOption('program', options.program, PROGRAMS);
    const runs = parseCountOption('runs', options.runs, 5);
    const jobs = parseCountOption('jobs', options.jobs, 1);
    const refusal = programs.includes('keepalived') ? whyKeepalivedUnavailable() : null;
    if (refusal !== null) throw new UsageError(refusal);
    // keepalived never blames a link, so it is left out where the right result is to do nothing.
    const rows = names.flatMap((name) =>
      programs
        .filter((program) => program === 'baton' || QUALITY_CASES[name]!.action)
        .map((program): CaseFigures => ({ name, program, runs: [] })),
    );
    const queue = rows.flatMap((row) => Array<CaseFigures>(runs).fill(row)).values();
    const work = async (): Promise<void> => {
      for (const row of queue) {
        const figures = await measureRun(row.program, QUALITY_CASES[row.name]!, options.timeline ? log : undefined);
        row.runs.push(figures);
        const rounded = JSON.stringify(figures, (_, value: unknown) =>
          typeof value === 'number' ? +value.toFixed(1) : value,
        );
        log(`${row.name}, ${row.program}: ${rounded}`);
      }
    };
    await Promise.all(Array.from({ length: jobs }, work));
    return { figures: { rows }, text: formatQualityFigures(rows), missed: rows.flatMap(missedBudgets) };
  },
};
