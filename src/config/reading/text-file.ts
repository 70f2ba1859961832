/**
 * Reads text files as editors save them: in UTF-8 or UTF-16, with or without a byte order mark, and with any system's
 * line endings.
 */

import { closeSync, openSync } from 'node:fs';
import { MIB, READ_WITHOUT_WAITING, readOpenFile } from './bounded-file.js';

/** The size limit of a text file. A configuration with 200 nodes and 1,000 packages takes a fifth of it. */
export const TEXT_FILE_MAX_BYTES = MIB;

/** Reads and decodes a text file or a pipe. Throws a `NodeJS.ErrnoException`, which may be a `FileLimitError`. */
export function readTextFile(path: string): string {
  const file = openSync(path, READ_WITHOUT_WAITING);
  try {
    return decodeTextFile(readOpenFile(path, file, TEXT_FILE_MAX_BYTES));
  } finally {
    closeSync(file);
  }
}

/** Decodes the bytes and converts all line endings to line feeds. Bytes that are invalid in the encoding become U+FFFD. */
export function decodeTextFile(bytes: Uint8Array): string {
  return new TextDecoder(detectEncoding(bytes))
    .decode(bytes)
    .replace(/\r\n?/g, '\n')
    // Remove byte order marks at the start of any line, which result from concatenating files.
    .replace(/^\ufeff/gm, '');
}

/**
 * Detects the encoding from the first two bytes. baton's files start with a byte order mark or an ASCII character,
 * whose other byte is zero in UTF-16.
 */
function detectEncoding([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be';
  return 'utf-8';
}
