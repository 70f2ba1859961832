/** Formats benchmark results as human-readable text. */

import { computeSpread, type IdleFigures, type LocalSwitchFigures, type SwitchFigures } from './figures.js';

/**
 * Formats rows as a table whose columns fit their widest cell. The first column is left-aligned and the others are
 * right-aligned.
 */
export function formatBenchTable(rows: string[][]): string[] {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  return rows.map((row) =>
    row
      .map((cell, column) => (column === 0 ? cell.padEnd(widths[column]!) : cell.padStart(widths[column]!)))
      .join('  ')
      .trimEnd(),
  );
}

export function formatSpread(values: readonly number[], digits = 1): string {
  const spread = computeSpread(values);
  if (spread === null) return '-';
  return `${spread.median.toFixed(digits)} (${spread.min.toFixed(digits)} to ${spread.max.toFixed(digits)})`;
}

function switchRow(figures: SwitchFigures): string[] {
  return [
    `${figures.failure}, ${figures.cards} veth`,
    figures.timing,
    figures.budgetMs === undefined ? '-' : `${figures.budgetMs}`,
    formatSpread(figures.outagesMs),
    formatSpread(figures.minimalMs),
    formatSpread(figures.backMs),
    `${figures.tcpAlive}/${figures.runs}`,
  ];
}

function idleRow(figures: IdleFigures): string[] {
  const { cpuBudgetPercent, rssBudgetMb } = figures;
  const below = (budget: number | undefined): string => (budget === undefined ? '-' : `< ${budget}`);
  return [
    `${figures.nics} NICs, ${figures.nodes} node${figures.nodes === 1 ? '' : 's'}`,
    figures.timing,
    below(cpuBudgetPercent),
    Number.isNaN(figures.cpuPercent) ? '-' : figures.cpuPercent.toFixed(2),
    below(rssBudgetMb),
    Number.isNaN(figures.rssMb) ? '-' : figures.rssMb.toFixed(0),
  ];
}

export function formatInterfaceFailoverFigures(report: LocalSwitchFigures): string[] {
  const { switches, idle } = report;
  const lines: string[] = [];
  if (switches.length > 0) {
    const tcp = switches.reduce((sum, figures) => sum + figures.tcpAlive, 0);
    const runs = switches.reduce((sum, figures) => sum + figures.runs, 0);
    const head = ['failure', 'timing', 'budget', 'baton', 'minimal program', 'switch back', 'TCP alive'];
    lines.push(
      '',
      'Outage in ms, seen by a client that pings each millisecond: median (range); 5 stands for less, too',
      '',
    );
    lines.push(
      ...formatBenchTable([head, ...switches.map(switchRow)]),
      '',
      `TCP connections alive after ${tcp} of ${runs} switches`,
    );
  }
  if (idle.length > 0) {
    lines.push('', `Idle daemon, measured over ${idle[0]!.overS} s`, '');
    lines.push(
      ...formatBenchTable([
        ['size', 'timing', 'budget', 'CPU % of a core', 'budget', 'resident MB'],
        ...idle.map(idleRow),
      ]),
    );
  }
  return lines;
}
