/**
 * Reads and writes the records in the run directory. They tell the next daemon start which changes this run had begun
 * and which resources it had added.
 */

import { join } from 'node:path';
import { readRegularFileSync } from '../../../src/config/reading/bounded-file.js';
import { replaceFileSync } from '../../../src/config/replace-file.js';
import type { RunDirectoryRecord } from '../../../src/core/action.js';

const FILES = { switch: 'switch.json', ledger: 'ledger.json', boot: 'boot.json' } as const;
type RecordName = keyof typeof FILES;

export const NETWORK_RECORD_FILES: readonly string[] = Object.values(FILES);

/**
 * Replaces each file atomically, even if the process is killed. Throws `ErrnoException`. No fsync is needed, because
 * the records describe kernel state, and are discarded after a reboot.
 */
export function writeRunDirectoryFiles(directory: string, record: RunDirectoryRecord): void {
  for (const name of Object.keys(FILES) as RecordName[]) {
    if (record[name] === undefined) continue;
    const path = join(directory, FILES[name]);
    replaceFileSync(path, `${JSON.stringify(record[name])}\n`, { ignoreExisting: true, volatile: true });
  }
}

/**
 * Reads the records that an earlier run left. A missing or damaged file yields null, and the whole result is null if
 * both files do.
 */
export function readRunDirectoryFiles(directory: string): { switch: unknown; ledger: unknown } | null {
  const [plan, ledger] = [readRecord(directory, 'switch'), readRecord(directory, 'ledger')];
  return plan === null && ledger === null ? null : { switch: plan, ledger };
}

/** Reads the mark of rule E11. A missing or damaged file yields null. */
export function readBootMark(directory: string): unknown {
  return readRecord(directory, 'boot');
}

function readRecord(directory: string, name: RecordName): unknown {
  try {
    return JSON.parse(readRegularFileSync(join(directory, FILES[name])).toString()) as unknown;
  } catch {
    return null;
  }
}
