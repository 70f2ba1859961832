/** Formats numbers and durations for display. */

import type { Ms } from '../../base/time.js';

/** Formats a duration, for example as `340 ms`, `12 s`, `3 min 5 s`, `2 h 10 min` or `4 d 3 h`. */
export function formatTimeSpan(ms: Ms): string {
  if (ms < 1000) return `${Math.max(0, Math.round(ms))} ms`;
  const seconds = Math.floor(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return seconds % 60 === 0 ? `${minutes} min` : `${minutes} min ${seconds % 60} s`;
  const hours = Math.floor(minutes / 60);
  if (hours < 24) return minutes % 60 === 0 ? `${hours} h` : `${hours} h ${minutes % 60} min`;
  return hours % 24 === 0 ? `${Math.floor(hours / 24)} d` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** Formats a number with spaces between groups of three digits, as in `1 234 567`. */
export function formatCount(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ' ');
}

/** Rounds packets per second to a whole number, unless that could make a slow port look stalled. */
export function formatPacketRate(rate: number): string {
  return rate < 1 ? String(rate) : formatCount(Math.round(rate));
}

export function pluralize(value: number, singular: string, many = `${singular}s`): string {
  return `${value} ${value === 1 ? singular : many}`;
}

/** Joins up to three names, and counts the rest, as in `a, b and 7 more`. */
export function abbreviateList(names: readonly string[]): string {
  return names.length <= 3 ? names.join(', ') : `${names.slice(0, 2).join(', ')} and ${names.length - 2} more`;
}

/** Joins names, as in `a, b and c`. */
export function joinWithAnd(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
