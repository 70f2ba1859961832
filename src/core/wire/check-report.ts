/**
 * What a heartbeat says of the checks of packages on the sender: a part of the health stage's own, absent where the cluster file has
 * none. Packages that have checks, in the order of that file, five bytes each.
 *
 *   0  index of the first package that it tells of                                            2
 *   2  per package: 0 not known, 1 passes, 2 + i: its check i fails                           1
 *      the number of the failure, or of the last one that was known when what passes was begun 4
 */
import { numberAt, putNumber } from './octet.js';
import type { Part } from './part.js';

/** Kind of the part. */
export const CHECK_REPORT = 6;
/** More have their turn in the next beats. */
export const PACKAGES_A_REPORT = 100;

const WORD_LENGTH = 5;

/** What is known of a package on one node. */
export interface CheckVerdict {
  /** Null: it is not known. */
  passes: boolean | null;
  /** Which of its checks fails; null: none. */
  failing: number | null;
  /**
   * Failures of a package are numbered over all nodes, so that no clocks are compared: a failure has its own number, a pass that of
   * the last failure that was known when the oldest look was begun on which it rests.
   */
  failure: number;
}

export interface CheckReport {
  first: number;
  packages: CheckVerdict[];
}

export function encodeCheckReport({ first, packages }: CheckReport): Part {
  const bytes = new Uint8Array(2 + WORD_LENGTH * packages.length);
  let at = putNumber(bytes, 0, first, 2);
  for (const { passes, failing, failure } of packages) {
    at = putNumber(bytes, at, failing === null ? Number(passes === true) : 2 + failing, 1);
    at = putNumber(bytes, at, failure, 4);
  }
  return { kind: CHECK_REPORT, bytes };
}

/** Null: damaged. */
export function decodeCheckReport(bytes: Uint8Array): CheckReport | null {
  if (bytes.length < 2 || (bytes.length - 2) % WORD_LENGTH !== 0) return null;
  const packages: CheckVerdict[] = [];
  for (let at = 2; at < bytes.length; at += WORD_LENGTH) {
    const word = bytes[at]!;
    const passes = word === 0 ? null : word === 1;
    packages.push({ passes, failing: word > 1 ? word - 2 : null, failure: numberAt(bytes, at + 1, 4) });
  }
  return { first: numberAt(bytes, 0, 2), packages };
}
