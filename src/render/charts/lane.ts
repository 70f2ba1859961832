/**
 * Defines the parts of a lane (one row of the timeline chart), and a builder that turns state changes into the lane's
 * bars.
 */

import type { Ms } from '../../base/time.js';
import type { PaletteColorName } from '../html/palette.js';

export interface LaneSegment {
  fromMs: Ms;
  toMs: Ms;
  tone: PaletteColorName;
  /** The label on the bar. If there is no room, it appears only in the tooltip. */
  text: string;
  /** The full text for the tooltip. */
  detail?: string;
  /** Whether the bar is drawn thin and unlabeled, because nothing depends on it. */
  thin?: boolean;
  /** Whether the label is drawn next to the bar if it does not fit on it. */
  loud?: boolean;
  /** For a bar of alarms, their codes. */
  alarms?: string[];
}

export interface TimelineLane {
  label: string;
  /** The full text for the tooltip of the label. */
  detail?: string;
  segments: LaneSegment[];
  /** A summary that is shown at the end of the lane. */
  sum?: string;
  /** Whether the lane shows one node's view of a package, of a peer or of the election. */
  isClusterView?: boolean;
}

export interface LaneGroup {
  title: string;
  tone?: PaletteColorName;
  lanes: TimelineLane[];
  /** The periods in which the daemon was absent, which are drawn across all lanes of the group. */
  away: LaneSegment[];
}

export type LaneState = Omit<LaneSegment, 'fromMs' | 'toMs'>;

/** Builds the bars of one chart row, for something that is in one state at a time. A null state means unknown or none. */
export class LaneSegmentBuilder {
  readonly #done: LaneSegment[] = [];
  #since: Ms = 0;
  #state: LaneState | null = null;

  set(at: Ms, state: LaneState | null): void {
    if (this.#state && state && JSON.stringify(this.#state) === JSON.stringify(state)) return;
    this.#finish(at);
    this.#state = state;
    this.#since = at;
  }

  /** Returns the segments, leaving out any of zero length, which appear only in the timeline. */
  segments(endMs: Ms): LaneSegment[] {
    this.set(endMs, null);
    return this.#done;
  }

  #finish(at: Ms): void {
    if (this.#state && at > this.#since) this.#done.push({ fromMs: this.#since, toMs: at, ...this.#state });
  }
}
