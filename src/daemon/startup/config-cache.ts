/**
 * Caches the parsed configuration in the run directory. A daemon restart must finish before the node's lease expires,
 * and parsing takes a quarter of that time. The cache is used only for the same text and the same build of baton, which
 * guarantees the same result.
 */

import { lstatSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { readRegularFileSync } from '../../config/reading/bounded-file.js';
import { readTextFile } from '../../config/reading/text-file.js';
import { replaceFileSync } from '../../config/replace-file.js';
import { bundlePath } from '../bundled.js';
import type { AcceptedConfig } from '../revisions/accepted-config.js';
import { fileChangeStamp } from '../revisions/file-stamp.js';
import type { ParsedConfigFile } from './reader.js';

const FILE = 'reading.json';

interface CachedReading extends ParsedConfigFile {
  /** Identifies the build of baton that parsed the file. */
  reader: string;
}

/** Returns a stamp that changes with each installation and each build. */
function readerStamp(): string {
  return fileChangeStamp(statSync(bundlePath('reader'), { bigint: true }));
}

/** Returns the cached configuration, or null if the file must be parsed again. */
export function readCachedConfig(runDir: string, clusterFile: string): ParsedConfigFile | null {
  try {
    const cached = readCache(runDir);
    // The configuration must be a regular file, because a pipe can be read only once.
    if (cached === null || !statSync(clusterFile).isFile()) return null;
    const { reader, ...reading } = cached;
    return reader === readerStamp() && reading.text === readTextFile(clusterFile) ? reading : null;
  } catch {
    return null;
  }
}

/** Returns the file that the previous daemon read, even if that was another version of baton. */
export function readPreviouslyCachedConfig(runDir: string): AcceptedConfig | null {
  try {
    const cached = readCache(runDir);
    return typeof cached?.text === 'string' ? { text: cached.text, key: cached.cluster.key } : null;
  } catch {
    return null;
  }
}

function readCache(runDir: string): CachedReading | null {
  const path = join(runDir, FILE);
  // The cache names programs that run as root, so it is used only if no other user could have written it.
  const { uid, mode } = lstatSync(path);
  if (uid !== process.geteuid?.() || (mode & 0o077) !== 0) return null;
  return JSON.parse(readRegularFileSync(path).toString()) as CachedReading;
}

export function cacheParsedConfig(runDir: string, reading: ParsedConfigFile): void {
  try {
    // An outdated cache must not outlast a failed write.
    rmSync(join(runDir, FILE), { force: true });
    const text = JSON.stringify({ reader: readerStamp(), ...reading } satisfies CachedReading);
    replaceFileSync(join(runDir, FILE), text, { ignoreExisting: true, volatile: true });
  } catch {
    // The run directory may be full. The next start then parses the file again.
  }
}
