/** Builds the report's text tables, which both the terminal output and the HTML page show. */

import type { Ms } from '../base/time.js';
import { pluralize, formatTimeSpan } from '../render/text/words.js';
import type { Outage, PackageReport, AvailabilityReport } from './report.js';

export interface ReportTable {
  title: string;
  columns: { title: string; number?: boolean }[];
  rows: string[][];
}

const WHY_UNKNOWN: Readonly<Record<string, string>> = {
  'not-seen-yet': 'this node had no information about the package yet',
  'no-daemon': 'batond was not running on this node, or had just started',
  'host-off': 'this node was off, or had just booted',
  'no-quorum': 'this node had no quorum; the package was either down or served by nodes that this node could not reach',
  'cut-off': 'this node lost its peers and its ping targets together, so it was probably cut off from its network',
  'own-stall': 'batond was paused or starved of CPU time on this node',
  unheard: 'the active node sent no heartbeats, but may have kept serving clients',
  'may-be-unreachable': 'the probes of the virtual IP failed, but nothing confirmed that clients did',
  kept: 'the cluster was in maintenance mode',
  'address-in-use': 'the virtual IPs were left to other software, such as keepalived',
};
const BOUNDS: Readonly<Record<Outage['bound'], string>> = { about: '', 'at-most': '≤ ', 'at-least': '≥ ' };

export const formatReportTime = (time: string): string => time.slice(0, 19).replace('T', ' ');

/** Formats a duration, with millisecond precision below ten seconds. */
export const formatReportDuration = (ms: Ms): string => (ms < 10_000 ? `${Math.round(ms)} ms` : formatTimeSpan(ms));

/** Formats the uptime, rounded down so that only a package without any outage shows 100 %. */
function uptimeText({ uptime, outages, unknown }: PackageReport): string {
  if (uptime === null) return 'unknown';
  const share = uptime === 1 ? '100 %' : `${(Math.floor(uptime * 1e6) / 1e4).toFixed(4)} %`;
  const has = (kind: Outage['bound']): boolean => outages.some((it) => it.bound === kind);
  // With both kinds of bound, the true uptime may be higher or lower.
  const bound = has('at-least') && !has('at-most') ? '≤ ' : '';
  return `${bound}${share}${unknown.some(isGap) ? ' of known time' : ''}`;
}

/** The time before this node first saw a package is not a gap in its history. */
const isGap = ({ cause }: PackageReport['unknown'][number]): boolean => cause !== 'not-seen-yet';

function outageLength({ ms, bound, partial }: Outage): string {
  return partial ? `unknown (≥ ${formatReportDuration(ms)})` : BOUNDS[bound] + formatReportDuration(ms);
}

function tableWith(title: string, columns: string[], rows: string[][], numbers: string[] = []): ReportTable {
  return { title, columns: columns.map((name) => ({ title: name, number: numbers.includes(name) })), rows };
}

export function summaryTable({ packages }: AvailabilityReport): ReportTable {
  const numbers = ['uptime', 'downtime', 'stopped', 'unknown', 'outages', 'moves', 'repairs'];
  const rows = packages.map((pkg) => [
    pkg.name,
    uptimeText(pkg),
    ...[pkg.outMs, pkg.haltedMs, pkg.unknownMs].map((ms) => (ms === 0 ? '-' : formatReportDuration(ms))),
    ...[pkg.outages, pkg.moves, pkg.avoided].map(({ length }) => String(length)),
    drillsText(pkg),
  ]);
  return tableWith('Packages', ['package', ...numbers, 'drills'], rows, numbers);
}

function drillsText({ drills }: PackageReport): string {
  const counts = ['passed', 'failed', 'skipped', 'unfinished'].flatMap((verdict) => {
    const { length } = drills.filter((drill) => drill.verdict === verdict);
    return length === 0 ? [] : `${length} ${verdict}`;
  });
  return counts.join(', ') || '-';
}

/** Returns the detail tables, each sorted by the time in its first column. Empty tables are omitted. */
export function detailTables({ packages, switches, node }: AvailabilityReport): ReportTable[] {
  const rowsOf = <Entry extends { time: string }>(
    entries: (pkg: PackageReport) => Entry[],
    cells: (entry: Entry) => string[],
  ): string[][] =>
    packages
      .flatMap((pkg) => entries(pkg).map((entry) => ({ entry, name: pkg.name })))
      .sort((a, b) => a.entry.time.localeCompare(b.entry.time))
      .map(({ entry, name }) => [formatReportTime(entry.time), name, ...cells(entry)]);
  const outages = rowsOf(
    (pkg) => pkg.outages,
    (it) => [outageLength(it), it.cause, it.lasts ? `still down${it.text && ': '}${it.text}` : it.text],
  );
  const moves = rowsOf(
    (pkg) => pkg.moves,
    ({ from, to, cause, after }) => [
      ...[from, to],
      after === undefined
        ? cause
        : `${cause} (not seen by ${node}; it happened between ${formatReportTime(after)} and this time)`,
    ],
  );
  const avoided = rowsOf(
    (pkg) => pkg.avoided,
    ({ cause, text }) => [cause, text],
  );
  const drills = rowsOf(
    (pkg) => pkg.drills,
    ({ verdict, text }) => [verdict, text.replace(/^drill of \S+ \w+: /, '')],
  );
  const unknown = rowsOf(
    (pkg) => pkg.unknown,
    ({ ms, cause }) => [formatReportDuration(ms), WHY_UNKNOWN[cause] ?? cause],
  );
  const switched = switches.map(({ time, net, from, to, cause }) => [formatReportTime(time), net, from, to, cause]);
  return [
    tableWith('Outages', ['began', 'package', 'length', 'cause', 'detail'], outages, ['length']),
    tableWith('Moves', ['time', 'package', 'from', 'to', 'cause'], moves),
    tableWith(`Faults repaired on ${node} without a failover`, ['time', 'package', 'repair', 'detail'], avoided),
    tableWith(`Drills run by ${node}`, ['time', 'package', 'verdict', 'detail'], drills),
    tableWith(`Interface failovers on ${node}`, ['time', 'network', 'from', 'to', 'cause'], switched),
    tableWith(`Periods for which ${node} has no data`, ['began', 'package', 'length', 'reason'], unknown, ['length']),
  ].filter(({ rows }) => rows.length > 0);
}

/** Returns the notes that explain the limits of the report's figures. */
export function reportCaveats({ packages, unreadLines, node }: AvailabilityReport): string[] {
  const has = (bound: Outage['bound']): boolean => packages.some((pkg) => pkg.outages.some((it) => it.bound === bound));
  return [
    packages.length > 0 &&
      'Uptime excludes periods without data and periods in which an operator had stopped the package.',
    packages.length > 0 && `Repairs and drills are listed only if they happened on ${node}.`,
    packages.some(({ unknown, outages }) => unknown.some(isGap) || outages.some(({ partial }) => partial)) &&
      `${node} did not see all of this period. To fill the gaps, run baton report on the other nodes.`,
    has('at-most') && 'A duration marked ≤ was measured between heartbeats, so the real outage may have been shorter.',
    has('at-least') &&
      'A duration marked ≥ starts at the first sign of the fault that this node saw, so the real outage may have been longer.',
    unreadLines > 0 &&
      `The uptime log has ${pluralize(unreadLines, 'line')} that cannot be read, so events may be missing from this report.`,
  ].filter((text) => text !== false);
}
