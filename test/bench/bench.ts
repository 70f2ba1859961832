/** The result of a benchmark, which takes options and returns measurements and a table of them. */

import { parseArgs, type ParseArgsConfig } from 'node:util';

export interface BenchResult {
  /** The measurements that `--json` prints. */
  figures: Record<string, unknown>;
  /** The human-readable report, one element per line. */
  text: string[];
  /** A description of each performance budget that was missed. */
  missed: string[];
}

export interface Bench {
  /** The benchmark's options, formatted for a usage line. */
  usage: string;
  /**
   * Runs the benchmark and reports progress through `log`, one line at a time. Throws `UsageError` for an unknown
   * option.
   */
  run(args: readonly string[], log: (line: string) => void): Promise<BenchResult>;
}

export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** Parses a positive integer, or returns the default if the option is absent. Throws `UsageError` if it is invalid. */
export function parseCountOption(option: string, text: string | undefined, otherwise: number): number {
  const number = Number(text ?? otherwise);
  if (!Number.isInteger(number) || number < 1) throw new UsageError(`--${option} wants a whole number from 1`);
  return number;
}

/**
 * Parses a comma-separated subset of `known`, or returns all of `known` if the option is absent. Throws `UsageError` if
 * it is invalid.
 */
export function parseChoiceOption<T extends string>(
  option: string,
  text: string | undefined,
  known: readonly T[],
): readonly T[] {
  const chosen = text?.split(',') ?? known;
  const unknown = chosen.find((part) => !known.includes(part as T));
  if (unknown !== undefined) throw new UsageError(`--${option} knows ${known.join(', ')}, not "${unknown}"`);
  return chosen as readonly T[];
}

export function parseBenchOptions<Options extends NonNullable<ParseArgsConfig['options']>>(
  args: readonly string[],
  options: Options,
) {
  try {
    return parseArgs({ args: [...args], options }).values;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
