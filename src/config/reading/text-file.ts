/**
 * Reads text files as editors save them: in UTF-8 or UTF-16, with or without a byte order mark, and with any system's
 * line endings.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

/** The size limit of a text file. A configuration with 200 nodes and 1,000 packages takes a fifth of it. */
export const TEXT_FILE_MAX_BYTES = 1024 * 1024;

export const FILE_TOO_LARGE_MESSAGE = 'the file is larger than the limit of 1 MiB';

/**
 * Reads and decodes a text file. Throws a `NodeJS.ErrnoException`, whose code is EFBIG if the file exceeds
 * `TEXT_FILE_MAX_BYTES`.
 */
export function readTextFile(path: string): string {
  const file = openSync(path, 'r');
  try {
    return decodeTextFile(readAllBytes(file));
  } finally {
    closeSync(file);
  }
}

/** Reads the whole content of an open file or pipe. It throws like `readTextFile`. */
export function readAllBytes(file: number): Uint8Array {
  if (fstatSync(file).size > TEXT_FILE_MAX_BYTES) throw tooLarge();
  const bytes = Buffer.alloc(TEXT_FILE_MAX_BYTES + 1);
  let length = 0;
  for (let read = 1; read > 0 && length <= TEXT_FILE_MAX_BYTES; length += read)
    read = readSync(file, bytes, length, bytes.length - length, null);
  if (length > TEXT_FILE_MAX_BYTES) throw tooLarge();
  return bytes.subarray(0, length);
}

function tooLarge(): NodeJS.ErrnoException {
  return Object.assign(new Error(FILE_TOO_LARGE_MESSAGE), { code: 'EFBIG' });
}

/** Decodes the bytes and converts all line endings to line feeds. Bytes that are invalid in the encoding become U+FFFD. */
export function decodeTextFile(bytes: Uint8Array): string {
  return (
    new TextDecoder(detectEncoding(bytes))
      .decode(bytes)
      .replace(/\r\n?/g, '\n')
      // Remove byte order marks at the start of any line, which result from concatenating files.
      .replace(/^\ufeff/gm, '')
  );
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
