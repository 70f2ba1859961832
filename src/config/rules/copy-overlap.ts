/** Decides whether two copy jobs could copy the same file. Where the patterns leave a doubt, the jobs count as overlapping. */

import type { CopyJob } from '../../base/model/copy-job.js';

/** The subdirectory of a job's directory that keeps the files that an operator chose to overwrite. */
export const BACKUP_DIR_NAME = '.baton-kept';

/** An absolute path, split into names that may contain wildcards. It stands for the matching files and all below them. */
type Tree = string[];

const namesOf = (path: string): string[] => path.split('/').filter((name) => name !== '');

/** Returns the characters, wildcards and character classes of a name. */
const tokensOf = (name: string): string[] => name.match(/\[[!^]?\]?(?:\[:\w+:\]|[^\]])*\]|\\.|./gsu) ?? [];

const isWildcard = (token: string): boolean => token === '?' || (token.startsWith('[') && token.length > 1);

/** Returns a path that both jobs could copy, or null if there is none. */
export function findCommonPath(first: CopyJob, second: CopyJob): string | null {
  for (const a of treesOf(first, second)) {
    for (const b of treesOf(second, first)) {
      const [short, long] = a.length <= b.length ? [a, b] : [b, a];
      if (!short.every((name, i) => mayMatchSameName(name, long[i]!))) continue;
      if (![a, b].some((tree) => excludesTree(first, tree) || excludesTree(second, tree))) return `/${long.join('/')}`;
    }
  }
  return null;
}

function treesOf({ path, include }: CopyJob, other: CopyJob): Tree[] {
  // The other job leaves the backups alone only if it keeps its own in the same place.
  const backups = path.length > other.path.length ? [BACKUP_DIR_NAME] : [];
  return include.length === 0 ? [namesOf(path)] : [...include, ...backups].map((it) => namesOf(`${path}/${it}`));
}

/** Returns whether the two sequences of tokens can be consumed together, where `*` in `pattern` consumes any tokens. */
function canAlign(
  pattern: readonly string[],
  other: readonly string[],
  { matches, isOtherPattern }: { matches: (a: string, b: string) => boolean; isOtherPattern: boolean },
): boolean {
  const reached = new Set([0]);
  const width = other.length + 1;
  for (const position of reached) {
    const [a, b] = [pattern[Math.floor(position / width)], other[position % width]];
    if (a === undefined && b === undefined) return true;
    if (a === '*' || (isOtherPattern && b === '*')) {
      if (a !== undefined) reached.add(position + width);
      if (b !== undefined) reached.add(position + 1);
    } else if (a !== undefined && b !== undefined && matches(a, b)) {
      reached.add(position + width + 1);
    }
  }
  return false;
}

function mayMatchSameName(first: string, second: string): boolean {
  // Whether rsync takes a backslash as an escape depends on the rest of the pattern.
  if (`${first}${second}`.includes('\\')) return true;
  const matches = (a: string, b: string): boolean => a === b || isWildcard(a) || isWildcard(b);
  return canAlign(tokensOf(first), tokensOf(second), { matches, isOtherPattern: true });
}

/** Returns whether `pattern` matches every name that `name` stands for. */
function coversName(pattern: string, name: string): boolean {
  // To rsync, `?` is one byte.
  const matches = (a: string, b: string): boolean => a === b || (a === '?' && b !== '*' && b < '\x80');
  return canAlign(tokensOf(pattern), tokensOf(name), { matches, isOtherPattern: false });
}

/** Returns whether one of the job's `exclude` patterns certainly keeps it out of the whole tree. */
function excludesTree({ path, exclude }: CopyJob, tree: Tree): boolean {
  const folder = namesOf(path);
  if (!folder.every((name, i) => name === tree[i])) return false;
  const names = tree.slice(folder.length);
  return exclude.some((pattern) => {
    const wanted = namesOf(pattern.replace(/\/\*\*\*$/, '/'));
    // A trailing slash matches only directories, and the last name of the tree could be a file or a link.
    const lastEnd = /\/(?:\*\*\*)?$/.test(pattern) ? names.length - 1 : names.length;
    const matchesAt = (start: number): boolean =>
      start + wanted.length <= lastEnd && wanted.every((it, i) => coversName(it, names[start + i]!));
    return wanted.length > 0 && (pattern.startsWith('/') ? matchesAt(0) : names.some((_, start) => matchesAt(start)));
  });
}
