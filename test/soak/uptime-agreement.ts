/** Compares the outages in each node's uptime report with those that the client saw, one by one. */
import type { Outage as ReportEntry } from '../../src/uptime/report.js';
import { PROBE_EVERY_MS, seconds, SERVICE_DETECTION_MS, SERVICE_PACKAGES, SERVICES, type Outage } from './judge.js';

/** `from` is in the client's time. */
export type ReportedOutage = Pick<ReportEntry, 'ms' | 'bound'> & { from: number };
/** The outages according to `baton report`, by node and package. */
export type UptimeReports = Record<string, Record<string, ReportedOutage[]>>;

/** The report counts a program's stop from its beginning, and its start until its end. The program can answer a little longer and earlier. */
const PROGRAM_MARGIN_MS = 500;

/** The client's outage lies between two answers, so the real one can be shorter by one interval at each end. */
const shortestMs = ({ from, to }: Outage): number => to - from - 2 * PROBE_EVERY_MS;
const longestMs = ({ from, to }: Outage): number => to - from + PROGRAM_MARGIN_MS;

/** A brief outage can fall between two checks. One that ends on another node was detected, however brief it was. */
export function mustBeReported(outage: Outage): boolean {
  const hasMoved = outage.nodeAfter !== outage.nodeBefore;
  return shortestMs(outage) > (hasMoved ? PROBE_EVERY_MS / 2 : SERVICE_DETECTION_MS[outage.service]);
}

const overlaps = (entry: ReportedOutage, { from, to }: Outage): boolean =>
  entry.from < to && entry.from + entry.ms > from;

/** The report may divide an outage into several entries, whose sum then has a bound only if they all have it. */
function findMismatch(outage: Outage, entries: readonly ReportedOutage[]): string | null {
  if (entries.length === 0) return 'nothing';
  const ms = entries.reduce((sum, entry) => sum + entry.ms, 0);
  const bounds = new Set(entries.map(({ bound }) => bound));
  const isTooShort = ms < shortestMs(outage) && !bounds.has('at-least');
  const isTooLong = ms > longestMs(outage) && !bounds.has('at-most');
  return isTooShort || isTooLong ? `${seconds(ms)} s (${[...bounds].join(', ')})` : null;
}

function compare(seen: readonly Outage[], reported: readonly ReportedOutage[]): string[] {
  const mismatches = seen.filter(mustBeReported).flatMap((outage) => {
    const mismatch = findMismatch(
      outage,
      reported.filter((entry) => overlaps(entry, outage)),
    );
    return mismatch === null
      ? []
      : `${mismatch} for the outage from ${seconds(outage.from)} s to ${seconds(outage.to)} s`;
  });
  const invented = reported
    .filter(({ ms, bound }) => bound !== 'at-most' && ms > PROBE_EVERY_MS + PROGRAM_MARGIN_MS)
    .filter((entry) => !seen.some((outage) => overlaps(entry, outage)))
    .map(({ from, ms }) => `an outage of ${seconds(ms)} s at ${seconds(from)} s that the client did not see`);
  return [...mismatches, ...invented];
}

export function judgeUptimeReports(outages: readonly Outage[], reports: UptimeReports): string[] {
  return Object.entries(reports).flatMap(([node, packages]) =>
    SERVICES.flatMap((service) => {
      const reported = packages[SERVICE_PACKAGES[service]];
      if (reported === undefined) return `${node} has no report on ${service}`;
      const seen = outages.filter((outage) => outage.service === service);
      return compare(seen, reported).map((text) => `on ${service}, ${node} reports ${text}`);
    }),
  );
}
