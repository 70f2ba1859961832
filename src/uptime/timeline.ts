/**
 * Places the log entries of many daemon runs on one time axis. Within a run, durations come from the monotonic clock,
 * so a change of the wall clock does not alter an outage's length. The wall clock time of a run's last entry positions
 * that run.
 */

import type { Ms } from '../base/time.js';
import type { JournalLine } from '../core/reporting/daemon-status.js';
import type { PeerBatchLine, UptimeLogEntry } from './uptime-file.js';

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
  /** The entries that other nodes sent during this run. */
  received: PeerBatchLine[];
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
    const received = entries.filter((line) => line.event === 'peer-service');
    runs.push({ from: latest, to, lines: entries.filter((line) => line.event !== 'peer-service'), received });
  }
  return runs.reverse();
}

/**
 * Reconstructs the daemon runs of each other node from the entries that it sent. Such a run ends with the last complete
 * batch, because nothing is known about the time after it. Missing entries also end it.
 */
export function daemonRunsOfPeers(own: readonly DaemonRun[]): Map<string, DaemonRun[]> {
  const peers = new Map<string, (DaemonRun & { incarnation: string; count: number })[]>();
  for (const { peer, incarnation, first, entries, isComplete, at, time } of own.flatMap((run) => run.received)) {
    const runs = peers.getOrInsert(peer, []);
    let run = runs.at(-1);
    if (run?.incarnation !== incarnation || first > run.count) {
      const from = run?.to ?? 0;
      runs.push((run = { from, to: from, lines: [], received: [], incarnation, count: first }));
    }
    // A batch is repeated if its acknowledgment was lost.
    for (const entry of entries.slice(run.count - first)) {
      run.lines.push({ ...entry, event: 'service', node: peer, at, time });
      run.count++;
    }
    if (isComplete) run.to = at;
  }
  return peers;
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
