/** Gives a generated file a longer `nodeTimeout` on a host that can pause for longer than the default allows. */

import type { ConfigEditor } from '../../config/editor.js';
import { TIMING_PROFILES } from '../../config/timing.js';
import { formatConfigDuration } from '../../config/values/duration.js';
import type { PauseCause } from '../../host/pause-cause.js';

const REASONS: Readonly<Record<PauseCause, string>> = {
  'virtual-machine': 'a snapshot can pause a virtual machine',
  'no-real-time': 'load can delay batond without real-time priority',
};
/** The lease outlasts a pause of 2.5 s, and a failover takes no longer than the 3.3 s of keepalived's defaults. */
const TOLERANT = '3s';
const HOW_TO_SHORTEN = `for a faster failover, set ${formatConfigDuration(TIMING_PROFILES.default.nodeTimeoutMs)} and run: baton apply`;
/** Also matches the 5s in files that 0.5.0 generated. */
const GENERATED_LINE = new RegExp(`^timing: \\{ nodeTimeout: (?:${TOLERANT}|5s) \\} # .*; ${HOW_TO_SHORTEN}\\n`, 'm');

/**
 * This timing has the same limits with half as many wake-ups. A pause can begin just before a heartbeat, so the timeout is
 * slightly longer. It would slow down an interface failover.
 */
export const FRUGAL = { nodeTimeout: '3100ms', heartbeat: '400ms', poll: '400ms', carrierPoll: '200ms' };

/** The value of `timing` in a generated file, and the comment beside it. */
export interface GeneratedTiming {
  value: Readonly<Record<string, string>>;
  comment: string;
}

/** No address moves in such a monitor, so the slower timing costs no client anything. */
export const MONITOR_TIMING: GeneratedTiming = {
  value: FRUGAL,
  comment: 'saves CPU time; to notice a fault sooner, delete this line and run: baton apply',
};

/** Returns null if the default timing suits the host. */
export function pauseTolerantTiming(cause: PauseCause | null, isFrugal = false): GeneratedTiming | null {
  if (cause === null) return null;
  const advice = isFrugal ? 'for a faster failover, delete this line and run: baton apply' : HOW_TO_SHORTEN;
  return { value: isFrugal ? FRUGAL : { nodeTimeout: TOLERANT }, comment: `${REASONS[cause]}; ${advice}` };
}

export function setTimingIfMissing(file: ConfigEditor, timing: GeneratedTiming | null): void {
  if (timing === null || file.has(['timing'])) return;
  file.set(['timing'], timing.value, { isLine: true, comment: timing.comment });
}

/** Returns the timing as a line of a file, without its comment. */
export function timingLine(timing: GeneratedTiming | null): string {
  if (timing === null) return 'timing: default';
  const settings = Object.entries(timing.value).map(([key, value]) => `${key}: ${value}`);
  return `timing: { ${settings.join(', ')} }`;
}

/** Removes the line of a pause-tolerant timing, unless it was edited. */
export const withoutGeneratedTiming = (text: string): string => text.replace(GENERATED_LINE, '');
