/** Divides a package's history into intervals in which it was served, down, stopped on purpose, or in an unknown state. */

import type { Ms } from '../base/time.js';
import {
  phaseStartTime,
  isOutagePhase,
  isAvailabilityChangeEntry,
  type PackageAvailabilityPhase,
  type AvailabilityChangeEvidence,
} from './service.js';
import type { DaemonRun } from './timeline.js';

/**
 * A point in a package's history: either a `service` log entry (a change in its availability) or the end of a daemon
 * run.
 */
export interface PackageHistoryPoint extends AvailabilityChangeEvidence {
  at: Ms;
  phase: PackageAvailabilityPhase;
  cause: string;
  node?: string | undefined;
}

export interface PackageAvailabilityInterval {
  kind: 'served' | 'out' | 'halted' | 'unknown';
  from: Ms;
  to: Ms;
  /** The points of the package's history that lie within this interval. There is always at least one. */
  marks: PackageHistoryPoint[];
}

/** Returns contiguous intervals from the first point of a package's history until `now`. */
export function packageAvailabilityIntervals(
  marks: readonly PackageHistoryPoint[],
  now: Ms,
): PackageAvailabilityInterval[] {
  const kinds = classifyMarks(marks);
  const intervals: PackageAvailabilityInterval[] = [];
  for (const [i, mark] of marks.entries()) {
    const [kind, to, last] = [kinds[i]!, marks[i + 1]?.at ?? now, intervals.at(-1)];
    if (last?.kind === kind && kind !== 'served') Object.assign(last, { to }).marks.push(mark);
    else intervals.push({ kind, from: mark.at, to, marks: [mark] });
  }
  return intervals;
}

/** Returns whether this point in the package's history records its removal from the configuration. */
export function isPackageRemoval(mark: PackageHistoryPoint | undefined): boolean {
  return mark?.phase === 'halted' && mark.cause === 'new-file';
}

/** Returns the history of each package that the log mentions, in the order of their first entries. */
export function collectPackageHistories(runs: readonly DaemonRun[], now: Ms): Map<string, PackageHistoryPoint[]> {
  const histories = new Map<string, PackageHistoryPoint[]>();
  for (const run of runs) {
    // A package that this run does not mention is already unknown or removed, so it needs no further point.
    const mentioned = new Set<PackageHistoryPoint[]>();
    for (const line of run.lines) {
      if (!isAvailabilityChangeEntry(line)) continue;
      const marks = histories.get(line.package) ?? [];
      const at = Math.max(line.cause === 'host-off' ? (marks.at(-1)?.at ?? run.from) : run.from, phaseStartTime(line));
      marks.push({ ...line.evidence, at, phase: line.to, cause: line.cause, node: line.peer });
      histories.set(line.package, marks);
      mentioned.add(marks);
    }
    for (const marks of mentioned) {
      if (run.to < now && !isPackageRemoval(marks.at(-1))) {
        marks.push({ at: run.to, phase: 'unknown', cause: 'no-daemon' });
      }
    }
  }
  // A backdated entry overrides the entries that were written after the time it refers to.
  for (const marks of histories.values()) {
    for (let i = marks.length - 2; i >= 0; i--) marks[i]!.at = Math.min(marks[i]!.at, marks[i + 1]!.at);
  }
  return histories;
}

function classifyMarks(marks: readonly PackageHistoryPoint[]): PackageAvailabilityInterval['kind'][] {
  const kinds: PackageAvailabilityInterval['kind'][][] = [];
  let before: PackageHistoryPoint | undefined;
  let between: PackageHistoryPoint[] = [];
  for (const mark of marks) {
    if (mark.phase !== 'served') {
      between.push(mark);
      continue;
    }
    const stale = staleMarks(between, mark);
    const seen = between.slice(0, between.length - stale.length);
    const hasStayed = before !== undefined && before.epoch === mark.epoch;
    kinds.push(
      classifyGap(seen, hasStayed),
      stale.map(() => 'unknown' as const),
      ['served'],
    );
    [before, between] = [mark, []];
  }
  return [...kinds.flat(), ...classifyGap(between, false)];
}

/** A node that returns to the cluster has the current cluster state and a heartbeat from each node within this time. */
const CATCHES_UP_MS = 1000;
/** No package stops and starts within this time. A node that sees it do so is reading heartbeats that were queued. */
const INSTANT_MS = 0.1;

/**
 * Returns the history points just before `served` if they come from outdated state. A node that has just rejoined
 * believes for a moment that the package is down, until a heartbeat shows that another node has been serving it.
 */
function staleMarks(marks: readonly PackageHistoryPoint[], served: PackageHistoryPoint): PackageHistoryPoint[] {
  const blind = marks.findLastIndex(({ phase }) => !isOutagePhase(phase));
  const after = marks.slice(blind + 1);
  const isCatchingUp = marks[blind]?.phase === 'unknown' && served.at - (after[0]?.at ?? 0) < CATCHES_UP_MS;
  const isInstant = after.every(({ at, fromOnset }) => !fromOnset && served.at - at < INSTANT_MS);
  return (isCatchingUp && served.byBeat) || isInstant ? after : [];
}

/**
 * Classifies the history points between two intervals in which the package was served. That is best done in hindsight,
 * once the whole gap is known. `hasStayed` means that the package was never placed on another node in between.
 */
function classifyGap(marks: readonly PackageHistoryPoint[], hasStayed: boolean): PackageAvailabilityInterval['kind'][] {
  const isOnlySilence = marks.every(({ phase, unheard }) => !isOutagePhase(phase) || unheard);
  // The gap may not be an outage. An active node that went silent and returned with the package may have served it all
  // along, and the same is true if this node was cut off from the active node.
  const isInDoubt = isOnlySilence && (hasStayed || marks.some(({ phase }) => phase === 'unknown'));
  // This node's own daemon may also have ended before it learned what the silence meant.
  const firstNews = marks.findIndex(({ unheard }) => !unheard);
  const unexplained = marks[firstNews]?.cause === 'no-daemon' ? firstNews : 0;
  return marks.map(({ phase, cause }, i) => {
    if (phase === 'halted') return 'halted';
    if (isOutagePhase(phase)) return isInDoubt || i < unexplained ? 'unknown' : 'out';
    // If the active node had stopped and no other node took over, the package was down for as long as there was no
    // quorum.
    return cause === 'no-quorum' && hasStayed && !isOnlySilence ? 'out' : 'unknown';
  });
}
