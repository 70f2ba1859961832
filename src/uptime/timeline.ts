/**
 * Places the log entries of many daemon runs on one time axis. Within a run, durations come from the monotonic clock,
 * so a change of the wall clock does not alter an outage's length. The wall clock time of a run's last entry positions
 * that run.
 */
import type { JournalLine } from '../client/document.js';
import type { Ms } from '../core/input.js';
import type { UptimeLogEntry } from './uptime-file.js';

/**
 * Entries from two threads may be slightly out of order. A clock that goes back by more than this belongs to another
 * boot.
 */
const DISORDER_MS = 60_000;

/** One run of the daemon. All times, including the `at` of its entries, are in milliseconds since 1970. */
export interface DaemonRun {
  from: Ms;
  to: Ms;
  lines: JournalLine[];
}

/** Returns the daemon runs, with the oldest first. No run overlaps the next one or ends after `now`. */
export function splitIntoDaemonRuns(lines: readonly UptimeLogEntry[], now: Ms): DaemonRun[] {
  const runs: DaemonRun[] = [];
  let latest = now;
  for (const run of splitAtStarts(lines).reverse()) {
    const last = run.at(-1)!;
    const to = Math.min(Date.parse(last.time), latest);
    const placed = (at: Ms): Ms => to - Math.max(0, last.at - at);
    latest = placed(run[0]!.at);
    const entries = run.flatMap((line) => (line.event === 'alive' ? [] : [{ ...line, at: placed(line.at) }]));
    runs.push({ from: latest, to, lines: entries });
  }
  return runs.reverse();
}

function splitAtStarts(lines: readonly UptimeLogEntry[]): UptimeLogEntry[][] {
  const runs: UptimeLogEntry[][] = [];
  for (const line of lines) {
    const run = runs.at(-1);
    // A backward jump of the clock also starts a new run, because a full disk may have lost the `node-started` entry.
    if (!run || line.event === 'node-started' || line.at < run.at(-1)!.at - DISORDER_MS) runs.push([line]);
    else run.push(line);
  }
  return runs;
}
