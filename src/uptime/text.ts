/** Formats the availability report for a terminal. */

import { escapeControlCharactersDeep } from '../config/reading/characters.js';
import type { Colorizer } from '../render/text/colors.js';
import { formatTable } from '../render/text/table.js';
import type { AvailabilityReport } from './report.js';
import { reportCaveats, detailTables, formatReportTime, summaryTable, type ReportTable } from './tables.js';

/** Returns the report's lines. Each table shows only its newest `rowsMax` rows. */
export function formatReport(given: AvailabilityReport, paint: Colorizer, rowsMax: number): string[] {
  const report = escapeControlCharactersDeep(given);
  const lines = ({ columns }: ReportTable, rows: string[][]): string[] =>
    formatTable(
      columns.map(({ title, number }) => ({ title: title.toUpperCase(), align: number ? 'right' : 'left' })),
      rows,
      paint.dim,
    );
  const summary = summaryTable(report);
  const details = detailTables(report).map((detail) => {
    const earlier = detail.rows.length - rowsMax;
    const title = paint.bold(detail.title) + (earlier > 0 ? paint.dim(` (--all shows ${earlier} more)`) : '');
    return [title, ...lines(detail, detail.rows.slice(Math.max(0, earlier)))];
  });
  const { cluster = 'the cluster', node, from, to } = report;
  return [
    [
      paint.bold(
        `Availability of ${cluster} as recorded by ${node}, ${formatReportTime(from)} to ${formatReportTime(to)} UTC`,
      ),
    ],
    summary.rows.length > 0 ? lines(summary, summary.rows) : ['The cluster had no packages in this period.'],
    ...details,
    reportCaveats(report).map(paint.dim),
  ].flatMap((block, i) => (i === 0 || block.length === 0 ? block : ['', ...block]));
}
