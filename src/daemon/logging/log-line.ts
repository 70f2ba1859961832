/** Turns a log record into one line: JSON or a sentence, with a priority prefix if the line goes to the systemd journal. */

import bunyan from 'bunyan';
import { escapeControlCharacters } from '../../config/reading/characters.js';
import { eventSentence } from '../../render/events/sentence.js';
import { SYSLOG_PRIORITY, eventPriority, type LoggedEvent, type SyslogPriority } from './log-priority.js';

/** A record as bunyan passes it to a raw stream. The record of an event also has the fields of that event. */
export interface LogRecord {
  level: number;
  time: Date;
  node: string;
  msg: string;
  [field: string]: unknown;
}

export interface LogLineStyle {
  isText: boolean;
  /** Whether the output goes to journald, which strips each line's priority prefix and adds the time and host name. */
  isJournal: boolean;
}

const LABELS: Readonly<Record<SyslogPriority, string>> = {
  crit: 'FATAL',
  err: 'ERROR',
  warning: 'WARNING',
  notice: 'NOTICE',
  info: 'INFO',
  debug: 'DEBUG',
};

export function formatLogLine(record: LogRecord, { isText, isJournal }: LogLineStyle): string {
  const event = typeof record['event'] === 'string' ? (record as LogRecord & LoggedEvent) : null;
  const priority = event === null ? priorityOfLevel(record.level) : eventPriority(event);
  const prefix = isJournal ? `<${SYSLOG_PRIORITY[priority]}>` : '';
  if (!isText) return `${prefix}${JSON.stringify(record, bunyan.safeCycles())}\n`;
  const sentence = escapeControlCharacters(event === null ? describeRecord(record) : eventSentence(event));
  if (isJournal) return `${prefix}${sentence}\n`;
  return `${record.time.toISOString()} ${record.node} ${LABELS[priority]}: ${sentence}\n`;
}

function priorityOfLevel(level: number): SyslogPriority {
  if (level >= bunyan.FATAL) return 'crit';
  if (level >= bunyan.ERROR) return 'err';
  if (level >= bunyan.WARN) return 'warning';
  return level >= bunyan.INFO ? 'info' : 'debug';
}

/**
 * Returns a log record as a readable sentence. A few records need expanding, because they have a short `msg` that
 * programs may match in the JSON format, and keep their details in fields.
 */
function describeRecord(record: LogRecord): string {
  const field = (name: string): string => String(record[name]);
  switch (record.msg) {
    case 'batond starts': {
      const mode = record['shadow'] === true ? ' in shadow mode' : '';
      const cluster = `cluster ${field('cluster')} (configuration digest ${field('digest')})`;
      return `batond ${field('version')} is starting${mode} as node ${record.node} of ${cluster}.`;
    }
    case 'ready':
      return 'batond is ready.';
    case 'recording':
      return `batond is writing a flight recording to ${field('file')}.`;
    case 'asked to end':
      return `batond was asked to ${field('how')}.`;
    case 'batond ends':
      return `batond is exiting with code ${field('code')}.`;
    default: {
      const error = record['err'] as { stack?: string; message?: string } | undefined;
      return error === undefined ? record.msg : `${record.msg}: ${error.stack ?? error.message}`;
    }
  }
}
