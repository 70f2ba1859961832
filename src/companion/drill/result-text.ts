/** Formats a drill's result for a terminal. */

import type { Colorizer } from '../../render/text/colors.js';
import { formatTable, type TableColumn } from '../../render/text/table.js';
import type { DrillResult } from './drill.js';

const COLUMNS: TableColumn[] = [
  { title: 'MOVE' },
  ...['DECIDE', 'STOP', 'START', 'DOWNTIME'].map((title) => ({ title, align: 'right' as const })),
];

export function formatDrillResult({ ok, text, legs, withinMs }: DrillResult, paint: Colorizer): string[] {
  const rows = legs.map(({ from, to, steps, outageMs }) => [
    `${from} → ${to}`,
    ...steps.map(({ ms }) => `${ms.toFixed(1)} ms`),
    (outageMs > withinMs ? paint.bad : paint.good)(`${outageMs.toFixed(1)} ms`),
  ]);
  const programs = legs
    .flatMap((leg) => leg.programs)
    .map(({ name, does, ms }) => `program ${name} took ${ms} ms to ${does === 'halt' ? 'stop' : 'start'} on this node`);
  return [...formatTable(COLUMNS, rows, paint.dim), ...programs, ...text.split('\n').map(ok ? paint.good : paint.bad)];
}
