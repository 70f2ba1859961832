/** Detects whether a file has changed, without reading it. */

import type { BigIntStats } from 'node:fs';

/**
 * Returns a string that changes whenever the file does. It includes the inode, to detect a file that was renamed over
 * the old one.
 */
export function fileChangeStamp({ ino, mtimeNs, ctimeNs, size }: BigIntStats): string {
  return [ino, mtimeNs, ctimeNs, size].join();
}
