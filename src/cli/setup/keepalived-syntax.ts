/** Reads the syntax of keepalived.conf(5): statements of words, each on a line, some with a block in braces. */
import { readdirSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { readTextFile } from '../config/text-file.js';

export interface Statement {
  keyword: string;
  words: string[];
  block: Statement[];
  /** `keepalived.conf:12` */
  at: string;
}

/** The message has file and line. */
export class KeepalivedError extends Error {
  override readonly name = 'KeepalivedError';
}

const TOKEN = /[#!].*|[{}]|"((?:\\.|[^"\\])*)"|[^\s{}"]+|"/g;
const INCLUDES_MAX = 16;

/** With the files that it includes. Throws KeepalivedError. */
export function readKeepalived(path: string, depth = 0): Statement[] {
  const top: Statement[] = [];
  const open: Statement[] = [];
  for (const [i, line] of textOf(path).split('\n').entries()) {
    const at = `${path}:${i + 1}`;
    if (/^\s*[@$~]/.test(line))
      throw new KeepalivedError(`${at}: conditions and parameters are not read; write out what holds on this host`);
    let statement: Statement | null = null;
    const included = /^\s*include[rmwba]?\s+(\S+)/.exec(line)?.[1];
    if (included !== undefined) {
      if (depth >= INCLUDES_MAX) throw new KeepalivedError(`${at}: files include each other in a circle`);
      const files = filesLike(resolve(dirname(path), included));
      (open.at(-1)?.block ?? top).push(...files.flatMap((file) => readKeepalived(file, depth + 1)));
      continue;
    }
    for (const [token, quoted] of line.matchAll(TOKEN)) {
      const block = open.at(-1)?.block ?? top;
      if (/^[#!]/.test(token)) break;
      if (token === '"') throw new KeepalivedError(`${at}: a quote is not closed`);
      if (token === '{' || token === '}') {
        // The brace may stand on the line after its statement.
        const owner = token === '{' ? block.at(-1) : open.pop();
        if (owner === undefined) throw new KeepalivedError(`${at}: this ${token} belongs to nothing`);
        if (token === '{') open.push(owner);
        statement = null;
      } else if (statement !== null) statement.words.push(quoted?.replaceAll('\\"', '"') ?? token);
      else block.push((statement = { keyword: quoted ?? token, words: [], block: [], at }));
    }
  }
  const [unclosed] = open;
  if (unclosed) throw new KeepalivedError(`${unclosed.at}: the block of ${unclosed.keyword} is not closed`);
  return top;
}

function textOf(path: string): string {
  try {
    return readTextFile(path);
  } catch (error) {
    throw new KeepalivedError(`cannot read ${path}: ${(error as NodeJS.ErrnoException).code ?? String(error)}`);
  }
}

/** A * may stand in the name of the file. */
function filesLike(path: string): string[] {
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
    // keepalived, too, goes on where nothing matches.
    return [];
  }
}

/** The words of a script's command line, without their quotes. */
export function commandWords(line: string): string[] {
  const words = line.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? [];
  return words.map((word) => word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
}
