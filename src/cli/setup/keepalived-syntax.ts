/**
 * One statement of keepalived.conf(5): a keyword and its arguments on one line, optionally followed by a block in
 * braces.
 */
import { basename, dirname, resolve } from 'node:path';
import { readTextFile, decodeTextFile, TEXT_FILE_MAX_BYTES } from '../../config/reading/text-file.js';
import { readFailureReason, readRegularFileSync } from '../../config/reading/bounded-file.js';
import { listDirectoryOrEmpty } from '../../host/host-files.js';

export interface KeepalivedStatement {
  keyword: string;
  words: string[];
  block: KeepalivedStatement[];
  /** The position of the statement, such as `keepalived.conf:12`. */
  at: string;
}

/** Thrown if a keepalived configuration cannot be imported. The message includes the file and line. */
export class KeepalivedError extends Error {
  override readonly name = 'KeepalivedError';
}

const TOKEN = /[#!].*|[{}]|"((?:\\.|[^"\\])*)"|[^\s{}"]+|"/g;
const INCLUDES_MAX = 16;
const NESTING_MAX = 32;
const LINE_LENGTH_MAX = 8192;

/** The limits of a configuration together with everything that it includes. A file counts each time it is included. */
const TOTALS_MAX = {
  files: 2000,
  characters: 4_000_000,
  lines: 100_000,
  words: 200_000,
  'directory entries to search': 100_000,
};

/** Adds to one of the totals, and throws `KeepalivedError` if that exceeds its limit. */
type Count = (what: keyof typeof TOTALS_MAX, amount: number) => void;

/** Parses a keepalived configuration and the files that it includes. Throws `KeepalivedError`. */
export function parseKeepalivedFile(path: string): KeepalivedStatement[] {
  const left = { ...TOTALS_MAX };
  return parseFile(path, 0, (what, amount) => {
    left[what] -= amount;
    if (left[what] < 0)
      throw new KeepalivedError(
        `${path}: with its includes, the configuration has more than ${TOTALS_MAX[what]} ${what}`,
      );
  });
}

function linesOf(path: string, depth: number, count: Count): string[] {
  count('files', 1);
  const text = textOf(path, depth > 0);
  count('characters', text.length);
  const lines = text.split('\n');
  count('lines', lines.length);
  const long = lines.findIndex((line) => line.length > LINE_LENGTH_MAX);
  if (long >= 0)
    throw new KeepalivedError(`${path}:${long + 1}: the line is longer than ${LINE_LENGTH_MAX} characters`);
  return lines;
}

function parseFile(path: string, depth: number, count: Count): KeepalivedStatement[] {
  const top: KeepalivedStatement[] = [];
  const open: KeepalivedStatement[] = [];
  for (const [i, line] of linesOf(path, depth, count).entries()) {
    const at = `${path}:${i + 1}`;
    if (/^\s*[@$~]/.test(line))
      throw new KeepalivedError(
        `${at}: baton import does not support keepalived's conditionals and parameter substitution; replace the line with the values that apply to this host`,
      );
    let statement: KeepalivedStatement | null = null;
    const included = /^\s*include[rmwba]?\s+(\S+)/.exec(line)?.[1];
    if (included !== undefined) {
      if (depth >= INCLUDES_MAX)
        throw new KeepalivedError(
          `${at}: the include statements form a loop, or are nested more than ${INCLUDES_MAX} deep`,
        );
      for (const file of expandGlob(resolve(dirname(path), included), count))
        for (const found of parseFile(file, depth + 1, count)) (open.at(-1)?.block ?? top).push(found);
      continue;
    }
    for (const [token, quoted] of line.matchAll(TOKEN)) {
      const block = open.at(-1)?.block ?? top;
      if (/^[#!]/.test(token)) break;
      count('words', 1);
      if (token === '"') throw new KeepalivedError(`${at}: a closing quote is missing`);
      if (token === '{' || token === '}') {
        // The opening brace may be on the line after its statement.
        const owner = token === '{' ? block.at(-1) : open.pop();
        if (owner === undefined) throw new KeepalivedError(`${at}: unexpected ${token}`);
        if (token === '{') open.push(owner);
        if (open.length > NESTING_MAX)
          throw new KeepalivedError(`${at}: the blocks are nested more than ${NESTING_MAX} deep`);
        statement = null;
      } else if (statement !== null) statement.words.push(quoted?.replaceAll('\\"', '"') ?? token);
      else block.push((statement = { keyword: quoted ?? token, words: [], block: [], at }));
    }
  }
  const [unclosed] = open;
  if (unclosed) throw new KeepalivedError(`${unclosed.at}: the ${unclosed.keyword} block has no closing brace`);
  return top;
}

function textOf(path: string, isIncluded: boolean): string {
  try {
    return isIncluded ? decodeTextFile(readRegularFileSync(path, TEXT_FILE_MAX_BYTES)) : readTextFile(path);
  } catch (error) {
    throw new KeepalivedError(`cannot read ${path}: ${readFailureReason(error)}`);
  }
}

/** Returns the files that match a path, whose file name may contain `*`. */
function expandGlob(path: string, count: Count): string[] {
  if (!basename(path).includes('*')) return [path];
  const parts = basename(path).split(/\*+/);
  // A missing directory is no error, because keepalived also continues if nothing matches.
  const names = listDirectoryOrEmpty(dirname(path));
  count('directory entries to search', names.length);
  return names
    .filter((name) => matchesGlob(name, parts))
    .sort()
    .map((name) => resolve(dirname(path), name));
}

/** Matches a name against the texts around the wildcards of a pattern. A regular expression could take exponential time. */
function matchesGlob(name: string, parts: readonly string[]): boolean {
  if (!name.startsWith(parts[0]!)) return false;
  let from = 0;
  for (let i = 0; i < parts.length - 1; i++) {
    const found = name.indexOf(parts[i]!, from);
    if (found < 0) return false;
    from = found + parts[i]!.length;
  }
  return name.slice(from).endsWith(parts.at(-1)!);
}

/** Splits a script's command line into arguments and removes their quotes. */
export function splitCommandLine(line: string): string[] {
  const words = line.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? [];
  return words.map((word) => word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
}
