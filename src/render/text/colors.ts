/**
 * Colors output, but only on terminals and unless NO_COLOR is set (no-color.org). Other control sequences are escaped
 * instead of being sent to the terminal.
 */

import { escapeControlCharacters } from '../../config/reading/characters.js';

export interface Colorizer {
  readonly good: (text: string) => string;
  readonly warn: (text: string) => string;
  readonly bad: (text: string) => string;
  readonly dim: (text: string) => string;
  readonly bold: (text: string) => string;
}

/**
 * Precedes each of baton's own color sequences until `sanitizeForTerminal` removes it. It differs in every process, so
 * that other text cannot imitate it. It has the form of a color sequence, and therefore no width in a table.
 */
const OWN_MARK = `\u001b[${Math.floor(Math.random() * Number.MAX_SAFE_INTEGER)}m`;

const wrap = (open: number, close: number) => (text: string) =>
  `${OWN_MARK}\u001b[${open}m${text}${OWN_MARK}\u001b[${close}m`;
const same = (text: string): string => text;

export const ansiColors: Colorizer = {
  good: wrap(32, 39),
  warn: wrap(33, 39),
  bad: wrap(31, 39),
  dim: wrap(2, 22),
  bold: wrap(1, 22),
};
export const noColors: Colorizer = { good: same, warn: same, bad: same, dim: same, bold: same };

export function colorizerFor(stream: { isTTY?: boolean }, environment: NodeJS.ProcessEnv = process.env): Colorizer {
  return stream.isTTY === true && environment['NO_COLOR'] === undefined && environment['TERM'] !== 'dumb'
    ? ansiColors
    : noColors;
}

const OWN_SEQUENCE = new RegExp(`${OWN_MARK.replace('[', '\\[')}(.\\[\\d+m)`);

/** Escapes all control characters in one line of output, including line feeds. Only the colors from `ansiColors` are kept. */
export function sanitizeForTerminal(line: string): string {
  return line
    .split(OWN_SEQUENCE)
    .map((part, i) => (i % 2 === 1 ? part : escapeControlCharacters(part)))
    .join('');
}
