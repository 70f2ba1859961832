/** Turns the files of a keepalived configuration into plain lines: no comments, includes, conditions or parameters. */

import { dirname, isAbsolute, resolve } from 'node:path';
import { readFailureReason, readRegularFileSync } from '../../../config/reading/bounded-file.js';
import { decodeTextFile, readTextFile, TEXT_FILE_MAX_BYTES } from '../../../config/reading/text-file.js';
import { expandIncludePattern, hasWildcards } from './include-pattern.js';
import type { Count } from './limits.js';
import { parseRepetition } from './repetition.js';
import { KeepalivedError, type ImportNotes } from './statement.js';

const INCLUDES_MAX = 16;
const EXPANSIONS_MAX = 64;
const LINE_LENGTH_MAX = 8192;
const QUOTED_OR_COMMENT = /"(?:\\.|[^"\\])*"|'[^']*'|[#!].*/g;
const PARAMETER = /\$\{(\w+)\}|\$(\w+)(?=\s|$)/g;

export interface SourceLine {
  text: string;
  at: string;
}

export interface PreprocessorOptions {
  /** The name with which `@` conditions are compared. keepalived uses the host name, or its option --config-id. */
  configId?: string;
  notes?: ImportNotes;
  /** Receives each name that a condition mentions, with its position. */
  conditions?: Map<string, string>;
  /** Whether the file belongs to another host, whose absolute paths need not mean the same files here. */
  isCopy?: boolean;
  /** The text of each main file that has been read. A pipe can be read only once. */
  texts?: Map<string, string>;
}

export function preprocess(path: string, count: Count, options: PreprocessorOptions): SourceLine[] {
  const preprocessor = new Preprocessor(count, options);
  preprocessor.readFile(path, 0);
  return preprocessor.lines;
}

interface Place {
  path: string;
  at: string;
  includeDepth: number;
}

class Preprocessor {
  readonly lines: SourceLine[] = [];
  readonly #parameters = new Map<string, string>();
  readonly #count: Count;
  readonly #options: PreprocessorOptions;

  constructor(count: Count, options: PreprocessorOptions) {
    this.#count = count;
    this.#options = options;
  }

  readFile(path: string, includeDepth: number): void {
    this.#count('files', 1);
    const text = this.#textOf(path, includeDepth > 0);
    this.#count('characters', text.length);
    const lines = text.split('\n');
    this.#count('lines', lines.length);
    const long = lines.findIndex((line) => line.length > LINE_LENGTH_MAX);
    if (long >= 0) {
      throw new KeepalivedError(`${path}:${long + 1}: the line is longer than ${LINE_LENGTH_MAX} characters`);
    }
    for (let i = 0; i < lines.length; i++) {
      const place = { path, at: `${path}:${i + 1}`, includeDepth };
      const parts = [withoutComment(lines[i]!)];
      // Only the definition of a parameter continues after a backslash.
      if (/^(?:@\S+\s+)*\$\w+=/.test(parts[0]!)) {
        while (parts.at(-1)!.endsWith('\\') && i + 1 < lines.length) {
          parts.push(parts.pop()!.slice(0, -1), withoutComment(lines[++i]!));
        }
      }
      this.#expand(parts.join('\n'), place, 0);
    }
  }

  #textOf(path: string, isIncluded: boolean): string {
    try {
      if (isIncluded) return decodeTextFile(readRegularFileSync(path, TEXT_FILE_MAX_BYTES));
      const text = this.#options.texts?.get(path) ?? readTextFile(path);
      this.#options.texts?.set(path, text);
      return text;
    } catch (error) {
      throw new KeepalivedError(`cannot read ${path}: ${readFailureReason(error)}`);
    }
  }

  #expand(written: string, place: Place, depth: number): void {
    const [line, { at }] = [written.trim(), place];
    if (line === '') return;
    if (depth > EXPANSIONS_MAX) {
      throw new KeepalivedError(`${at}: the parameters form a loop, or are nested more than ${EXPANSIONS_MAX} deep`);
    }
    if (depth > 0) this.#count('characters', line.length);
    const next = (text: string): void => this.#expand(text, place, depth + 1);

    const [, negation, id, conditional] = /^@(\^?)([^\s$]+)(?:\s(.*))?$/s.exec(line) ?? [];
    if (id !== undefined) {
      this.#options.conditions?.set(id, at);
      if ((id === this.#options.configId) === (negation === '')) next(conditional ?? '');
      return;
    }
    const [, name, value] = /^\$([A-Za-z_]\w*)=(.*)$/s.exec(line) ?? [];
    if (name !== undefined) return void this.#parameters.set(name, value!.trim());
    if (/^~(?:SEQ|LST)/.test(line)) {
      const end = line.indexOf(')') + 1;
      const head = this.#substitute(line.slice(0, end), place);
      if (head !== line.slice(0, end)) return next(head + line.slice(end));
      const { rounds, rest } = parseRepetition(line, at, this.#count);
      for (const round of rounds) {
        for (const [variable, text] of round) this.#parameters.set(variable, text);
        next(rest);
      }
      return;
    }
    const substituted = this.#substitute(line, place);
    if (substituted !== line) return substituted.split('\n').forEach(next);
    if (line.includes('${_RANDOM')) {
      throw new KeepalivedError(`${at}: a random value cannot be imported; replace \${_RANDOM} with a number`);
    }
    const [, variant, pattern] = /^include([rmwba]?)\s+(.+)$/.exec(line) ?? [];
    if (pattern !== undefined) this.#include(pattern.replace(/^"(.*)"$/, '$1'), variant!, place);
    else this.lines.push({ text: line, at });
  }

  /** Replaces each defined parameter once. keepalived leaves undefined parameters as they are. */
  #substitute(line: string, { path }: Place): string {
    return line.replace(PARAMETER, (whole, inBraces?: string, plain?: string) => {
      const name = (inBraces ?? plain)!;
      const predefined = new Map([
        ['_PWD', resolve(dirname(path))],
        ['_INSTANCE', this.#options.configId],
        ['_HASH', '#'],
        ['_BANG', '!'],
      ]);
      const value = this.#parameters.get(name) ?? predefined.get(name) ?? whole;
      this.#count('characters', value.length);
      return value;
    });
  }

  #include(pattern: string, variant: string, { path, at, includeDepth }: Place): void {
    const { notes, isCopy } = this.#options;
    if (includeDepth >= INCLUDES_MAX) {
      throw new KeepalivedError(
        `${at}: the include statements form a loop, or are nested more than ${INCLUDES_MAX} deep`,
      );
    }
    const files = hasWildcards(pattern)
      ? expandIncludePattern(pattern, resolve(dirname(path)), this.#count)
      : [resolve(dirname(path), pattern)];
    if (files.length === 0 && /[mwa]/.test(variant)) {
      throw new KeepalivedError(`${at}: no file matches ${pattern}, and include${variant} requires a match`);
    }
    if (files.length === 0) {
      notes?.add(at, `include ${pattern} matches no file on this host`);
    } else if (isCopy && isAbsolute(pattern)) {
      notes?.add(
        at,
        `include ${pattern} was read from this host, although the file belongs to another node; if that node's files differ, copy them too and make the pattern relative`,
      );
    }
    for (const file of files) this.readFile(file, includeDepth + 1);
  }
}

function withoutComment(line: string): string {
  return line.replace(QUOTED_OR_COMMENT, (found) => (/^[#!]/.test(found) ? '' : found)).trim();
}
