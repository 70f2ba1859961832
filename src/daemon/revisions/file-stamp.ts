/** Tells whether a file is still the same, without reading it. */
import type { BigIntStats } from 'node:fs';

/** Changes when the file does: a file that was renamed over it has another inode. */
export function stampOf({ ino, mtimeNs, ctimeNs, size }: BigIntStats): string {
  return [ino, mtimeNs, ctimeNs, size].join();
}
