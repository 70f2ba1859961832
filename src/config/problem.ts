/** Describes, locates and formats the problems in a configuration file. */

import { escapeControlCharacters } from './reading/characters.js';

/** The keys and list indexes that lead from the top of the file to a value. */
export type ConfigKeyPath = (string | number)[];

/** An error or warning about the configuration, before its line and column are known. */
export interface ConfigFinding {
  path: ConfigKeyPath;
  /** The path to print instead, because a key in `path` may be part of a secret. */
  shownPath?: ConfigKeyPath;
  text: string;
  /** Whether the finding refers to the key itself rather than to its value. */
  atKey?: boolean;
  /**
   * Whether the setting has no effect. `baton check` rejects it, but batond still starts, because older versions
   * accepted such files.
   */
  hasNoEffect?: true;
  /**
   * If set, `baton check` reports this warning as an error. batond still starts, so that an upgrade does not stop a
   * cluster.
   */
  failsCheck?: true;
  /** If set, `baton plan` and `baton apply` refuse the file too. */
  failsApply?: true;
}

/** Marks a finding of a rule that is newer than a release, so that a cluster may already be running with such a file. */
export const NEWER_RULE = { failsCheck: true, failsApply: true } as const;

export interface LocatedConfigProblem {
  /** The line number, starting at 1. */
  line: number;
  /** The column number, starting at 1. */
  column: number;
  /** The key path, such as `nodes.alpha.public.standby[0]`. It is empty for a problem with the file as a whole. */
  at: string;
  text: string;
  /** Whether the setting has no effect, and which commands treat the warning as an error. See `ConfigFinding`. */
  hasNoEffect?: true;
  failsCheck?: true;
  failsApply?: true;
}

export function isErrorForCheck({ hasNoEffect, failsCheck }: LocatedConfigProblem): boolean {
  return hasNoEffect ?? failsCheck ?? false;
}

export function formatKeyPath(path: ConfigKeyPath): string {
  return path.map((part, i) => (typeof part === 'number' ? `[${part}]` : i === 0 ? part : `.${part}`)).join('');
}

/** Formats a problem like `/etc/baton/cluster.yaml:3:5: nets.public: ...`. */
export function formatConfigProblem(file: string, problem: LocatedConfigProblem): string {
  const at = problem.at === '' ? '' : `${problem.at}: `;
  return `${file}:${problem.line}:${problem.column}: ${at}${problem.text}`;
}

/** Formats the first of the warnings that `baton check` treats as errors. */
export function describeCheckErrors(file: string, warnings: readonly LocatedConfigProblem[]): string[] {
  const errors = warnings.filter(isErrorForCheck).slice(0, SHOWN_MAX);
  return errors.map((problem) => escapeControlCharacters(formatConfigProblem(file, problem)));
}

/** The maximum number of problems that are shown. If there are more, they usually share one cause. */
export const SHOWN_MAX = 50;

/** Joins the first problems, one per line, and adds the number of omitted ones. */
export function truncateProblemList(lines: readonly string[]): string {
  const more = lines.length - SHOWN_MAX;
  return [...lines.slice(0, SHOWN_MAX).map(escapeControlCharacters), ...(more > 0 ? [`and ${more} more`] : [])].join(
    '\n',
  );
}

export const TOO_MANY_ERRORS: ConfigFinding = { path: [], text: 'the file has too many errors to list' };

/** Runs a schema validation. Returns null if zod overflows the stack, which it does at about 100,000 errors. */
export function unlessTooManyErrors<T>(validate: () => T): T | null {
  try {
    return validate();
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** Thrown for an invalid configuration file, with all of its problems. */
export class ClusterFileError extends Error {
  override readonly name = 'ClusterFileError';
  constructor(
    readonly file: string,
    readonly problems: LocatedConfigProblem[],
  ) {
    super(truncateProblemList(problems.map((problem) => formatConfigProblem(file, problem))));
  }
}

/** Describes a configuration value for an error message, truncating it if it is long. */
export function describeConfigValue(value: unknown): string {
  if (value === undefined || value === null) return 'nothing';
  if (Array.isArray(value)) return value.length === 0 ? 'an empty list' : 'a list';
  if (typeof value === 'object') return 'a mapping';
  // Show numbers and booleans without quotes. They are parsed as strings, but the author did not write them that way.
  const text = JSON.stringify(value).replace(/^"(-?\d+(?:\.\d+)?|true|false)"$/, '$1');
  return text.length > 60 ? `${text.slice(0, 57)}..."` : text;
}

/** Joins alternatives as `a`, `a or b`, or `a, b or c`. */
export function joinWithOr(words: readonly string[]): string {
  if (words.length === 0) return 'nothing';
  if (words.length === 1) return words[0]!;
  return `${words.slice(0, -1).join(', ')} or ${words.at(-1)!}`;
}

/**
 * Returns the number of insertions, deletions, substitutions and adjacent transpositions that turn one string into the
 * other (Damerau 1964).
 */
function editDistance(a: string, b: string): number {
  const rows: number[][] = [];
  for (let i = 0; i <= a.length; i++) {
    rows.push([i]);
    for (let j = 1; j <= b.length; j++) {
      if (i === 0) {
        rows[0]!.push(j);
        continue;
      }
      const replaced = rows[i - 1]![j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      let best = Math.min(rows[i - 1]![j]! + 1, rows[i]![j - 1]! + 1, replaced);
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) {
        best = Math.min(best, rows[i - 2]![j - 2]! + 1);
      }
      rows[i]!.push(best);
    }
  }
  return rows[a.length]![b.length]!;
}

/** Returns the known name that was probably meant, or null if none is similar enough. */
export function closestMatch(word: string, known: readonly string[]): string | null {
  let best: string | null = null;
  let least = Infinity;
  for (const candidate of known) {
    const allowed = Math.max(1, Math.floor(Math.max(word.length, candidate.length) / 3));
    const start = word.slice(0, 64).toLowerCase();
    if (Math.abs(start.length - candidate.length) > allowed) continue;
    const steps = editDistance(start, candidate.toLowerCase());
    if (steps <= allowed && steps < least) [best, least] = [candidate, steps];
  }
  return best;
}

/** Builds a message such as `unknown key "nett"; did you mean "nets"?`. Without a similar name, it lists the known ones. */
export function unknownNameMessage(what: string, word: string, known: readonly string[]): string {
  const meant = closestMatch(word, known);
  const hint = meant === null ? `known: ${known.join(', ') || 'none'}` : `did you mean "${meant}"?`;
  return `unknown ${what} "${word}"; ${hint}`;
}

export type UnknownNameDescriber = typeof unknownNameMessage;

/**
 * Returns a function like `unknownNameMessage` that gives hints only for as many names as are shown, because each hint
 * compares the name with all known names.
 */
export function createUnknownNameDescriber(): UnknownNameDescriber {
  let count = 0;
  return (what, word, known) =>
    ++count > SHOWN_MAX ? `unknown ${what} "${word}"` : unknownNameMessage(what, word, known);
}
