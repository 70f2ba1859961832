/** Compares the outages in each node's uptime report with those that the client saw, one by one. */

import type { Outage as ReportEntry } from '../../src/uptime/report.js';
import {
  PROBE_EVERY_MS,
  seconds,
  SERVICE_DETECTION_MS,
  SERVICE_PACKAGES,
  SERVICES,
  type Outage,
  type Service,
} from './judge.js';

/** `from` is in the client's time. */
export type ReportedOutage = Pick<ReportEntry, 'ms' | 'bound' | 'partial'> & { from: number };
/** The outages according to `baton report`, by node and package. */
export type UptimeReports = Record<string, Record<string, ReportedOutage[]>>;

/**
 * The report counts a program's stop from its beginning, and its start until its end. The program can answer a little
 * longer and earlier. During a reboot, Debian's unit takes about 400 ms to pass the stop on to PostgreSQL.
 */
const PROGRAM_MARGIN_MS: Record<Service, number> = { haproxy: 500, redis: 500, postgresql: 1000 };

/**
 * An upper bound can begin too early by the rest of a lease (under 1 s), and end too late by a heartbeat interval (200 ms).
 * The larger error after `host-off` does not apply, because one server is always on.
 */
const UPPER_BOUND_EXCESS_MS = 1000 + 200;
/** A lower bound lacks the wait for the next health check (2 s) or monitor (10 s), and up to 1 s for its result. */
const FIRST_SIGN_MS: Record<Service, number> = { haproxy: 3000, redis: 11_000, postgresql: 11_000 };

/** The client's outage lies between two answers, so the real one can be shorter by one interval at each end. */
const shortestMs = ({ from, to }: Outage): number => to - from - 2 * PROBE_EVERY_MS;
const longestMs = ({ service, from, to }: Outage): number => to - from + PROGRAM_MARGIN_MS[service];

/** A brief outage can fall between two checks. One that ends on another node was detected, however brief it was. */
export function mustBeReported(outage: Outage): boolean {
  const hasMoved = outage.nodeAfter !== outage.nodeBefore;
  return shortestMs(outage) > (hasMoved ? PROBE_EVERY_MS / 2 : SERVICE_DETECTION_MS[outage.service]);
}

const overlaps = (entry: ReportedOutage, { from, to }: Outage): boolean =>
  entry.from < to && entry.from + entry.ms > from;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Returns the shortest real outage that the entry can stand for, by "Accuracy" in docs/operating/monitoring.md. */
function leastMs({ ms, bound }: ReportedOutage): number {
  return bound === 'at-most' ? Math.max(0, ms - UPPER_BOUND_EXCESS_MS) : ms;
}

/** Returns the longest real outage that the entry can stand for. A partial entry says that the length is unknown. */
function mostMs({ ms, bound, partial }: ReportedOutage, service: Service): number {
  if (bound !== 'at-least') return ms;
  return partial ? Infinity : ms + FIRST_SIGN_MS[service];
}

/** The report may divide an outage into several entries, each with its own error. `seen` has all of the client's outages. */
function findMismatch(outage: Outage, seen: readonly Outage[], reported: readonly ReportedOutage[]): string | null {
  const entries = reported.filter((entry) => overlaps(entry, outage));
  const upperBounds = entries.filter(({ bound }) => bound === 'at-most');
  // A brief outage need not be reported, but it does not excuse an upper bound of any length.
  if (!mustBeReported(outage) && upperBounds.length === 0) return null;
  if (entries.length === 0) return 'nothing';
  // An upper bound can span two outages, between which a silent node still answered.
  const spanned = seen.filter((other) => other === outage || upperBounds.some((entry) => overlaps(entry, other)));
  const isTooLong = sum(entries.map(leastMs)) > sum(spanned.map(longestMs));
  const isTooShort =
    mustBeReported(outage) && sum(entries.map((entry) => mostMs(entry, outage.service))) < shortestMs(outage);
  if (!isTooShort && !isTooLong) return null;
  const bounds = new Set(entries.map(({ bound }) => bound));
  return `${seconds(sum(entries.map(({ ms }) => ms)))} s (${[...bounds].join(', ')})`;
}

function compare(service: Service, seen: readonly Outage[], reported: readonly ReportedOutage[]): string[] {
  const mismatches = seen.flatMap((outage) => {
    const mismatch = findMismatch(outage, seen, reported);
    return mismatch === null
      ? []
      : `${mismatch} for the outage from ${seconds(outage.from)} s to ${seconds(outage.to)} s`;
  });
  const invented = reported
    .filter((entry) => leastMs(entry) > PROBE_EVERY_MS + PROGRAM_MARGIN_MS[service])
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
      return compare(service, seen, reported).map((text) => `on ${service}, ${node} reports ${text}`);
    }),
  );
}
