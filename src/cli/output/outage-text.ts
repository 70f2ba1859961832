/** Formats the duration of an outage. Durations below ten seconds are shown in milliseconds. */

import type { Ms } from '../../base/time.js';
import { formatTimeSpan } from '../../render/text/words.js';

export function formatOutageDuration({ ms }: { ms: Ms }): string {
  if (ms === 0) return 'none';
  return ms < 10_000 ? `${Math.round(ms)} ms` : formatTimeSpan(ms);
}
