/** Puts a node's state directory on its own small file system, so that it can really become full. */

import { appendFile, mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { runUnchecked, runOrThrow } from './shell.js';

const SIZE = '256k';
const FILLER = 'filler';
/** The allocation unit of a tmpfs. */
const PAGE = 4096;

/**
 * Mounts a small tmpfs on the directory. Call this before the daemon starts, so that mount namespaces created later see
 * it too.
 */
export async function mountSmallStateDisk(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await runOrThrow('mount', ['-t', 'tmpfs', '-o', `size=${SIZE},mode=0700`, 'baton-drill', directory]);
}

/** Fills the file system's remaining space, and returns a function that frees it again. */
export async function fillDisk(directory: string): Promise<() => Promise<void>> {
  const file = join(directory, FILLER);
  try {
    for (;;) await appendFile(file, Buffer.alloc(PAGE));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
  return () => rm(file, { force: true });
}

/** Unmounts every file system under the directory. */
export async function unmountBelow(folder: string): Promise<void> {
  const mounts = (await readFile('/proc/self/mounts', 'utf8')).split('\n').map((line) => line.split(' ')[1] ?? '');
  for (const mount of mounts.filter((path) => path.startsWith(`${folder}/`))) {
    await runUnchecked('umount', ['-l', mount]);
  }
}
