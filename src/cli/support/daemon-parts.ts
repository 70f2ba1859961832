/** What the archive has from the running daemon. */
import { eventText } from '../cli/output/events-text.js';
import { linksText } from '../cli/output/links-text.js';
import { harmless, plain } from '../cli/output/paint.js';
import { statusText } from '../cli/output/status-text.js';
import { Control } from '../client/control.js';
import type { DaemonStatus, JournalLine } from '../client/document.js';
import { jsonOf } from '../config/characters.js';
import type { Part } from './part.js';

export interface Answers {
  daemon: DaemonStatus;
  /** The cluster file in force, as the daemon shows it. */
  file: string;
  /** What it has in memory, which with a full disk is more than its file has. */
  journal: JournalLine[];
}

/** A daemon may stop between two questions, and only the one for its journal would wait for ever. */
const ANSWERS_WITHIN_MS = 15_000;

/** Resolves with the error if the daemon is dead or hangs: that is a common reason for a report. */
export async function askDaemon(runDir: string): Promise<Answers | Error> {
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

export function daemonParts(answers: Answers | Error): Part[] {
  const part = (name: string, linesOf: (answers: Answers) => string[]): Part => ({
    name,
    read: () => {
      if (answers instanceof Error) throw answers;
      return `${harmless(linesOf(answers).join('\n').trimEnd())}\n`;
    },
  });
  return [
    part('status.txt', ({ daemon }) => [...statusText(daemon, plain), '', ...linksText(daemon, plain)]),
    part('status.json', ({ daemon }) => [jsonOf(daemon, 2)]),
    part('events.txt', ({ journal }) => journal.map((line) => eventText(line, plain))),
    part('cluster-in-force.yaml', ({ file }) => [file]),
  ];
}
