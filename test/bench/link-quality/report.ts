/** Summarizes the runs of the `link-quality` benchmark, and compares their medians with the budgets. */

import { readFileSync } from 'node:fs';
import { computeSpread } from '../figures.js';
import { formatBenchTable } from '../table.js';
import { QUALITY_CASES } from './cases.js';
import type { Program, RunFigures } from './measure.js';

export interface CaseFigures {
  name: string;
  program: Program;
  runs: RunFigures[];
}

/** A run in which the event never came counts as infinitely slow, so that it cannot improve the median. */
function medianSeconds(runs: readonly RunFigures[], event: 'alarmS' | 'moveS'): number {
  return computeSpread(runs.map((run) => run[event] ?? Infinity))!.median;
}

function formatSeconds(seconds: number): string {
  return seconds === Infinity ? 'none' : seconds.toFixed(1);
}

function formatRow({ name, program, runs }: CaseFigures): string[] {
  const { title, action } = QUALITY_CASES[name]!;
  const throughputs = (['before', 'during', 'after'] as const).map(
    (phase) => computeSpread(runs.flatMap((run) => run[phase] ?? []))?.median.toFixed(1) ?? '-',
  );
  const alarm = action && program === 'baton' ? formatSeconds(medianSeconds(runs, 'alarmS')) : '-';
  const move = formatSeconds(medianSeconds(runs, 'moveS'));
  return [title, name, program, String(action?.withinS ?? 'no move'), alarm, move, ...throughputs];
}

export function formatQualityFigures(rows: readonly CaseFigures[]): string[] {
  const head = ['loss', 'name', 'program', 'budget', 'alarm', 'move', 'before', 'during', 'after'];
  // BBR keeps its rate under a loss that cripples CUBIC, and then also fills the queue.
  const control = readFileSync('/proc/sys/net/ipv4/tcp_congestion_control', 'utf8').trim();
  const title = `Medians of the seconds to the alarm and to the move, and of the TCP throughput in Mbit/s (${control})`;
  return ['', title, '', ...formatBenchTable([head, ...rows.map(formatRow)])];
}

export function missedBudgets({ name, program, runs }: CaseFigures): string[] {
  const missed = runs.flatMap(({ failures }, i) => [...new Set(failures)].map((text) => `run ${i + 1}: ${text}`));
  const { action } = QUALITY_CASES[name]!;
  const seconds = Math.max(medianSeconds(runs, 'alarmS'), medianSeconds(runs, 'moveS'));
  if (program === 'baton' && action && seconds > action.withinS) {
    missed.push(`not located and moved within ${action.withinS} s`);
  }
  return missed.map((text) => `${name}, ${program}: ${text}`);
}
