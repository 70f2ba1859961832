/** The report as tables of words, which the terminal and the printable page both show. */
import { plural, span } from '../cli/output/words.js';
import type { Ms } from '../input.js';
import type { Outage, PackageReport, Report } from './report.js';

export interface Table {
  title: string;
  columns: { title: string; number?: boolean }[];
  rows: string[][];
}

const WHY_UNKNOWN: Readonly<Record<string, string>> = {
  'not-seen-yet': 'this node had not seen the package yet',
  'no-daemon': 'batond did not run on this node, or had just started',
  'no-quorum': 'this node had no quorum: the package was down, or served beyond a split',
  'own-stall': 'batond stood still on this node',
  unheard: 'its holder was not heard, and may have served on',
  kept: 'the cluster was in maintenance',
};
const BOUNDS: Readonly<Record<Outage['bound'], string>> = { about: '', 'at-most': '≤ ', 'at-least': '≥ ' };

export const momentText = (time: string): string => time.slice(0, 19).replace('T', ' ');

/** Below ten seconds to the millisecond. */
export const lengthText = (ms: Ms): string => (ms < 10_000 ? `${Math.round(ms)} ms` : span(ms));

/** Rounded down, so that only a package without any outage has 100 %. */
function uptimeText({ uptime }: PackageReport): string {
  if (uptime === null) return 'unknown';
  return uptime === 1 ? '100 %' : `${(Math.floor(uptime * 1e6) / 1e4).toFixed(4)} %`;
}

function tableWith(title: string, columns: string[], rows: string[][], numbers: string[] = []): Table {
  return { title, columns: columns.map((name) => ({ title: name, number: numbers.includes(name) })), rows };
}

export function summaryOf({ packages }: Report): Table {
  const numbers = ['uptime', 'out', 'halted', 'unknown', 'outages', 'moves', 'avoided'];
  const rows = packages.map((one) => [
    one.name,
    uptimeText(one),
    ...[one.outMs, one.haltedMs, one.unknownMs].map((ms) => (ms === 0 ? '-' : lengthText(ms))),
    ...[one.outages, one.moves, one.avoided].map(({ length }) => String(length)),
    drillsText(one),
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

/** Each by time, its first column; none that is empty. */
export function detailsOf({ packages, switches, node }: Report): Table[] {
  const rowsOf = <Entry extends { time: string }>(
    entries: (one: PackageReport) => Entry[],
    cells: (entry: Entry) => string[],
  ): string[][] =>
    packages
      .flatMap((one) => entries(one).map((entry) => ({ entry, name: one.name })))
      .sort((a, b) => a.entry.time.localeCompare(b.entry.time))
      .map(({ entry, name }) => [momentText(entry.time), name, ...cells(entry)]);
  const outages = rowsOf(
    (one) => one.outages,
    ({ ms, bound, cause, text, lasts }) => [BOUNDS[bound] + lengthText(ms), cause, lasts ? `it lasts: ${text}` : text],
  );
  const moves = rowsOf(
    (one) => one.moves,
    ({ from, to, cause }) => [from, to, cause],
  );
  const avoided = rowsOf(
    (one) => one.avoided,
    ({ cause, text }) => [cause, text],
  );
  const drills = rowsOf(
    (one) => one.drills,
    ({ verdict, text }) => [verdict, text.replace(/^drill of \S+ \w+: /, '')],
  );
  const unknown = rowsOf(
    (one) => one.unknown,
    ({ ms, cause }) => [lengthText(ms), WHY_UNKNOWN[cause] ?? cause],
  );
  const switched = switches.map(({ time, net, from, to, cause }) => [momentText(time), net, from, to, cause]);
  return [
    tableWith('Outages', ['began', 'package', 'length', 'cause', 'detail'], outages, ['length']),
    tableWith('Moves', ['time', 'package', 'from', 'to', 'cause'], moves),
    tableWith(`Moves avoided on ${node}`, ['time', 'package', 'by', 'detail'], avoided),
    tableWith(`Drills run by ${node}`, ['time', 'package', 'verdict', 'detail'], drills),
    tableWith(`Local switches on ${node}`, ['time', 'net', 'from', 'to', 'cause'], switched),
    tableWith(`Unknown to ${node}`, ['began', 'package', 'length', 'why'], unknown, ['length']),
  ].filter(({ rows }) => rows.length > 0);
}

/** What a reader has to know to trust the figures no further than they go. */
export function caveatsOf({ packages, unreadLines }: Report): string[] {
  const has = (bound: Outage['bound']): boolean => packages.some((one) => one.outages.some((it) => it.bound === bound));
  return [
    packages.length > 0 && 'Uptime is of the time that is neither unknown nor halted on purpose.',
    has('at-most') && '≤ is counted from or to a heartbeat: clients were out for no longer.',
    has('at-least') &&
      '≥ is counted from when the fault was found, or was seen in part: clients may have been out for longer.',
    unreadLines > 0 && `The uptime log has ${plural(unreadLines, 'line')} that cannot be read: events may be missing.`,
  ].filter((text) => text !== false);
}
