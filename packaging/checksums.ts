/** Writes the checksums of a release in the format that `sha256sum -c` reads. */

import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** Writes SHA256SUMS next to the files, which must be in one directory, and returns its path. */
export function writeChecksums(files: readonly string[]): string {
  const path = join(dirname(files[0]!), 'SHA256SUMS');
  const lines = files.map(
    (file) => `${createHash('sha256').update(readFileSync(file)).digest('hex')}  ${basename(file)}\n`,
  );
  writeFileSync(path, lines.join(''));
  return path;
}
