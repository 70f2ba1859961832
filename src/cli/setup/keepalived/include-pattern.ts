/** Expands the pattern of an `include` statement as glob(3) does with GLOB_BRACE. */

import { existsSync, statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { filter } from 'minimatch';
import { listDirectoryOrEmpty } from '../../../host/host-files.js';
import type { Count } from './limits.js';

/** glob(3) has none of the extensions of a shell. Braces are expanded first, because they determine the order. */
const PLAIN_GLOB = { nobrace: true, nocomment: true, noext: true, noglobstar: true, nonegate: true };

export function hasWildcards(pattern: string): boolean {
  return /[*?[{]/.test(pattern);
}

/** Returns the matching files in the order in which keepalived reads them. A relative pattern starts at `directory`. */
export function expandIncludePattern(pattern: string, directory: string, count: Count): string[] {
  return expandBraces(pattern, count).flatMap((expanded) =>
    expanded
      .split('/')
      .reduce(
        (parents, part) => parents.flatMap((parent) => matchingEntries(parent, part, count)),
        [isAbsolute(expanded) ? '/' : directory],
      )
      .filter((path) => existsSync(path) && !statSync(path).isDirectory())
      .sort(),
  );
}

function expandBraces(pattern: string, count: Count): string[] {
  count('include patterns', 1);
  const innermost = /\{([^{}]*)\}/.exec(pattern);
  if (innermost === null) return [pattern];
  const [before, after] = [pattern.slice(0, innermost.index), pattern.slice(innermost.index + innermost[0].length)];
  return [...new Set(innermost[1]!.split(',').flatMap((choice) => expandBraces(before + choice + after, count)))];
}

function matchingEntries(parent: string, part: string, count: Count): string[] {
  if (!hasWildcards(part)) return [join(parent, part)];
  const names = listDirectoryOrEmpty(parent);
  count('directory entries to search', names.length);
  return names.filter(filter(part, PLAIN_GLOB)).map((name) => join(parent, name));
}
