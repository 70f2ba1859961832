/**
 * Defines which events the uptime log in the state directory contains, and reads that log. batond writes it
 * (logging/uptime-log.ts).
 */

import { join } from 'node:path';
import { readRegularFile } from '../config/reading/bounded-file.js';
import { isEventUsedFor } from '../core/event-catalog.js';
import type { DaemonStatus, JournalLine } from '../core/reporting/daemon-status.js';
import type { JournalEntry } from '../core/status.js';
import { isEntryBatch, type PeerBatchEntry } from './exchange.js';

export const UPTIME_FILE_NAME = 'uptime.jsonl';
/** The number of rotated files, named `uptime.jsonl.1` and so on. The highest number is the oldest. */
export const UPTIME_FILES_KEPT = 3;
export const UPTIME_LOG_FORMAT = 1;

/** A log entry that records only that the daemon was running at that time. */
export type DaemonAliveLogEntry = Pick<JournalLine, 'time' | 'node' | 'at'> & { event: 'alive' };
export type PeerBatchLine = Pick<JournalLine, 'time' | 'node'> & PeerBatchEntry;
export type UptimeLogEntry = JournalLine | DaemonAliveLogEntry | PeerBatchLine;

export function belongsInUptimeLog({ event }: JournalEntry): boolean {
  return isEventUsedFor(event, 'uptime');
}

/** This tolerance is needed because the daemon's uptime and the time of its first entry are read in different threads. */
const START_SLACK_MS = 5000;

/**
 * Returns whether the log is known to be complete up to now, because that daemon wrote its last line and can still write. Otherwise
 * the log was copied from another node or the disk is full, and the time since the last line is unknown.
 */
export function isUptimeLogCurrent({ status, uptimeMs }: DaemonStatus, lines: readonly UptimeLogEntry[]): boolean {
  const last = lines.at(-1);
  if (last?.node !== status.node || status.alarms.some(({ what }) => what === 'state-directory')) return false;
  return last.at <= status.now && last.at >= status.now - uptimeMs - START_SLACK_MS;
}

/**
 * Reads the uptime log in chronological order. `unread` counts the lines that are damaged or have another format.
 * Throws `ErrnoException`.
 */
export async function readUptimeLog(stateDir: string): Promise<{ lines: UptimeLogEntry[]; unread: number }> {
  const lines: UptimeLogEntry[] = [];
  let unread = 0;
  for (let number = UPTIME_FILES_KEPT; number >= 0; number--) {
    const path = join(stateDir, number === 0 ? UPTIME_FILE_NAME : `${UPTIME_FILE_NAME}.${number}`);
    const text = await readRegularFile(path)
      .then(String)
      .catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return '';
        throw error;
      });
    for (const written of text.split('\n')) {
      const line = written === '' ? undefined : parseLine(written);
      if (line) lines.push(line);
      else if (line === null) unread++;
    }
  }
  return { lines, unread };
}

/** Reads the newest entries, as far as they fit into `maxBytes`. Throws `ErrnoException`. */
export async function readUptimeLogTail(stateDir: string, maxBytes: number): Promise<UptimeLogEntry[]> {
  let tail = await readRegularFile(join(stateDir, UPTIME_FILE_NAME));
  if (tail.length < maxBytes) {
    const earlier = await readRegularFile(join(stateDir, `${UPTIME_FILE_NAME}.1`)).catch(() => Buffer.alloc(0));
    tail = Buffer.concat([earlier.subarray(tail.length - maxBytes), tail]);
  }
  return tail
    .subarray(-maxBytes)
    .toString()
    .split('\n')
    .flatMap((written) => parseLine(written) ?? []);
}

function parseLine(written: string): UptimeLogEntry | null {
  try {
    const line = JSON.parse(written) as UptimeLogEntry & { format: unknown };
    if (line.event === 'peer-service' && !isEntryBatch(line)) return null;
    return line.format === UPTIME_LOG_FORMAT && Number.isFinite(line.at) && Number.isFinite(Date.parse(line.time))
      ? line
      : null;
  } catch {
    return null;
  }
}
