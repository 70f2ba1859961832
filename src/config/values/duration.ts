/**
 * Parses and formats the durations in the configuration file, such as `200ms`, `1s`, `5m` and `2h`. Long durations may
 * also be given in days, such as `30d`.
 */

import type { Ms } from '../../base/time.js';

const UNIT: Record<string, Ms> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };
const DURATION = /^(\d{1,9}(?:\.\d{1,6})?)(ms|s|m|h)$/;

/** Parses a duration into milliseconds. Returns null if the text is not a duration. */
export function parseDuration(text: string): Ms | null {
  const match = DURATION.exec(text);
  if (!match) return null;
  // Round to whole microseconds, so that 1.001s and 1001ms are equal.
  return Math.round(Number(match[1]) * UNIT[match[2]!]! * 1000) / 1000;
}

/** Formats a duration as the shortest text that parses to the same value, such as `1.5s` for 1500 and `200ms` for 200. */
export function formatConfigDuration(ms: Ms): string {
  if (ms < 1000) return `${Number(ms.toFixed(3))}ms`;
  if (ms < 60_000 || ms % 60_000 !== 0) return `${Number((ms / 1000).toFixed(6))}s`;
  if (ms % 3_600_000 === 0) return `${ms / 3_600_000}h`;
  return `${ms / 60_000}m`;
}

export const DAY_MS: Ms = 86_400_000;

/** Parses a duration that may use the unit `d`. Returns null if the text is not a duration. */
export function parseDurationWithDays(text: string): Ms | null {
  return /^\d{1,5}d$/.test(text) ? parseInt(text) * DAY_MS : parseDuration(text);
}
