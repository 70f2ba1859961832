/**
 * Keeps the recent history of the packages at hand, for the status and the web console. A node's own observations have a gap
 * when it was cut off or its daemon has restarted, but its uptime log also has the other nodes' observations.
 */

import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Ms } from '../base/time.js';
import type { DaemonStatus } from '../core/reporting/daemon-status.js';
import type { PackageStatus } from '../core/status.js';
import { computeHistories } from './compute-report.js';
import type { PackageAvailabilityInterval, PackageHistoryPoint } from './intervals.js';
import { isUptimeLogCurrent, readUptimeLogTail, UPTIME_FILE_NAME, type UptimeLogEntry } from './uptime-file.js';

/** A time in which a package had one state. The times are on the clock of the running daemon. */
export interface PackagePeriod
  extends
    Pick<PackageAvailabilityInterval, 'kind' | 'from' | 'to'>,
    Pick<PackageHistoryPoint, 'cause' | 'node' | 'epoch'> {
  /** The node that recorded it. */
  observer: string;
}

/** The periods of each package, oldest first. They end when the log was last read. */
export type RecentPeriods = ReadonlyMap<string, readonly PackagePeriod[]>;

/** This covers months of a quiet cluster, and takes a few milliseconds to parse. */
const TAIL_BYTES = 512 * 1024;
/** The log grows quickly during a failover, which needs the CPU more. */
const READ_EACH_MS: Ms = 1000;
/** A hung disk must not delay the status. */
const WAIT_MAX_MS: Ms = 200;

export class RecentUptime {
  readonly #stateDir: string;
  #periods: RecentPeriods = new Map();
  #readBytes = -1;
  #readAt: Ms = -Infinity;
  #reading: Promise<void> | null = null;

  constructor(stateDir: string) {
    this.#stateDir = stateDir;
  }

  /** `daemon` must have just been received. If the log cannot be read, the result is the previous one. */
  async read(daemon: DaemonStatus): Promise<RecentPeriods> {
    if (
      this.#reading === null &&
      daemon.status.packages.length > 0 &&
      daemon.status.now - this.#readAt >= READ_EACH_MS
    ) {
      this.#reading = this.#refresh(daemon, Date.now())
        .catch(() => undefined)
        .finally(() => (this.#reading = null));
      await Promise.race([this.#reading, sleep(WAIT_MAX_MS, undefined, { ref: false })]);
    }
    return this.#periods;
  }

  async #refresh(daemon: DaemonStatus, wallMs: number): Promise<void> {
    const { size } = await stat(join(this.#stateDir, UPTIME_FILE_NAME));
    if (size === this.#readBytes) return;
    this.#readAt = daemon.status.now;
    const lines = await readUptimeLogTail(this.#stateDir, TAIL_BYTES);
    if (!isUptimeLogCurrent(daemon, lines)) return;
    this.#periods = computeRecentPeriods(lines, daemon.status.now, wallMs);
    this.#readBytes = size;
  }
}

/** The last of `lines` must be from the running daemon, whose clock shows `now` at the wall-clock time `wallMs`. */
export function computeRecentPeriods(lines: readonly UptimeLogEntry[], now: Ms, wallMs: number): RecentPeriods {
  const alive = { event: 'alive', node: lines.at(-1)!.node, at: now, time: new Date(wallMs).toISOString() } as const;
  const histories = computeHistories([...lines, alive], wallMs);
  const periods = new Map<string, PackagePeriod[]>();
  for (const [name, intervals] of histories) {
    const converted = intervals.map(({ kind, from, to, sources }): PackagePeriod => {
      const { observer, marks } = sources[0]!;
      const { cause, node, epoch } = marks[0]!;
      return { kind, from: from - wallMs + now, to: to - wallMs + now, observer, cause, node, ...(epoch && { epoch }) };
    });
    periods.set(name, converted);
  }
  return periods;
}

/** Returns since when the package has had its state, which may be earlier than this node has seen it. */
export function stateSince({ state, node, epoch, since }: PackageStatus, periods: readonly PackagePeriod[] = []): Ms {
  const isSameState = (it: PackagePeriod): boolean =>
    state === 'running'
      ? it.kind === 'served' && it.node === node && it.epoch === epoch
      : state === 'halted' && it.kind === 'halted';
  let earliest = since;
  for (const period of periods.toReversed()) {
    if (isSameState(period)) earliest = Math.min(earliest, period.from);
    // A placement that has lasted through a time that nobody recorded has not moved in it.
    else if (period.from < since && (period.kind !== 'unknown' || state !== 'running')) break;
  }
  // The log may not yet have been read up to a later change.
  return (periods.at(-1)?.to ?? -Infinity) >= since ? earliest : since;
}
