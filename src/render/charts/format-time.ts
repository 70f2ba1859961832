/** Formats times and durations for bars and tables. */

import type { Ms } from '../../base/time.js';

/** Formats a duration, such as `0.4 ms`, `17.2 ms`, `1001 ms` or `12.4 s`. */
export function formatDurationLabel(span: Ms): string {
  if (span < 100) return `${span.toFixed(1)} ms`;
  return span < 10_000 ? `${span.toFixed(0)} ms` : `${(span / 1000).toFixed(1)} s`;
}

/** Formats a point in scenario time, such as `4.001 s`. */
export function formatScenarioTime(at: Ms): string {
  return `${(at / 1000).toFixed(3)} s`;
}
