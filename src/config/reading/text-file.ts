/** Text as people save it: UTF-8 or UTF-16, with a mark at its beginning or without, with the line ends of any system. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

/** A file with 200 nodes and 1,000 packages has a fifth of it. */
export const BYTES_MAX = 1024 * 1024;

export const TOO_LARGE = 'it is larger than a megabyte, which is the most that baton reads';

/** Throws a `NodeJS.ErrnoException`; its code is EFBIG for more than `BYTES_MAX`. */
export function readTextFile(path: string): string {
  const file = openSync(path, 'r');
  try {
    return textOf(bytesOf(file));
  } finally {
    closeSync(file);
  }
}

/** All of an open file, or of a pipe; throws as `readTextFile`. */
export function bytesOf(file: number): Uint8Array {
  if (fstatSync(file).size > BYTES_MAX) throw tooLarge();
  const bytes = Buffer.alloc(BYTES_MAX + 1);
  let length = 0;
  for (let read = 1; read > 0 && length <= BYTES_MAX; length += read)
    read = readSync(file, bytes, length, bytes.length - length, null);
  if (length > BYTES_MAX) throw tooLarge();
  return bytes.subarray(0, length);
}

function tooLarge(): NodeJS.ErrnoException {
  return Object.assign(new Error(TOO_LARGE), { code: 'EFBIG' });
}

/** With \n at the end of each line. What is no text in that encoding is there as U+FFFD. */
export function textOf(bytes: Uint8Array): string {
  return (
    new TextDecoder(encodingOf(bytes))
      .decode(bytes)
      .replace(/\r\n?/g, '\n')
      // The mark of a file that was put behind another one.
      .replace(/^\ufeff/gm, '')
  );
}

/** Files for baton begin with a character of ASCII or with a mark: the other byte of UTF-16 is zero, then. */
function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be';
  return 'utf-8';
}
