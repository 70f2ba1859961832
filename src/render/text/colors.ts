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

const wrap = (open: number, close: number) => (text: string) => `\u001b[${open}m${text}\u001b[${close}m`;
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

// eslint-disable-next-line no-control-regex -- what `colour` writes
const ALLOWED_SEQUENCES = /(\u001b\[(?:1|2|22|31|32|33|39)m|\n)/;

/**
 * Escapes all control characters except baton's own color sequences and newlines, so that text from any source is safe
 * to print.
 */
export function sanitizeForTerminal(text: string): string {
  return text
    .split(ALLOWED_SEQUENCES)
    .map((part, i) => (i % 2 === 1 ? part : escapeControlCharacters(part)))
    .join('');
}
