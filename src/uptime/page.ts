/** The report as one page to print or to send. */
import { markup, trusted, type Content, type Markup } from '../drill/picture/markup.js';
import { pageOf, section, tableOf } from '../drill/picture/page.js';
import type { Tone } from '../drill/picture/palette.js';
import type { PackageReport, Report } from './report.js';
import { caveatsOf, detailsOf, lengthText, momentText, summaryOf, type Table } from './tables.js';

const VERDICTS: Readonly<Record<string, Tone>> = { passed: 'good', failed: 'bad', skipped: 'warn', unfinished: 'warn' };

const STYLE = trusted(`<style>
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

export function pageOfReport(report: Report): string {
  const { cluster = 'the cluster', node, packages } = report;
  const sum = (of: (one: PackageReport) => number): number => packages.reduce((all, one) => all + of(one), 0);
  const drills = (verdict: string): number => sum((one) => one.drills.filter((it) => it.verdict === verdict).length);
  const summary = summaryOf(report);
  return pageOf({
    title: `Availability of ${cluster}`,
    lead: `As ${node} saw it, from ${momentText(report.from)} to ${momentText(report.to)} UTC.`,
    facts: [
      { name: 'packages', value: String(packages.length) },
      { name: 'outages', value: String(sum((one) => one.outages.length)) },
      { name: 'out in all', value: lengthText(sum((one) => one.outMs)) },
      { name: 'moves', value: String(sum((one) => one.moves.length)) },
      { name: 'moves avoided', value: String(sum((one) => one.avoided.length)) },
      { name: 'drills passed', value: String(drills('passed')) },
      { name: 'drills failed', value: String(drills('failed')), ...(drills('failed') > 0 && { tone: 'bad' as const }) },
    ],
    failures: packages.flatMap(({ name, outages }) => (outages.at(-1)?.lasts ? `${name} is still out` : [])),
    body: [
      STYLE,
      packages.length > 0 ? section(summary.title, [tableMarkup(summary), strips(report)]) : null,
      caveatsOf(report).map((text) => markup`<p class="muted">${text}</p>`),
      detailsOf(report).map((one) => section(one.title, tableMarkup(one))),
    ],
  });
}

function tableMarkup({ title, columns, rows }: Table): Markup {
  const cell = (text: string, i: number): Markup => {
    const { title: column, number } = columns[i]!;
    const shown = column === 'verdict' ? markup`<span class="verdict ${VERDICTS[text] ?? ''}">${text}</span>` : text;
    return markup`<td class="${number ? 'number' : ''}">${shown}</td>`;
  };
  return tableOf(
    title,
    columns,
    rows.map((row) => markup`<tr>${row.map(cell)}</tr>`),
  );
}

/** A strip of time for each package. An outage of milliseconds would have no width, so each has a least one. */
function strips({ packages, from, to }: Report): Markup {
  const share = (ms: number): number => (100 * ms) / Math.max(1, Date.parse(to) - Date.parse(from));
  const x = (time: string): number => share(Date.parse(time) - Date.parse(from));
  const bar = (tone: Tone, { time, ms }: { time: string; ms: number }): Markup =>
    markup`<rect class="${tone}" x="${x(time)}%" width="${Math.max(0.1, share(ms))}%" y="12" height="14"/>`;
  const strip = ({ name, unknown, outages, drills }: PackageReport): Content => [
    markup`<b>${name}</b><svg role="img" aria-label="outages and drills of ${name} over time">`,
    markup`<rect class="good" width="100%" y="12" height="14"/>`,
    unknown.map((spell) => bar('quiet', spell)),
    outages.map((outage) => bar('bad', outage)),
    drills.map(({ time, verdict }) => markup`<circle class="${VERDICTS[verdict]!}" cx="${x(time)}%" cy="5" r="4"/>`),
    markup`</svg>`,
  ];
  return markup`<figure><div class="strips">${packages.map(strip)}<span></span><div class="ends muted"><span>${momentText(from)}</span><span>${momentText(to)}</span></div></div>
<figcaption>Red strokes are outages, grey is time that is unknown, circles are drills (red: failed).</figcaption></figure>`;
}
