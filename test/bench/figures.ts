/** A summary of repeated measurements. This file defines the measurements and compares them with their budgets. */

export interface Spread {
  median: number;
  min: number;
  max: number;
  count: number;
}

/** Returns the median and range of the values, or null if there are none. */
export function computeSpread(values: readonly number[]): Spread | null {
  if (values.length === 0) return null;
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length / 2;
  const median = sorted.length % 2 === 1 ? sorted[Math.floor(middle)]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
  return { median, min: sorted[0]!, max: sorted[sorted.length - 1]!, count: sorted.length };
}

export type TimingProfileName = 'default' | 'fast';

export interface SwitchFigures {
  failure: string;
  cards: 'plain' | 'physical';
  timing: TimingProfileName;
  /** For each run that failed over, the longest gap between replies after the failure, in milliseconds. */
  outagesMs: number[];
  /** The same measurement for the minimal C program. It is empty if that program has no equivalent case. */
  minimalMs: number[];
  /** The outage when the addresses fail back to the repaired primary interface. */
  backMs: number[];
  /** The number of runs, out of `runs`, that the TCP connection opened at the start survived. */
  tcpAlive: number;
  runs: number;
  /** One error message for each failed run. */
  failures: string[];
  /** The upper limit for the median. It is absent if no limit is promised. */
  budgetMs?: number;
}

export interface IdleFigures {
  nics: number;
  nodes: number;
  timing: TimingProfileName;
  /** User and system CPU time, as a percentage of one core. */
  cpuPercent: number;
  rssMb: number;
  overS: number;
  cpuBudgetPercent?: number;
  rssBudgetMb?: number;
  failure?: string;
}

export interface LocalSwitchFigures {
  switches: SwitchFigures[];
  idle: IdleFigures[];
}

/** Returns a description of each performance budget that was missed. */
export function missedBudgets(report: LocalSwitchFigures): string[] {
  const switches = report.switches.flatMap((figures) => {
    const name = `${figures.failure}, ${figures.cards}, ${figures.timing}`;
    const median = computeSpread(figures.outagesMs)?.median ?? Infinity;
    return [
      ...(figures.budgetMs !== undefined && median > figures.budgetMs
        ? [`${name}: median ${median.toFixed(1)} ms, budget ${figures.budgetMs} ms`]
        : []),
      ...(figures.tcpAlive < figures.runs ? [`${name}: TCP alive after ${figures.tcpAlive} of ${figures.runs}`] : []),
      ...figures.failures.map((failure) => `${name}: ${failure}`),
    ];
  });
  const idle = report.idle.flatMap((figures) => {
    const name = `idle, ${figures.nics} NICs, ${figures.timing}`;
    if (figures.failure !== undefined) return [`${name}: ${figures.failure}`];
    return [
      ...(figures.cpuBudgetPercent !== undefined && figures.cpuPercent >= figures.cpuBudgetPercent
        ? [`${name}: ${figures.cpuPercent.toFixed(2)} % of a core, budget ${figures.cpuBudgetPercent} %`]
        : []),
      ...(figures.rssBudgetMb !== undefined && figures.rssMb >= figures.rssBudgetMb
        ? [`${name}: ${figures.rssMb.toFixed(0)} MB resident, budget ${figures.rssBudgetMb} MB`]
        : []),
    ];
  });
  return [...switches, ...idle];
}
