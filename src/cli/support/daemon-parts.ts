/** Collects the support archive's data from the running daemon. */

import { Control } from '../../client/control.js';
import { toTerminalSafeJson } from '../../config/reading/characters.js';
import type { DaemonStatus, JournalLine } from '../../core/reporting/daemon-status.js';
import { sanitizeForTerminal, noColors } from '../../render/text/colors.js';
import { eventText } from '../../render/text/events-text.js';
import { linksText } from '../../render/text/links-text.js';
import { statusText } from '../output/status-text.js';
import type { SupportArchiveEntry } from './archive-entry.js';

export interface DaemonSupportData {
  daemon: DaemonStatus;
  /** The active configuration, as the daemon shows it with secrets redacted. */
  file: string;
  /** The event log in the daemon's memory, which has more entries than its file if the disk is full. */
  journal: JournalLine[];
}

/**
 * This timeout covers a daemon that hangs between two requests, because the event log request has no timeout of its
 * own.
 */
const ANSWERS_WITHIN_MS = 15_000;

/**
 * Queries the daemon. If it is dead or hung, which is a common reason for a support request, this resolves to the error
 * instead of rejecting.
 */
export async function queryDaemonForSupport(runDir: string): Promise<DaemonSupportData | Error> {
  const control = await Control.connect(runDir).catch((error: Error) => error);
  if (control instanceof Error) return control;
  const timer = setTimeout(() => control.close(), ANSWERS_WITHIN_MS);
  try {
    const [daemon, { text }] = await Promise.all([control.status(), control.clusterFile()]);
    return { daemon, file: text, journal: await control.journal() };
  } catch (error) {
    return error as Error;
  } finally {
    clearTimeout(timer);
    control.close();
  }
}

export function daemonArchiveEntries(answers: DaemonSupportData | Error): SupportArchiveEntry[] {
  const part = (name: string, linesOf: (answers: DaemonSupportData) => string[]): SupportArchiveEntry => ({
    name,
    read: () => {
      if (answers instanceof Error) throw answers;
      return `${linesOf(answers)
        .flatMap((text) => text.split('\n'))
        .map(sanitizeForTerminal)
        .join('\n')
        .trimEnd()}\n`;
    },
  });
  return [
    part('status.txt', ({ daemon }) => [
      ...statusText(daemon, noColors, { isVerbose: true }),
      '',
      ...linksText(daemon, noColors, true),
    ]),
    part('status.json', ({ daemon }) => [toTerminalSafeJson(daemon, 2)]),
    part('events.txt', ({ journal }) => journal.map((line) => eventText(line, noColors, true))),
    part('cluster-in-force.yaml', ({ file }) => [file]),
  ];
}
