/** Compares the outages of baton, keepalived and a static address under faults that need no failover. */

import { setTimeout as sleep } from 'node:timers/promises';
import { compileProber } from '../../drivers/namespaces/prober.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { whyKeepalivedUnavailable } from './keepalived.js';
import { OUTAGE_CASES, type OutageCase } from './outage-cases.js';
import { OutageSite, PROGRAMS, type Program } from './outage-site.js';
import { formatBenchTable } from './table.js';
import { timelineSince } from './takeover.js';

const OPTIONS = {
  only: { type: 'string' },
  program: { type: 'string' },
  jobs: { type: 'string' },
  timeline: { type: 'boolean' },
  json: { type: 'boolean' },
} as const;
/** The measurement continues after a fault, so that it includes the recovery. */
const RECOVERY_MS = 4000;
/** The length of a fault varies by this much between two labs. */
const TOLERANCE_MS = 100;

interface Outcome {
  /** The sum of the client's gaps. It is absent if the fault was never applied. */
  outageMs?: number;
  /** Whether the address was still down at the end, so that the outage is a lower bound. */
  isDown?: boolean;
  failure?: string;
}

type Row = Partial<Record<Program, Outcome>>;

async function measure(program: Program, row: OutageCase, log?: (line: string) => void): Promise<Outcome> {
  const site = new OutageSite(program, row);
  const { lab } = site;
  const outcome: Outcome = {};
  const fail = (error: unknown): void =>
    void (outcome.failure = error instanceof Error ? error.message : String(error));
  try {
    await site.build();
    await row.install?.(site);
    await site.start();
    await row.prepare?.(site);
    lab.begin();
    await row.fault(site).catch(fail);
    await sleep(RECOVERY_MS);
    const endedAt = lab.now();
    const gaps = lab.probes().flatMap((probe) => probe.gaps);
    outcome.outageMs = gaps.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
    outcome.isDown = gaps.some(({ toMs }) => toMs >= endedAt);
    for (const line of timelineSince(lab, 0)) log?.(line);
  } catch (error) {
    fail(error);
  } finally {
    await site.destroy();
  }
  return outcome;
}

function formatOutcome({ outageMs, isDown, failure }: Outcome = {}): string {
  const outage = outageMs === undefined ? '-' : `${isDown ? 'over ' : ''}${outageMs.toFixed(0)}`;
  return failure === undefined ? outage : `${outage}, failed`;
}

function missedBudgets(name: string, row: Row): string[] {
  const missed = Object.entries(row).flatMap(([program, { failure }]) => (failure ? `${program}: ${failure}` : []));
  const budgetMs = (row.keepalived?.outageMs ?? Infinity) + TOLERANCE_MS;
  if (row.baton?.isDown) {
    missed.push('baton: the address stays down');
  } else if (!OUTAGE_CASES[name]!.isPrice && (row.baton?.outageMs ?? 0) > budgetMs) {
    missed.push(`baton: outage ${row.baton!.outageMs!.toFixed(0)} ms, budget ${budgetMs.toFixed(0)} ms`);
  }
  return missed.map((line) => `${name}: ${line}`);
}

export const outagesBench: Bench = {
  usage: `[--only ${Object.keys(OUTAGE_CASES).join(',')}] [--program ${PROGRAMS.join(',')}] [--jobs 3] [--timeline] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, OPTIONS);
    const names = parseChoiceOption('only', options.only, Object.keys(OUTAGE_CASES));
    const programs = parseChoiceOption('program', options.program, PROGRAMS);
    const jobs = parseCountOption('jobs', options.jobs, 3);
    const refusal = whyKeepalivedUnavailable();
    if (refusal !== null) throw new UsageError(refusal);
    await compileProber();
    const rows = Object.fromEntries(names.map((name): [string, Row] => [name, {}]));
    // Each program has its own queue, so that no more than `jobs` clusters of baton compete for the processor.
    const workers = programs.flatMap((program) => {
      const queue = names.values();
      return Array.from({ length: jobs }, async () => {
        for (const name of queue) {
          const outcome = await measure(program, OUTAGE_CASES[name]!, options.timeline ? log : undefined);
          rows[name]![program] = outcome;
          log(`${name}, ${program}: ${formatOutcome(outcome)} ${outcome.failure ?? ''}`.trimEnd());
        }
      });
    });
    await Promise.all(workers);
    const lines = names.map((name) => {
      const { title, quorum, isPrice } = OUTAGE_CASES[name]!;
      const outages = programs.map((program) => formatOutcome(rows[name]![program]));
      return [`${title}${isPrice ? ' (price)' : ''}`, name, quorum, ...outages];
    });
    return {
      figures: { rows },
      text: ['', 'Total outage in ms', '', ...formatBenchTable([['fault', 'name', 'quorum', ...programs], ...lines])],
      missed: names.flatMap((name) => missedBudgets(name, rows[name]!)),
    };
  },
};
