/** Expands `~SEQ(...)`, `~SEQx(...)` and `~LST(...)`, which repeat the rest of their line. */

import type { Count } from './limits.js';
import { KeepalivedError } from './statement.js';

export interface Repetition {
  /** The parameter values of each round. */
  rounds: [name: string, value: string][][];
  rest: string;
}

export function parseRepetition(line: string, at: string, count: Count): Repetition {
  const [, kind, inside = '', rest = ''] = /^~(SEQx?|LST)\s*\(([^)]*)\)(.*)$/s.exec(line) ?? [];
  const rounds = kind === undefined ? null : kind === 'LST' ? listRounds(inside) : sequenceRounds(inside, kind, count);
  if (rounds === null) {
    throw new KeepalivedError(`${at}: expected ~SEQ(NAME, START, STEP, END) or ~LST(NAME, VALUE, ...)`);
  }
  return { rounds, rest };
}

const splitAtCommas = (text: string): string[] => text.split(',').map((it) => it.trim());

function listRounds(inside: string): Repetition['rounds'] | null {
  const [names, ...values] = inside.includes('{')
    ? [...inside.matchAll(/\{([^{}]*)\}/g)].map(([, group]) => splitAtCommas(group!))
    : splitAtCommas(inside).map((it) => [it]);
  if (names === undefined || values.length === 0) return null;
  return values.map((round) => names.map((name, i) => [name, round[i] ?? '']));
}

function sequenceRounds(inside: string, kind: string, count: Count): Repetition['rounds'] | null {
  const [name = '', ...texts] = splitAtCommas(inside);
  const numbers = texts.map(Number);
  const end = numbers.at(-1);
  if (end === undefined || numbers.length > 3 || !numbers.every(Number.isSafeInteger)) return null;
  const start = numbers.length > 1 ? numbers[0]! : end < 0 ? -1 : 1;
  const step = numbers.length > 2 ? numbers[1]! : end < start ? -1 : 1;
  const length = Math.floor((end - start) / step) + 1;
  if (step === 0 || length < 1) return null;
  count('lines', length);
  return Array.from({ length }, (_, i) => [[name, (start + i * step).toString(kind === 'SEQx' ? 16 : 10)]]);
}
