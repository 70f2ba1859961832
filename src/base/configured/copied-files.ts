/** Tells which files a package copies to its standby nodes. */

import type { Package } from '../cluster.js';

/** Returns the directories of the jobs that copy, as opposed to those that only compare. */
export function copiedPaths({ copy = [] }: Package): string[] {
  return [...new Set(copy.flatMap(({ does, path }) => (does === 'copy' ? path : [])))];
}

export function hasFilesToCopy(pkg: Package): boolean {
  return copiedPaths(pkg).length > 0;
}
