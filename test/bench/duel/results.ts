/** Keeps the plays of the duel, optionally in a file with one JSON line for each. A later play replaces an earlier one. */

import { appendFileSync, readFileSync } from 'node:fs';
import { UsageError } from '../bench.js';
import type { Contender } from './contenders.js';
import type { Play } from './play.js';

const FORMAT = 1;

function readPlays(path: string): Play[] {
  try {
    const lines = readFileSync(path, { encoding: 'utf8', flag: 'a+' }).split('\n').filter(Boolean);
    return lines.map((line) => {
      const { format, ...play } = JSON.parse(line) as Play & { format: unknown };
      if (format !== FORMAT) throw new Error(`a line does not have format ${FORMAT}`);
      return play;
    });
  } catch (error) {
    throw new UsageError(`--results cannot use ${path}: ${(error as Error).message}`);
  }
}

export class DuelResults {
  readonly #path: string | undefined;
  readonly #plays: Play[];

  constructor(path: string | undefined) {
    this.#path = path;
    this.#plays = path === undefined ? [] : readPlays(path);
  }

  find(name: string, contender: Contender): Play | undefined {
    return this.#plays.findLast((play) => play.case === name && play.contender === contender);
  }

  add(play: Play): void {
    this.#plays.push(play);
    if (this.#path !== undefined) appendFileSync(this.#path, `${JSON.stringify({ format: FORMAT, ...play })}\n`);
  }
}
