/** The report for a terminal. */
import type { Paint } from '../cli/output/paint.js';
import { table } from '../cli/output/table.js';
import { allVisible } from '../config/characters.js';
import type { Report } from './report.js';
import { caveatsOf, detailsOf, momentText, summaryOf, type Table } from './tables.js';

/** `rowsMax`: of each list only so many of the newest are shown. */
export function reportText(given: Report, paint: Paint, rowsMax: number): string[] {
  const report = allVisible(given);
  const lines = ({ columns }: Table, rows: string[][]): string[] =>
    table(
      columns.map(({ title, number }) => ({ title: title.toUpperCase(), align: number ? 'right' : 'left' })),
      rows,
      paint.dim,
    );
  const summary = summaryOf(report);
  const details = detailsOf(report).map((one) => {
    const earlier = one.rows.length - rowsMax;
    const title = paint.bold(one.title) + (earlier > 0 ? paint.dim(` (--all shows ${earlier} more)`) : '');
    return [title, ...lines(one, one.rows.slice(Math.max(0, earlier)))];
  });
  const { cluster = 'the cluster', node, from, to } = report;
  return [
    [paint.bold(`${cluster} as ${node} saw it, ${momentText(from)} to ${momentText(to)} UTC`)],
    summary.rows.length > 0 ? lines(summary, summary.rows) : ['there was no package in that time'],
    ...details,
    caveatsOf(report).map(paint.dim),
  ].flatMap((block, i) => (i === 0 || block.length === 0 ? block : ['', ...block]));
}
