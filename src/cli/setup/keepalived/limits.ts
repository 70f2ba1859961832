/** Bounds the work of an import, because includes, parameters, sequences and references can multiply a small file. */

import { KeepalivedError } from './statement.js';

/** The limits of a configuration together with everything that it includes. A file counts each time it is included. */
const TOTALS_MAX = {
  files: 2000,
  characters: 4_000_000,
  lines: 100_000,
  words: 200_000,
  'directory entries to search': 100_000,
  'include patterns': 10_000,
  'characters in references to scripts, files and processes': 1_000_000,
};

/** Adds to one of the totals, and throws `KeepalivedError` if that exceeds its limit. */
export type Count = (what: keyof typeof TOTALS_MAX, amount: number) => void;

export function createCount(path: string): Count {
  const left = { ...TOTALS_MAX };
  return (what, amount) => {
    left[what] -= amount;
    if (left[what] < 0) {
      throw new KeepalivedError(
        `${path}: with its includes, the configuration has more than ${TOTALS_MAX[what]} ${what}`,
      );
    }
  };
}
