/** Expands the pattern of an `include` statement as glob(3) does with GLOB_BRACE. */

import { existsSync, statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { listDirectoryOrEmpty } from '../../../host/host-files.js';
import type { Count } from './limits.js';

const PATTERN_ELEMENT = /\\.|\[[!^]?\]?(?:\[:\w+:\]|[^\]])*\]|./gs;
const CHARACTER_CLASSES: Readonly<Record<string, string>> = {
  alnum: 'A-Za-z0-9',
  alpha: 'A-Za-z',
  digit: '0-9',
  lower: 'a-z',
  upper: 'A-Z',
  xdigit: '0-9A-Fa-f',
};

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
  const elements = part.match(PATTERN_ELEMENT)!.map(compileElement);
  return names
    .filter((name) => (part.startsWith('.') || !name.startsWith('.')) && matches(name, elements))
    .map((name) => join(parent, name));
}

type PatternElement = '*' | ((character: string) => boolean);

function compileElement(element: string): PatternElement {
  if (element === '*') return element;
  if (element === '?') return () => true;
  if (!/^\[.+\]$/s.test(element)) return (character) => character === element.at(-1);
  const isNegated = /^\[[!^]/.test(element);
  const set = element
    .slice(isNegated ? 2 : 1, -1)
    .replace(/\[:(\w+):\]/g, (_, name: string) => CHARACTER_CLASSES[name] ?? '');
  const ranges = set.match(/.-.|./gs) ?? [];
  return (character) => ranges.some((range) => range[0]! <= character && character <= range.at(-1)!) !== isNegated;
}

/** Backtracks only to the last `*`. A regular expression could take exponential time. */
function matches(name: string, elements: readonly PatternElement[]): boolean {
  let [i, next, lastStar, starEnd] = [0, 0, -1, 0];
  while (i < name.length) {
    const element = elements[next];
    if (element === '*') [lastStar, starEnd] = [next++, i];
    else if (element?.(name[i]!)) [i, next] = [i + 1, next + 1];
    else if (lastStar < 0) return false;
    else [i, next] = [++starEnd, lastStar + 1];
  }
  return elements.slice(next).every((element) => element === '*');
}
