/** The daemon's log: bunyan to standard output, or to a file that is bounded in size and rotated daily. */

import { fstatSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import bunyan from 'bunyan';
import type { Cluster } from '../../base/cluster.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import { formatLogLine, type LogRecord } from './log-line.js';
import { SYSLOG_PRIORITY, eventPriority } from './log-priority.js';
import { ResilientLogFile } from './resilient-log-file.js';

/** The size at which the log file is rotated, so that `keep` files limit the disk usage. */
const FILE_SIZE = '10M';

/** Opens the daemon's log. `onWriteError` works as in `ResilientLogFile`, and write errors are also printed to stderr. */
export function openLog(
  settings: Cluster['log'],
  node: string,
  onWriteError: (error: Error | null) => void = () => undefined,
): { log: bunyan; close: () => Promise<void> } {
  ignoreStreamErrors(process.stdout);
  ignoreStreamErrors(process.stderr);
  const style = { isText: settings.format === 'text', isJournal: settings.file === undefined && isJournal() };
  const make = (stream: NodeJS.WritableStream): bunyan => {
    // Bunyan gets a minimal wrapper, because it inspects each stream in advance for a possible error message, which
    // takes 4 ms for a real stream.
    const records = { write: (record: object) => stream.write(formatLogLine(record as LogRecord, style)) };
    return bunyan.createLogger({
      name: 'batond',
      node,
      streams: [{ type: 'raw', stream: records, level: settings.level }],
      serializers: bunyan.stdSerializers,
    });
  };
  if (settings.file === undefined) return { log: make(process.stdout), close: () => Promise.resolve() };
  const bounds = { path: dirname(settings.file), size: FILE_SIZE, interval: '1d', maxFiles: settings.keep };
  const reportError = (error: Error | null): void => {
    if (error) process.stderr.write(`batond cannot write to the log file ${settings.file}: ${error.message}\n`);
    onWriteError(error);
  };
  const file = new ResilientLogFile(basename(settings.file), bounds, reportError);
  return { log: make(file), close: () => file.close() };
}

/** Logs an event. Faults and outages both have the level `warn`, which is the level that readers of the JSON expect for an alarm. */
export function logEvent(log: bunyan, { time, at: _at, node: _node, ...entry }: JournalLine): void {
  const level = SYSLOG_PRIORITY[eventPriority(entry)] <= SYSLOG_PRIORITY.warning ? 'warn' : 'info';
  log[level]({ ...entry, time: new Date(time) }, entry.event);
}

/** Child processes inherit JOURNAL_STREAM, so it counts only if it names the device and inode of standard output (systemd.exec(5)). */
function isJournal(): boolean {
  try {
    const { dev, ino } = fstatSync(1, { bigint: true });
    return process.env['JOURNAL_STREAM'] === `${dev}:${ino}`;
  } catch {
    return false;
  }
}

/**
 * Ignores a stream's errors, because a full disk or a closed reader must not end the daemon. The CLI's own error
 * listeners would throw.
 */
function ignoreStreamErrors(stream: NodeJS.WriteStream): void {
  stream.removeAllListeners('error');
  stream.on('error', () => {});
}
