/**
 * Formats a simulation run as text, with one line per event: time, host and description. Identical runs give identical
 * text.
 */

import type { Ms } from '../../src/base/time.js';

export interface TraceLine {
  at: Ms;
  who: string;
  text: string;
}

/** Formats the trace. `zero` is the time at which the scenario begins, so earlier lines have negative times. */
export function formatSimulationTrace(lines: readonly TraceLine[], zero: Ms): string {
  const ordered = [...lines].sort((a, b) => a.at - b.at);
  return ordered
    .map(({ at, who, text }) => `${(at - zero).toFixed(3).padStart(12)} ${who.padEnd(8)} ${text}\n`)
    .join('');
}
