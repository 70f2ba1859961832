/**
 * Keeps in the run directory what was made of the cluster file. A restart has to be over within the lease, and reading the file is a
 * quarter of it. The same build of baton makes the same of the same text, so only then is it used.
 */
import { lstatSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readTextFile } from '../config/text-file.js';
import { bundlePath } from './bundled.js';
import { stampOf } from './file-stamp.js';
import type { Reading } from './reader.js';

const FILE = 'reading.json';

interface Kept extends Reading {
  /** Which code has read it. */
  reader: string;
}

/** Changes with each installation and each build. */
function readerStamp(): string {
  return stampOf(statSync(bundlePath('reader'), { bigint: true }));
}

/** Null: the file has to be read. */
export function lastReading(runDir: string, clusterFile: string): Reading | null {
  try {
    const path = join(runDir, FILE);
    // It names programs that run as root, so nobody else may have written it.
    const { uid, mode } = lstatSync(path);
    // A pipe can be read only once.
    if (uid !== process.geteuid?.() || (mode & 0o077) !== 0 || !statSync(clusterFile).isFile()) return null;
    const { reader, ...reading } = JSON.parse(readFileSync(path, 'utf8')) as Kept;
    return reader === readerStamp() && reading.text === readTextFile(clusterFile) ? reading : null;
  } catch {
    return null;
  }
}

export function keepReading(runDir: string, reading: Reading): void {
  const path = join(runDir, FILE);
  try {
    rmSync(path, { force: true });
    writeFileSync(path, JSON.stringify({ reader: readerStamp(), ...reading } satisfies Kept), {
      mode: 0o600,
      flag: 'wx',
    });
  } catch {
    // A full run directory: the next start reads the file again.
  }
}
