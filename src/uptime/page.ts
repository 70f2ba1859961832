/** Renders the availability report as one HTML page for printing or sending. */

import { markup, trustedMarkup, type MarkupContent, type Markup } from '../render/html/markup.js';
import { renderPage, renderSection, renderTable } from '../render/html/page.js';
import type { PaletteColorName } from '../render/html/palette.js';
import type { PackageReport, AvailabilityReport } from './report.js';
import {
  reportCaveats,
  detailTables,
  formatReportDuration,
  formatReportTime,
  summaryTable,
  type ReportTable,
} from './tables.js';

const VERDICTS: Readonly<Record<string, PaletteColorName>> = {
  passed: 'good',
  failed: 'bad',
  skipped: 'warn',
  unfinished: 'warn',
};

const STYLE = trustedMarkup(`<style>
td:first-child { white-space: nowrap; font-variant-numeric: tabular-nums; }
td.number + td:not(.number), th.number + th:not(.number) { padding-left: 12px; }
p.muted { margin: 2px 0; max-width: none; font-size: 13px; }
tr { break-inside: avoid; }
h2 { break-after: avoid; }
.strips { display: grid; grid-template-columns: max-content 1fr; gap: 4px 12px; align-items: center; margin-top: 16px; }
.strips svg { width: 100%; height: 26px; overflow: visible; }
.strips rect, .strips circle { fill: var(--fill); stroke: var(--edge); }
.strips .bad { fill: var(--edge); }
.strips .ends { display: flex; justify-content: space-between; font-size: 12px; }
</style>`);

export function renderReportPage(report: AvailabilityReport): string {
  const { cluster = 'the cluster', node, packages } = report;
  const sum = (of: (pkg: PackageReport) => number): number => packages.reduce((all, pkg) => all + of(pkg), 0);
  const drills = (verdict: string): number => sum((pkg) => pkg.drills.filter((it) => it.verdict === verdict).length);
  const summary = summaryTable(report);
  return renderPage({
    title: `Availability of ${cluster}`,
    lead: `Recorded by node ${node} from ${formatReportTime(report.from)} to ${formatReportTime(report.to)} UTC.`,
    facts: [
      { name: 'packages', value: String(packages.length) },
      { name: 'outages', value: String(sum((pkg) => pkg.outages.length)) },
      { name: 'total downtime', value: formatReportDuration(sum((pkg) => pkg.outMs)) },
      { name: 'moves', value: String(sum((pkg) => pkg.moves.length)) },
      { name: 'repairs without failover', value: String(sum((pkg) => pkg.avoided.length)) },
      { name: 'drills passed', value: String(drills('passed')) },
      { name: 'drills failed', value: String(drills('failed')), ...(drills('failed') > 0 && { tone: 'bad' as const }) },
    ],
    failures: packages.flatMap(({ name, outages }) => (outages.at(-1)?.lasts ? `${name} is still down` : [])),
    body: [
      STYLE,
      packages.length > 0 ? renderSection(summary.title, [tableMarkup(summary), strips(report)]) : null,
      reportCaveats(report).map((text) => markup`<p class="muted">${text}</p>`),
      detailTables(report).map((one) => renderSection(one.title, tableMarkup(one))),
    ],
  });
}

function tableMarkup({ title, columns, rows }: ReportTable): Markup {
  const cell = (text: string, i: number): Markup => {
    const { title: column, number } = columns[i]!;
    const shown = column === 'verdict' ? markup`<span class="verdict ${VERDICTS[text] ?? ''}">${text}</span>` : text;
    return markup`<td class="${number ? 'number' : ''}">${shown}</td>`;
  };
  return renderTable(
    title,
    columns,
    rows.map((row) => markup`<tr>${row.map(cell)}</tr>`),
  );
}

/**
 * Draws a timeline for each package. Each outage has a minimum width, because one of a few milliseconds would be
 * invisible.
 */
function strips({ packages, from, to }: AvailabilityReport): Markup {
  const share = (ms: number): number => (100 * ms) / Math.max(1, Date.parse(to) - Date.parse(from));
  const x = (time: string): number => share(Date.parse(time) - Date.parse(from));
  const bar = (tone: PaletteColorName, { time, ms }: { time: string; ms: number }): Markup =>
    markup`<rect class="${tone}" x="${x(time)}%" width="${Math.max(0.1, share(ms))}%" y="12" height="14"/>`;
  const strip = ({ name, unknown, outages, drills }: PackageReport): MarkupContent => [
    markup`<b>${name}</b><svg role="img" aria-label="outages and drills of ${name} over time">`,
    markup`<rect class="good" width="100%" y="12" height="14"/>`,
    unknown.map((interval) => bar('quiet', interval)),
    outages.map((outage) => bar('bad', outage)),
    drills.map(({ time, verdict }) => markup`<circle class="${VERDICTS[verdict]!}" cx="${x(time)}%" cy="5" r="4"/>`),
    markup`</svg>`,
  ];
  return markup`<figure><div class="strips">${packages.map(strip)}<span></span><div class="ends muted"><span>${formatReportTime(from)}</span><span>${formatReportTime(to)}</span></div></div>
<figcaption>Red bars are outages, and gray bars are periods without data. Circles are drills; a red circle is a failed drill.</figcaption></figure>`;
}
