/** Formats the timeline of a scenario run, its verdict, and the summary of several runs. */

import type { Ms } from '../../base/time.js';
import { eventSentence } from '../../render/events/sentence.js';
import type { Colorizer } from '../../render/text/colors.js';
import { formatTable } from '../../render/text/table.js';
import { formatCount, pluralize, formatTimeSpan } from '../../render/text/words.js';
import type { PackageDowntime } from '../../simulation/downtime/downtime.js';
import { formatMilliseconds } from '../../simulation/downtime/wording.js';
import type { ScenarioReport, TimelineLine } from '../../simulation/report.js';

function paintLine(what: TimelineLine['what'], text: string, paint: Colorizer): string {
  switch (what) {
    case 'say':
      return paint.bold(text);
    case 'fault':
    case 'outage':
    case 'downtime':
      return paint.warn(text);
    case 'unmet':
      return paint.bad(text);
    case 'met':
    case 'heal':
      return paint.good(text);
    case 'do':
    case 'journal':
      return text;
  }
}

/**
 * The labels that the text output shows for each kind of timeline line. The JSON output keeps the original names for
 * compatibility.
 */
const LABELS: Partial<Record<TimelineLine['what'], string>> = {
  say: 'note',
  do: 'command',
  heal: 'repair',
  journal: 'event',
  downtime: 'down',
  outage: 'pings',
  met: 'ok',
  unmet: 'FAILED',
};

export function timelineLineText(line: TimelineLine, paint: Colorizer): string {
  const text = line.entry ? `${line.entry.node}: ${eventSentence(line.entry)}` : line.text;
  const at = `${(line.at / 1000).toFixed(3).padStart(8)} s`;
  return `${paint.dim(at)}  ${paint.dim((LABELS[line.what] ?? line.what).padEnd(7))} ${paintLine(line.what, text, paint)}`;
}

/** Formats the downtime that each step caused and that of the whole run, with one column for each package. */
function downtimeTable({ acts, downtime }: ScenarioReport, paint: Colorizer): string[] {
  if (downtime.length === 0) return [];
  const total = ({ totalMs, wasServed, isDownAtEnd }: PackageDowntime): string => {
    if (!wasServed) return paint.bad('never served');
    return isDownAtEnd ? paint.bad(`${durationText(totalMs)}, still down`) : durationText(totalMs);
  };
  return formatTable(
    [{ title: 'DOWNTIME AFTER' }, ...downtime.map((it) => ({ title: it.package, align: 'right' as const }))],
    [
      ...acts.map((act) => [
        act.label,
        ...act.downtime.map(({ totalMs }, i) => (downtime[i]!.wasServed ? durationText(totalMs) : '-')),
      ]),
      ['the whole run', ...downtime.map(total)],
    ],
    paint.dim,
  );
}

function durationText(ms: Ms): string {
  return ms === 0 ? '< 5 ms' : formatMilliseconds(ms);
}

/** Formats the longest ping gap that each step caused, with one column for each address. */
function pingGapTable({ acts, outages }: ScenarioReport, paint: Colorizer): string[] {
  const probes = outages.map(({ client, address }) => ({ client, address }));
  if (probes.length === 0) return [];
  const clients = new Set(probes.map(({ client }) => client));
  const titles = probes.map(({ client, address }) => (clients.size > 1 ? `${client} ${address}` : address));
  const rows = acts.map(({ label, felt }) => [
    label,
    ...felt.map(({ longestMs }, i) => (outages[i]!.answered === 0 ? '-' : durationText(longestMs))),
  ]);
  return formatTable(
    [{ title: 'PING GAP AFTER' }, ...titles.map((title) => ({ title, align: 'right' as const }))],
    rows,
    paint.dim,
  );
}

function clientTable(report: ScenarioReport, paint: Colorizer): string[] {
  const rows = report.outages.map(({ client, address, longestMs, sent, answered }) => [
    client,
    address,
    answered === 0 ? paint.bad('never answered') : durationText(longestMs),
    `${formatCount(answered)} of ${formatCount(sent)}`,
  ]);
  for (const { client, address, alive, pauseMaxMs } of report.connections) {
    rows.push([
      client,
      address,
      `${pauseMaxMs.toFixed(1)} ms`,
      alive ? 'TCP connection alive' : paint.bad('TCP connection broken'),
    ]);
  }
  return formatTable(
    [{ title: 'CLIENT' }, { title: 'ADDRESS' }, { title: 'LONGEST GAP', align: 'right' }, { title: 'PINGS ANSWERED' }],
    rows,
    paint.dim,
  );
}

function splitBrainText({ totalMs, overlaps }: NonNullable<ScenarioReport['twoHolders']>, paint: Colorizer): string[] {
  const text = `Split brain (two nodes answering for one address): ${overlaps.length === 0 ? '0' : totalMs.toFixed(1)} ms`;
  return [overlaps.length === 0 ? paint.good(text) : paint.bad(text)];
}

export function scenarioVerdictText(report: ScenarioReport, paint: Colorizer, quiet = false): string[] {
  const { scenario, lab, verdict, failures, reason, tookMs } = report;
  const head = `${scenario} on ${lab}`;
  if (verdict === 'skipped') return [`${paint.warn('skipped')} ${head}: ${reason ?? 'no reason given'}`];
  const color = verdict === 'passed' ? paint.good : paint.bad;
  const tables = [downtimeTable, pingGapTable, clientTable].map((table) => table(report, paint));
  const lines = quiet ? [] : ['', ...tables.flatMap((table) => (table.length > 0 ? [...table, ''] : []))];
  if (!quiet && report.twoHolders) lines.push(...splitBrainText(report.twoHolders, paint), '');
  lines.push(`${color(verdict)} ${head} ${paint.dim(`in ${formatTimeSpan(tookMs)}`)}`);
  lines.push(...failures.map((failure) => `  ${paint.bad(failure)}`));
  return lines;
}

export function scenarioSummaryText(reports: readonly ScenarioReport[], paint: Colorizer): string[] {
  const of = (verdict: ScenarioReport['verdict']) => reports.filter((report) => report.verdict === verdict);
  const failed = of('failed');
  const took = reports.reduce((sum, report) => sum + report.tookMs, 0);
  const figures = `${of('passed').length} passed, ${failed.length} failed, ${of('skipped').length} skipped`;
  return [
    '',
    `${pluralize(reports.length, 'scenario run')}: ${failed.length > 0 ? paint.bad(figures) : paint.good(figures)} in ${formatTimeSpan(took)}`,
    ...[...new Set(failed.map(({ scenario }) => scenario))].map((name) => `  ${paint.bad(name)}`),
  ];
}
