/** The result of a drill for a terminal. */
import type { Paint } from '../cli/output/paint.js';
import { table, type Column } from '../cli/output/table.js';
import type { DrillResult } from './drill.js';

const COLUMNS: Column[] = [
  { title: 'MOVE' },
  ...['DECIDE', 'HALT', 'START', 'OUT FOR'].map((title) => ({ title, align: 'right' as const })),
];

export function resultText({ ok, text, legs, withinMs }: DrillResult, paint: Paint): string[] {
  const rows = legs.map(({ from, to, steps, outageMs }) => [
    `${from} → ${to}`,
    ...steps.map(({ ms, share }) => `${ms.toFixed(1)} ms (${Math.round(share * 100)} %)`),
    (outageMs > withinMs ? paint.bad : paint.good)(`${outageMs.toFixed(1)} ms`),
  ]);
  const programs = legs.flatMap((leg) => leg.programs).map(({ name, does, ms }) => `${does} of ${name} here: ${ms} ms`);
  return [...table(COLUMNS, rows, paint.dim), ...programs, (ok ? paint.good : paint.bad)(text)];
}
