/** The filters of `baton events`. */

import { parseDuration } from '../config/values/duration.js';
import type { JournalLine } from '../core/reporting/daemon-status.js';
import type { NodeStatus } from '../core/status.js';

const DAY_MS = 86_400_000;
const DAYS = /^(\d{1,5})d$/;
const SPELLED_DURATION = /^-?(\d+(?:\.\d+)?) ?(ms|s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?)(?: ago)?$/;
const TIME_OF_DAY = /^\d\d:\d\d(?::\d\d)?$/;
const TIMESTAMP = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?)?$/;

/**
 * Parses a duration before `nowMs`, or a timestamp, into milliseconds since 1970. A timestamp without a zone is in UTC, like the
 * times that `baton events` prints. Returns null for any other text.
 */
export function parseTime(given: string, nowMs: number): number | null {
  const text = fromJournalctlForm(given, nowMs);
  const days = DAYS.exec(text)?.[1];
  const agoMs = days === undefined ? parseDuration(text) : Number(days) * DAY_MS;
  if (agoMs !== null) return nowMs - agoMs;
  const [, date, time = '00:00', zone = 'Z'] = TIMESTAMP.exec(text) ?? [];
  const ms = Date.parse(`${date}T${time}${zone}`);
  // Date.parse would turn February 30 into a day in March.
  return Number.isNaN(ms) || !new Date(`${date}T00:00Z`).toISOString().startsWith(date!) ? null : ms;
}

/** Rewrites `-5m`, `5 min ago`, `05:20`, `today` and `yesterday` as a plain duration or timestamp. Other text is returned unchanged. */
function fromJournalctlForm(text: string, nowMs: number): string {
  const dateOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);
  if (text === 'today') return dateOf(nowMs);
  if (text === 'yesterday') return dateOf(nowMs - DAY_MS);
  if (TIME_OF_DAY.test(text)) return `${dateOf(nowMs)}T${text}`;
  const [, amount, unit] = SPELLED_DURATION.exec(text) ?? [];
  return unit === undefined ? text : `${amount}${unit === 'ms' ? unit : unit[0]}`;
}

export interface EventFilter {
  sinceMs: number | undefined;
  package: string | undefined;
}

export function matchesFilter(line: JournalLine, filter: EventFilter, status: NodeStatus): boolean {
  if (filter.sinceMs !== undefined && Date.parse(line.time) < filter.sinceMs) return false;
  return filter.package === undefined || packageOfEvent(line, status) === filter.package;
}

/** Returns the package that an event concerns. Some events name only one of its virtual IPs. */
function packageOfEvent({ package: name, address = '' }: JournalLine, { packages }: NodeStatus): string | undefined {
  return name ?? packages.find(({ addresses }) => addresses.includes(address.split('/')[0]!))?.name;
}
