/** Parses the statements and blocks of keepalived.conf(5). */

import { createCount } from './limits.js';
import { preprocess, type PreprocessorOptions } from './preprocessor.js';
import { KeepalivedError, type KeepalivedStatement } from './statement.js';

const TOKEN = /[{}]|"((?:\\.|[^"\\])*)"|'([^']*)'(?!\S)|(?:\$\{\w+\}|[^\s{}"])+|"/g;
const NESTING_MAX = 32;

/** Parses a keepalived configuration and the files that it includes. Throws `KeepalivedError`. */
export function parseKeepalivedFile(path: string, options: PreprocessorOptions = {}): KeepalivedStatement[] {
  const count = createCount(path);
  const top: KeepalivedStatement[] = [];
  const open: KeepalivedStatement[] = [];
  for (const { text, at } of preprocess(path, count, options)) {
    if (/\{\{|\{%|<%/.test(text.replace(/"(?:\\.|[^"\\])*"/g, ''))) {
      throw new KeepalivedError(`${at}: this is a template; import the file that is generated from it`);
    }
    let statement: KeepalivedStatement | null = null;
    for (const [token, inDoubleQuotes, inSingleQuotes] of text.matchAll(TOKEN)) {
      const block = open.at(-1)?.block ?? top;
      count('words', 1);
      if (token === '"') throw new KeepalivedError(`${at}: a closing quote is missing`);
      const word = inDoubleQuotes?.replace(/\\(["\\])/g, '$1') ?? inSingleQuotes ?? token;
      if (token === '{' || token === '}') {
        // The opening brace may be on the line after its statement.
        const owner = token === '{' ? block.at(-1) : open.pop();
        if (owner === undefined) throw new KeepalivedError(`${at}: unexpected ${token}`);
        if (token === '{') open.push(owner);
        if (open.length > NESTING_MAX) {
          throw new KeepalivedError(`${at}: the blocks are nested more than ${NESTING_MAX} deep`);
        }
        statement = null;
      } else if (statement !== null) {
        statement.words.push(word);
      } else {
        block.push((statement = { keyword: word, words: [], block: [], at }));
      }
    }
  }
  const [unclosed] = open;
  if (unclosed) throw new KeepalivedError(`${unclosed.at}: the ${unclosed.keyword} block has no closing brace`);
  return top;
}

/** Splits a script's command line into arguments and removes their quotes. */
export function splitCommandLine(line: string): string[] {
  const words = line.match(/(?:'[^']*'|"[^"]*"|\\.|[^\s'"])+/g) ?? [];
  return words.map((word) => word.replace(/'([^']*)'|"([^"]*)"|\\(.)/g, '$1$2$3'));
}
