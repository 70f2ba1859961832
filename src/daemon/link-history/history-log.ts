/**
 * Samples the loss and latency of every path once a minute, and appends them to the link history. It runs in the main
 * thread and keeps no history in memory.
 */
import { mergePoints, LINK_HISTORY_MS, type LinkHistory, type LinkHistoryQuery } from '../../client/link-history.js';
import { measuredPaths, pathKey, ProbeCounters } from '../../render/measured-paths.js';
import type { Ms } from '../../core/input.js';
import type { NodeStatus } from '../../core/status.js';
import { ResilientLogFile } from '../logging/resilient-log-file.js';
import {
  encodeRecord,
  HISTORY_FILE_NAME,
  HISTORY_FILES_KEPT,
  readLinkHistory,
  type PathPoint,
} from './history-file.js';

const SAMPLE_EACH_MS: Ms = 60_000;
/** The first sample only reads the counters, so it is taken as soon as the paths are known. */
const FIRST_SAMPLE_MS: Ms = 10_000;
const FILE_SIZE = '1M';
/** A day must fit into the rotated files. A cluster with many paths therefore combines several samples in one record. */
const BYTES_PER_DAY = 3_500_000;

export class LinkHistoryLog {
  readonly #stateDir: string;
  readonly #status: () => Promise<Pick<NodeStatus, 'now' | 'nets'>>;
  readonly #counters = new ProbeCounters();
  /** It is opened for the first record, so that a node without paths has no file. */
  #file: ResilientLogFile | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** The time of the previous sample, on the monotonic clock. */
  #sampledAt = 0;
  /** The samples that have not been written, and the time that they cover. */
  readonly #pending = new Map<string, PathPoint>();
  #pendingMs: Ms = 0;
  /** The size of the previous record, which decides when the next is due. */
  #recordBytes = 0;

  constructor(stateDir: string, status: () => Promise<Pick<NodeStatus, 'now' | 'nets'>>) {
    this.#stateDir = stateDir;
    this.#status = status;
    this.#schedule(FIRST_SAMPLE_MS);
  }

  read(query: LinkHistoryQuery): Promise<LinkHistory> {
    return readLinkHistory(this.#stateDir, query, Date.now());
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#writePending();
    await this.#file?.close();
  }

  #schedule(ms: Ms): void {
    this.#timer = setTimeout(() => void this.#sample(), ms).unref();
  }

  async #sample(): Promise<void> {
    const status = await this.#status().catch(() => null);
    if (this.#timer === undefined) return;
    this.#schedule(SAMPLE_EACH_MS);
    if (status === null) return;
    this.#addSamples(status);
    if (this.#pendingMs / LINK_HISTORY_MS >= this.#recordBytes / BYTES_PER_DAY) this.#writePending();
  }

  #addSamples(status: Pick<NodeStatus, 'now' | 'nets'>): void {
    const [at, spanMs] = [Date.now(), Math.round(status.now - this.#sampledAt)];
    this.#sampledAt = status.now;
    for (const { from, to, added, roundTripMs, jitterMs = 0 } of this.#counters.update(measuredPaths(status))) {
      if (added === undefined || added.sent === 0) continue;
      // A probe can be counted as sent in one sample, and as lost in the next.
      const lossRatio = Math.min(1, added.lost / added.sent);
      const latency = roundTripMs === undefined || lossRatio === 1 ? {} : { roundTripMs, jitterMs };
      const sample = { at, spanMs, lossRatio, peakLossRatio: lossRatio, ...latency };
      const earlier = this.#pending.get(pathKey({ from, to }));
      const point = earlier ? mergePoints([earlier.point, sample], at) : sample;
      this.#pending.set(pathKey({ from, to }), { from, to, point });
    }
    if (this.#pending.size > 0) this.#pendingMs += spanMs;
  }

  #writePending(): void {
    if (this.#pending.size === 0) return;
    const record = encodeRecord(Date.now(), this.#pendingMs, [...this.#pending.values()]);
    this.#recordBytes = Buffer.byteLength(record);
    // Write errors are ignored, because the event log is in the same directory and raises an alarm for them.
    const rotation = { path: this.#stateDir, size: FILE_SIZE, rotate: HISTORY_FILES_KEPT };
    this.#file ??= new ResilientLogFile(HISTORY_FILE_NAME, rotation, () => undefined);
    this.#file.write(record);
    this.#pending.clear();
    this.#pendingMs = 0;
  }
}
