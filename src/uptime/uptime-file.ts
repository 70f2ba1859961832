/** The uptime log in the state directory: what is kept in it, and how it is read. batond writes it (daemon/uptime-log.ts). */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { JournalLine } from '../client/document.js';
import type { JournalEntry, JournalEvent } from '../status.js';

export const FILE_NAME = 'uptime.jsonl';
/** Beside the newest: `uptime.jsonl.1` and on, the highest number being the oldest. */
export const FILES_KEPT = 3;
export const FORMAT = 1;

const KEPT: readonly JournalEvent[] = ['node-started', 'service', 'drill', 'switch-done'];

/** Says only that the daemon ran at that moment. */
export type AliveLine = Pick<JournalLine, 'time' | 'node' | 'at'> & { event: 'alive' };
export type UptimeLine = JournalLine | AliveLine;

export function isKept({ event }: JournalEntry): boolean {
  return KEPT.includes(event);
}

/** The oldest line first. `unread` counts lines that are damaged or of another format. Throws ErrnoException. */
export async function readUptimeLog(stateDir: string): Promise<{ lines: UptimeLine[]; unread: number }> {
  const lines: UptimeLine[] = [];
  let unread = 0;
  for (let number = FILES_KEPT; number >= 0; number--) {
    const path = join(stateDir, number === 0 ? FILE_NAME : `${FILE_NAME}.${number}`);
    const text = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return '';
      throw error;
    });
    for (const written of text.split('\n')) {
      const line = written === '' ? undefined : lineOf(written);
      if (line) lines.push(line);
      else if (line === null) unread++;
    }
  }
  return { lines, unread };
}

function lineOf(written: string): UptimeLine | null {
  try {
    const line = JSON.parse(written) as UptimeLine & { format: unknown };
    return line.format === FORMAT && Number.isFinite(line.at) && Number.isFinite(Date.parse(line.time)) ? line : null;
  } catch {
    return null;
  }
}
