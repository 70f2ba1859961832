/** The words that follow the verb of a fault: which field each of them fills, and how it is read. */
import * as z from 'zod';
import type { Ms } from '../input.js';

/** `250ms`, `2s`, `1m` → milliseconds. */
export const duration = z
  .string()
  .regex(/^\d+(\.\d+)?(ms|s|m)$/, 'a duration such as 250ms, 2s or 1m')
  .transform((text): Ms => parseFloat(text) * (text.endsWith('ms') ? 1 : text.endsWith('s') ? 1000 : 60_000));

export interface NicRef {
  node: string;
  nic: string;
}

/** Throws an Error whose message says what is wrong with the word; undefined: it is missing. */
type Read<Value> = (text: string | undefined, verb: string) => Value;

export interface Argument<Field extends string = string, Value = unknown, Optional extends boolean = boolean> {
  field: Field;
  read: Read<Value>;
  isOptional: Optional;
}

export function given<const Field extends string, Value>(
  field: Field,
  read: Read<Value>,
): Argument<Field, Value, false> {
  return { field, read, isOptional: false };
}

export function maybe<const Field extends string, Value>(
  field: Field,
  read: Read<Value>,
): Argument<Field, Value, true> {
  return { field, read, isOptional: true };
}

/** Names as in a cluster file. */
const NIC = /^([A-Za-z0-9-]+)\.([^\s/:@,]+)$/;

export const nicRef: Read<NicRef> = (text = '') => {
  const match = NIC.exec(text);
  if (!match) throw new Error(`"${text}" is not a NIC; write node.nic, such as alpha.eth0`);
  return { node: match[1]!, nic: match[2]! };
};

/** Any word. */
export function named(what: string): Read<string> {
  return (text) => {
    if (text === undefined) throw new Error(`${what} is missing`);
    return text;
  };
}

export function oneOf<const Word extends string>(...words: readonly Word[]): Read<Word> {
  return (text = '', verb) => {
    const word = words.find((one) => one === text);
    if (word !== undefined) return word;
    throw new Error(`${verb} needs ${words.slice(0, -1).join(', ')} or ${words.at(-1)!}, not "${text}"`);
  };
}

export function counted(what: string): Read<number> {
  return (text = '') => {
    const n = Number(text);
    if (!Number.isInteger(n) || n < 1) throw new Error(`${what} is a whole number from 1 on, not "${text}"`);
    return n;
  };
}

export const span: Read<Ms> = (text = '') => {
  const read = duration.safeParse(text);
  if (!read.success) throw new Error(`"${text}" is no time; write a duration such as 250ms, 2s or 1m`);
  return read.data;
};

export function percentage(form = /^(\d{1,3})%$/): Read<number> {
  return (text = '', verb) => {
    const percent = form.exec(text)?.[1];
    if (percent === undefined || Number(percent) > 100)
      throw new Error(`${verb} needs a percentage such as 30%, not "${text}"`);
    return Number(percent);
  };
}

export const perMillion: Read<number> = (text) => {
  const ppm = Number(named('the parts per million')(text, ''));
  if (!Number.isFinite(ppm)) throw new Error(`the parts per million are a number, not "${text ?? ''}"`);
  return ppm;
};

/** `alpha,beta|gamma` → groups of names. */
export const groups: Read<string[][]> = (text) => {
  const read = named('the groups (alpha,beta|gamma)')(text, '')
    .split('|')
    .map((group) => group.split(','));
  if (read.length < 2 || read.flat().includes(''))
    throw new Error(`"${text!}" are no two groups; write them without spaces: alpha,beta|gamma`);
  return read;
};
