/** Writes the text output of all commands, so that control characters are escaped in one place. */

import { sanitizeForTerminal } from '../render/text/colors.js';

const CLEAR_SCREEN = '\u001b[H\u001b[2J\u001b[3J';
const CLEAR_LINE = '\r\u001b[K';

/** Prints each string as exactly one line. A line feed within a string is escaped like any other control character. */
export function printLines(stream: 'stdout' | 'stderr', lines: readonly string[]): void {
  // Unlike the streams themselves, the console ignores a reader that has gone away.
  console[stream === 'stdout' ? 'log' : 'error'](lines.map(sanitizeForTerminal).join('\n'));
}

/** Returns the columns and rows of standard output, if that is a terminal. */
export function terminalSize(): { width?: number; height?: number } {
  return { width: process.stdout.columns, height: process.stdout.rows };
}

/** Prints a question to standard output, and leaves the cursor after it. */
export function printPrompt(text: string): void {
  process.stdout.write(sanitizeForTerminal(text));
}

/** Prints the lines to standard output, and clears the screen first if that is a terminal. */
export function redrawScreen(lines: readonly string[]): void {
  if (process.stdout.isTTY) process.stdout.write(CLEAR_SCREEN);
  printLines('stdout', lines);
}

/** Replaces the current line of standard error, which must be a terminal. */
export function redrawLine(text: string): void {
  process.stderr.write(CLEAR_LINE + sanitizeForTerminal(text));
}
