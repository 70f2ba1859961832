/** Turns successive tables of paths into samples of the link history. */

import type { Ms } from '../../base/time.js';
import type { LinkHistoryPoint } from '../../client/link-history.js';
import type { PathTableStatus } from '../../core/reporting/link-status.js';
import { measuredPaths, pathKey, ProbeCounters } from '../../render/measured-paths.js';
import type { PathPoint } from './record.js';

export const SAMPLE_EACH_MS: Ms = 5000;
/** A sample stands for the time since the path's previous one, unless nothing was measured for longer than this. */
const SAMPLE_SPAN_MAX_MS: Ms = 30_000;
/** The first sample of a path cannot say for how long its state has been known. */
const FIRST_SPAN_MS: Ms = 1000;

export class PathSampler {
  readonly #counters = new ProbeCounters();
  /** The time of each path's previous sample, on the monotonic clock. */
  #sampledAt = new Map<string, Ms>();

  /** An unknown path has no row, and so no sample. Neither has a path on which no probe was due since its previous sample. */
  sample(table: PathTableStatus, at: number): PathPoint[] {
    const sampledAt = new Map<string, Ms>();
    const samples = this.#counters.update(measuredPaths(table)).flatMap((path) => {
      const { from, to, added, jitterMs = 0 } = path;
      // The moving average would hide the spread.
      const roundTripMs = path.lastRoundTripMs;
      const key = pathKey(path);
      const previous = this.#sampledAt.get(key);
      const isDead = path.state === 'dead';
      if (!isDead && (added ?? path).sent === 0) {
        if (previous !== undefined) sampledAt.set(key, previous);
        return [];
      }
      sampledAt.set(key, table.now);
      const elapsedMs = Math.round(table.now - (previous ?? -Infinity));
      const spanMs = elapsedMs > 0 && elapsedMs <= SAMPLE_SPAN_MAX_MS ? elapsedMs : FIRST_SPAN_MS;
      // A probe can be counted as sent in one sample, and as lost in the next.
      const lossRatio = isDead ? 1 : added === undefined ? path.lossRatio : Math.min(1, added.lost / added.sent);
      const point: LinkHistoryPoint = { at, spanMs, lossRatio, peakLossRatio: lossRatio };
      if (roundTripMs === undefined || lossRatio === 1) return { from, to, point };
      return { from, to, point: { ...point, roundTripMs, jitterMs, spreadMs: spreadOf(roundTripMs) } };
    });
    this.#sampledAt = sampledAt;
    return samples;
  }
}

const spreadOf = (ms: Ms): [Ms, Ms, Ms, Ms, Ms] => [ms, ms, ms, ms, ms];
