/**
 * A rotated file of lines that survives a full disk: lines that do not fit wait in memory until there is room. The stream that
 * it is built on does not: it ends at its first error, and counts a line that was written by half as written. Only owner and
 * group may read the file.
 */
import { chmodSync, constants, lstatSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { finished, Writable } from 'node:stream';
import { createStream, type Options, type RotatingFileStream } from 'rotating-file-stream';
import type { Ms } from '../input.js';

const RETRY_AFTER_MS: Ms = 5000;
/** When more than this waits to be written, the oldest lines are lost. */
const WAITING_CHARS_MAX = 4 * 1024 * 1024;
const NEWLINE = 10;

export class LastingFile extends Writable {
  readonly #name: string;
  readonly #options: Options & { path: string };
  readonly #onTrouble: (error: Error | null) => void;
  readonly #retryAfterMs: Ms;
  #file: RotatingFileStream | null = null;
  #error: Error | null = null;
  /** Does the file end within a line? A daemon that was killed may have left it so. */
  #isCut: boolean | null = null;
  #isIll = false;
  #isClosing = false;
  #retry: { timer: NodeJS.Timeout; go: () => void } | undefined;

  /** `onTrouble` is told once when nothing can be written, and with null when all is. Each text is whole lines. */
  constructor(
    name: string,
    options: Options & { path: string },
    onTrouble: (error: Error | null) => void,
    retryAfterMs = RETRY_AFTER_MS,
  ) {
    super({ decodeStrings: false });
    this.#name = name;
    this.#options = options;
    this.#onTrouble = onTrouble;
    this.#retryAfterMs = retryAfterMs;
  }

  /** Tries once more to write waiting lines; what cannot be written then is lost. */
  async close(): Promise<void> {
    clearTimeout(this.#retry?.timer);
    this.#retry?.go();
    this.#isClosing = true;
    await new Promise<void>((resolve) => this.end(() => resolve()));
  }

  override _write(text: string, encoding: BufferEncoding, done: () => void): void {
    if (this.#isIll && (this.#isClosing || this.writableLength > WAITING_CHARS_MAX)) return done();
    void this.#append(text).then((error) => {
      if (error === null) {
        if (this.#isIll) this.#onTrouble(null);
        this.#isIll = false;
        return done();
      }
      if (!this.#isIll) this.#onTrouble(error);
      this.#isIll = true;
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

  /** Null: the whole text is in the file. */
  async #append(text: string): Promise<Error | null> {
    const path = join(this.#options.path, this.#name);
    this.#isCut ??= await endsWithinLine(path);
    const error = await this.#write(this.#isCut ? `\n${text}` : text);
    this.#isCut = await endsWithinLine(path);
    return error ?? (this.#isCut ? new Error('ENOSPC: no space left on device, write') : null);
  }

  #write(text: string): Promise<Error | null> {
    const file = (this.#file ??= this.#open());
    return new Promise((resolve) => {
      // The stream's own error says more than what a write that it ends is told, and comes after it.
      file.write(text, (error) => setImmediate(() => resolve(error ? (this.#error ?? error) : null)));
    });
  }

  #open(): RotatingFileStream {
    closeToOthers(join(this.#options.path, this.#name));
    const file = createStream(this.#name, { ...this.#options, mode: 0o640 });
    this.#error = null;
    file.on('error', (error: Error) => {
      this.#error = error;
      if (this.#file === file) this.#file = null;
    });
    return file;
  }
}

/** False where there is no such file, or none that can be read: what is wrong with it is told by writing. */
async function endsWithinLine(path: string): Promise<boolean> {
  try {
    const file = await open(path, 'r');
    try {
      const { size } = await file.stat();
      const last = Buffer.alloc(1);
      const { bytesRead } = await file.read(last, 0, 1, Math.max(0, size - 1));
      return bytesRead === 1 && last[0] !== NEWLINE;
    } finally {
      await file.close();
    }
  } catch {
    return false;
  }
}

/** What is there keeps its mode otherwise. A device, such as /dev/null, is everybody's. */
function closeToOthers(path: string): void {
  try {
    const { mode } = lstatSync(path);
    if ((mode & constants.S_IFMT) === constants.S_IFREG && (mode & 0o007) !== 0) chmodSync(path, mode & 0o770);
  } catch {
    // The file does not exist yet, or belongs to another user.
  }
}
