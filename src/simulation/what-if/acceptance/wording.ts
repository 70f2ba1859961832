/** Words the reasons for which an audit fails. */

import type { Ms } from '../../../base/time.js';
import type { DowntimeChange } from './comparison.js';

export function describeUnjudged(name: string): string {
  return `Package ${name} could not be audited, because it does not run in the simulator even without a fault.`;
}

export function describeDowntime(ms: Ms | null): string {
  return ms === null || ms === Infinity ? 'until repaired' : `for ${Math.round(ms)} ms`;
}

export function describeChange({ subject, beforeMs, afterMs }: DowntimeChange): string {
  return `${subject} is down ${describeDowntime(afterMs)}, and was down ${describeDowntime(beforeMs)} before.`;
}
