/**
 * A rotating log file that survives a full disk, by keeping lines in memory until there is space again. The underlying
 * stream cannot do that: it ends at its first error, and counts a partly written line as written. Only the owner and
 * group may read the file.
 */

import { chmodSync, constants, lstatSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { finished, Writable } from 'node:stream';
import { createStream, type Options, type RotatingFileStream } from 'rotating-file-stream';
import type { Ms } from '../../base/time.js';
import { READ_WITHOUT_WAITING } from '../../config/reading/bounded-file.js';

const RETRY_AFTER_MS: Ms = 5000;
/** If more than this many characters are waiting to be written, the oldest lines are dropped. */
const WAITING_CHARS_MAX = 4 * 1024 * 1024;
const NEWLINE = 10;

export class ResilientLogFile extends Writable {
  readonly #name: string;
  readonly #options: Options & { path: string };
  readonly #onWriteError: (error: Error | null) => void;
  readonly #retryAfterMs: Ms;
  #file: RotatingFileStream | null = null;
  #error: Error | null = null;
  /** Whether the file ends in the middle of a line, as it may after a daemon was killed. */
  #endsMidLine: boolean | null = null;
  #isFailing = false;
  #isClosing = false;
  #retry: { timer: NodeJS.Timeout; go: () => void } | undefined;

  /**
   * `onWriteError` is called once when writing starts to fail, and with null when it works again. Each write must
   * consist of whole lines.
   */
  constructor(
    name: string,
    options: Options & { path: string },
    onWriteError: (error: Error | null) => void,
    retryAfterMs = RETRY_AFTER_MS,
  ) {
    super({ decodeStrings: false });
    this.#name = name;
    this.#options = options;
    this.#onWriteError = onWriteError;
    this.#retryAfterMs = retryAfterMs;
  }

  /**
   * Makes one last attempt to write the waiting lines, and closes the file. Lines that still cannot be written are
   * lost.
   */
  async close(): Promise<void> {
    clearTimeout(this.#retry?.timer);
    this.#retry?.go();
    this.#isClosing = true;
    await new Promise<void>((resolve) => this.end(() => resolve()));
  }

  override _write(text: string, encoding: BufferEncoding, done: () => void): void {
    if (this.#isFailing && (this.#isClosing || this.writableLength > WAITING_CHARS_MAX)) return done();
    void this.#append(text).then((error) => {
      if (error === null) {
        if (this.#isFailing) this.#onWriteError(null);
        this.#isFailing = false;
        return done();
      }
      if (!this.#isFailing) this.#onWriteError(error);
      this.#isFailing = true;
      if (this.#isClosing) return done();
      const go = (): void => {
        this.#retry = undefined;
        this._write(text, encoding, done);
      };
      this.#retry = { timer: setTimeout(go, this.#retryAfterMs).unref(), go };
    });
  }

  override _final(done: () => void): void {
    if (this.#file === null) return done();
    finished(this.#file, () => done());
    this.#file.end();
  }

  /** Appends the text. Returns null if all of it was written, and otherwise the error. */
  async #append(text: string): Promise<Error | null> {
    const path = join(this.#options.path, this.#name);
    this.#endsMidLine ??= await endsWithinLine(path);
    const error = await this.#write(this.#endsMidLine ? `\n${text}` : text);
    this.#endsMidLine = await endsWithinLine(path);
    return error ?? (this.#endsMidLine ? new Error('ENOSPC: no space left on device, write') : null);
  }

  #write(text: string): Promise<Error | null> {
    const file = (this.#file ??= this.#open());
    return new Promise((resolve) => {
      // The stream's error event is more informative than the write callback's error, but arrives after it.
      file.write(text, (error) => setImmediate(() => resolve(error ? (this.#error ?? error) : null)));
    });
  }

  #open(): RotatingFileStream {
    removeWorldAccess(join(this.#options.path, this.#name));
    const { rotate, ...common } = { ...this.#options, mode: 0o640 };
    // With `rotate`, the library numbers the rotated files. Otherwise, it puts the time into their names.
    const file =
      rotate === undefined ? createStream(this.#name, common) : createStream(this.#name, { ...common, rotate });
    this.#error = null;
    file.on('error', (error: Error) => {
      this.#error = error;
      if (this.#file === file) this.#file = null;
    });
    return file;
  }
}

/**
 * Returns whether the file ends in the middle of a line. A missing or unreadable file yields false, and the next write
 * reports its problem.
 */
async function endsWithinLine(path: string): Promise<boolean> {
  try {
    await using file = await open(path, READ_WITHOUT_WAITING);
    const { size } = await file.stat();
    const last = Buffer.alloc(1);
    const { bytesRead } = await file.read(last, 0, 1, Math.max(0, size - 1));
    return bytesRead === 1 && last[0] !== NEWLINE;
  } catch {
    return false;
  }
}

/**
 * Removes other users' permissions from an existing regular file, which would otherwise keep its mode. Devices such as
 * /dev/null are left unchanged.
 */
function removeWorldAccess(path: string): void {
  try {
    const { mode } = lstatSync(path);
    if ((mode & constants.S_IFMT) === constants.S_IFREG && (mode & 0o007) !== 0) chmodSync(path, mode & 0o770);
  } catch {
    // The file does not exist yet, or belongs to another user.
  }
}
