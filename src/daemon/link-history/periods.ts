/** Combines the points of each path over a period. */

import { mergePoints, type LinkHistoryPoint } from '../../client/link-history.js';
import type { PathPoint } from './record.js';

/** A path's points are merged early when there are this many, so that a long period needs little memory. */
const UNMERGED_MAX = 32;

export class Period {
  readonly #paths = new Map<string, Map<string, LinkHistoryPoint[]>>();

  add(points: readonly PathPoint[]): void {
    for (const { from, to, point } of points) {
      const receivers = this.#paths.getOrInsertComputed(from, () => new Map());
      const unmerged = receivers.get(to) ?? [];
      unmerged.push(point);
      receivers.set(to, unmerged.length === UNMERGED_MAX ? [mergePoints(unmerged, point.at)] : unmerged);
    }
  }

  /** Returns one point for each path, which ends at `at`, and begins a new period. */
  take(at: number): PathPoint[] {
    const merged: PathPoint[] = [];
    for (const [from, receivers] of this.#paths) {
      for (const [to, points] of receivers) merged.push({ from, to, point: mergePoints(points, at) });
    }
    this.#paths.clear();
    return merged;
  }
}

/** Returns the end of the period that contains `at`. Periods are aligned to UTC, and include their end. */
export const periodEnd = (at: number, periodMs: number): number => Math.ceil(at / periodMs) * periodMs;
