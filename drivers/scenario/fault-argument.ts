/** Defines the arguments that follow the name of a fault: which field each one fills, and how it is parsed. */

import * as z from 'zod';
import type { Ms } from '../../src/base/time.js';

/** Parses a duration such as `250ms`, `2s` or `1m` into milliseconds. */
export const duration = z
  .string()
  .regex(/^\d+(\.\d+)?(ms|s|m)$/, 'a duration such as 250ms, 2s or 1m')
  .transform((text): Ms => parseFloat(text) * (text.endsWith('ms') ? 1 : text.endsWith('s') ? 1000 : 60_000));

export interface NicRef {
  node: string;
  nic: string;
}

/**
 * Parses one argument, or throws an Error that says what is wrong with it. `text` is undefined if the argument is
 * missing.
 */
type ArgumentParser<Value> = (text: string | undefined, verb: string) => Value;

export interface FaultArgument<Field extends string = string, Value = unknown, Optional extends boolean = boolean> {
  field: Field;
  read: ArgumentParser<Value>;
  isOptional: Optional;
  /** If it is set, the argument counts as omitted unless the next word matches. */
  form?: RegExp;
  /** The word that precedes the value, such as `for` in `for 1s`. Without it, the argument counts as omitted. */
  keyword?: string;
}

export function requiredArg<const Field extends string, Value>(
  field: Field,
  read: ArgumentParser<Value>,
): FaultArgument<Field, Value, false> {
  return { field, read, isOptional: false };
}

export function optionalArg<const Field extends string, Value>(
  field: Field,
  read: ArgumentParser<Value>,
  recognizedBy: Pick<FaultArgument, 'form' | 'keyword'> = {},
): FaultArgument<Field, Value, true> {
  return { field, read, isOptional: true, ...recognizedBy };
}

/** Matches NODE.INTERFACE, with the same naming rules as in a configuration file. */
const NIC = /^([A-Za-z0-9-]+)\.([^\s/:@,]+)$/;

export function parseNicRef(text = ''): NicRef {
  const match = NIC.exec(text);
  if (!match) throw new Error(`"${text}" is not a valid interface. Use the form NODE.INTERFACE, such as alpha.eth0.`);
  return { node: match[1]!, nic: match[2]! };
}

/** Returns a parser that accepts any text, and fails only if the argument is missing. */
export function anyStringParser(what: string): ArgumentParser<string> {
  return (text) => {
    if (text === undefined) throw new Error(`${what} is missing`);
    return text;
  };
}

export function oneOf<const Word extends string>(...words: readonly Word[]): ArgumentParser<Word> {
  return (text = '', verb) => {
    const word = words.find((one) => one === text);
    if (word !== undefined) return word;
    throw new Error(`${verb} needs ${words.slice(0, -1).join(', ')} or ${words.at(-1)!}, not "${text}"`);
  };
}

export function positiveIntegerParser(what: string): ArgumentParser<number> {
  return (text = '') => {
    const n = Number(text);
    if (!Number.isInteger(n) || n < 1) throw new Error(`${what} must be a whole number of at least 1, not "${text}"`);
    return n;
  };
}

export const parseDurationArg: ArgumentParser<Ms> = (text = '') => {
  const read = duration.safeParse(text);
  if (!read.success) throw new Error(`"${text}" is not a valid time. Use a duration such as 250ms, 2s or 1m.`);
  return read.data;
};

/** Matches a percentage that may have a fraction, such as `0.1%`. */
export const FRACTIONAL_PERCENTAGE = /^(\d{1,3}(?:\.\d+)?)%$/;

export function percentageParser(form = /^(\d{1,3})%$/): ArgumentParser<number> {
  return (text = '', verb) => {
    const percent = form.exec(text)?.[1];
    if (percent === undefined || Number(percent) > 100) {
      throw new Error(`${verb} needs a percentage such as 30%, not "${text}"`);
    }
    return Number(percent);
  };
}

export const parsePpm: ArgumentParser<number> = (text) => {
  const ppm = Number(anyStringParser('the clock drift in parts per million')(text, ''));
  if (!Number.isFinite(ppm)) {
    throw new Error(`the clock drift must be a number (parts per million), not "${text ?? ''}"`);
  }
  return ppm;
};

/** Parses groups of node names, such as `alpha,beta|gamma`. */
export const parseNodeGroups: ArgumentParser<string[][]> = (text) => {
  const read = anyStringParser('the list of groups (such as alpha,beta|gamma)')(text, '')
    .split('|')
    .map((group) => group.split(','));
  if (read.length < 2 || read.flat().includes('')) {
    throw new Error(
      `"${text!}" does not specify two groups of nodes. Write them without spaces, such as alpha,beta|gamma.`,
    );
  }
  return read;
};
