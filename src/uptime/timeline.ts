/**
 * Puts the lines of many runs of a daemon on one axis of time. Within a run distances are those of the monotonic clock, so a wall
 * clock that was set makes no outage longer or shorter. The wall clock of a run's last line says where that run lies.
 */
import type { JournalLine } from '../client/document.js';
import type { Ms } from '../input.js';
import type { UptimeLine } from './uptime-file.js';

/** Lines of two threads may be a little out of order. A clock that goes back by more is that of another boot. */
const DISORDER_MS = 60_000;

/** All times are milliseconds since 1970, the `at` of its lines too. */
export interface Run {
  from: Ms;
  to: Ms;
  lines: JournalLine[];
}

/** The oldest first. No run overlaps the next one, or ends after `now`. */
export function runsOf(lines: readonly UptimeLine[], now: Ms): Run[] {
  const runs: Run[] = [];
  let latest = now;
  for (const run of splitAtStarts(lines).reverse()) {
    const last = run.at(-1)!;
    const to = Math.min(Date.parse(last.time), latest);
    const placed = (at: Ms): Ms => to - Math.max(0, last.at - at);
    latest = placed(run[0]!.at);
    const told = run.flatMap((line) => (line.event === 'alive' ? [] : [{ ...line, at: placed(line.at) }]));
    runs.push({ from: latest, to, lines: told });
  }
  return runs.reverse();
}

function splitAtStarts(lines: readonly UptimeLine[]): UptimeLine[][] {
  const runs: UptimeLine[][] = [];
  for (const line of lines) {
    const run = runs.at(-1);
    // A full disk may have lost the line of a start.
    if (!run || line.event === 'node-started' || line.at < run.at(-1)!.at - DISORDER_MS) runs.push([line]);
    else run.push(line);
  }
  return runs;
}
