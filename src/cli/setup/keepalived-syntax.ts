/**
 * One statement of keepalived.conf(5): a keyword and its arguments on one line, optionally followed by a block in
 * braces.
 */
import { readdirSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { readTextFile } from '../../config/reading/text-file.js';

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

/** Parses a keepalived configuration and the files that it includes. Throws `KeepalivedError`. */
export function parseKeepalivedFile(path: string, depth = 0): KeepalivedStatement[] {
  const top: KeepalivedStatement[] = [];
  const open: KeepalivedStatement[] = [];
  for (const [i, line] of textOf(path).split('\n').entries()) {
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
      const files = expandGlob(resolve(dirname(path), included));
      (open.at(-1)?.block ?? top).push(...files.flatMap((file) => parseKeepalivedFile(file, depth + 1)));
      continue;
    }
    for (const [token, quoted] of line.matchAll(TOKEN)) {
      const block = open.at(-1)?.block ?? top;
      if (/^[#!]/.test(token)) break;
      if (token === '"') throw new KeepalivedError(`${at}: a closing quote is missing`);
      if (token === '{' || token === '}') {
        // The opening brace may be on the line after its statement.
        const owner = token === '{' ? block.at(-1) : open.pop();
        if (owner === undefined) throw new KeepalivedError(`${at}: unexpected ${token}`);
        if (token === '{') open.push(owner);
        statement = null;
      } else if (statement !== null) statement.words.push(quoted?.replaceAll('\\"', '"') ?? token);
      else block.push((statement = { keyword: quoted ?? token, words: [], block: [], at }));
    }
  }
  const [unclosed] = open;
  if (unclosed) throw new KeepalivedError(`${unclosed.at}: the ${unclosed.keyword} block has no closing brace`);
  return top;
}

function textOf(path: string): string {
  try {
    return readTextFile(path);
  } catch (error) {
    throw new KeepalivedError(`cannot read ${path}: ${(error as NodeJS.ErrnoException).code ?? String(error)}`);
  }
}

/** Returns the files that match a path, whose file name may contain `*`. */
function expandGlob(path: string): string[] {
  if (!basename(path).includes('*')) return [path];
  const pattern = new RegExp(
    `^${basename(path)
      .replace(/[^\w*]/g, '\\$&')
      .replaceAll('*', '.*')}$`,
  );
  try {
    const names = readdirSync(dirname(path)).filter((name) => pattern.test(name));
    return names.sort().map((name) => resolve(dirname(path), name));
  } catch {
    // Ignore the error, because keepalived also continues if nothing matches.
    return [];
  }
}

/** Splits a script's command line into arguments and removes their quotes. */
export function splitCommandLine(line: string): string[] {
  const words = line.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? [];
  return words.map((word) => word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
}
