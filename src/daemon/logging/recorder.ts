/**
 * Writes the flight recording to the state directory. When a file reaches its size limit, the recording continues in a
 * new file that begins with a snapshot.
 */

import { createWriteStream, openSync, readdirSync, rmSync, type WriteStream } from 'node:fs';
import { join } from 'node:path';

const FILE_BYTES_MAX = 64 * 1024 * 1024;
const FILES_KEPT = 4;
/** The maximum number of bytes buffered in memory while the disk hangs. */
const WAITING_BYTES_MAX = FILE_BYTES_MAX / 4;
/** A new file is started this long after a write error, because the old one has a gap and cannot be replayed past it. */
const RETRY_DELAY_MS = 30_000;
const FILE_NAME = /^recording-\d{6}\.jsonl$/;

export class FlightRecorder {
  readonly #stateDir: string;
  readonly #onFull: () => void;
  readonly #onWriteError: (error: Error | null) => void;
  #file: WriteStream | undefined;
  #bytes = 0;
  #retryTimer: NodeJS.Timeout | undefined;

  /**
   * `onFull` requests a snapshot, which must then be passed to `begin`. `onWriteError` receives each failed attempt's
   * error, and null after a success.
   */
  constructor(stateDir: string, onFull: () => void, onWriteError: (error: Error | null) => void) {
    this.#stateDir = stateDir;
    this.#onFull = onFull;
    this.#onWriteError = onWriteError;
  }

  /**
   * Opens the next file with this first line, and removes the oldest files. Returns the new file's path, or null if it
   * cannot be created.
   */
  begin(start: string): string | null {
    this.#file?.end();
    this.#file = undefined;
    this.#bytes = 0;
    try {
      const path = this.#nextPath();
      this.#file = createWriteStream(path, { fd: openSync(path, 'wx', 0o600) });
      const file = this.#file;
      let hasFirstLine = false;
      file.on('error', (error) => {
        this.#giveUp(error, file);
        // Delete a recording file whose first line could not be written, because it cannot be replayed and would
        // displace an older, useful one.
        if (!hasFirstLine) rmSync(path, { force: true });
      });
      this.#bytes = start.length;
      file.write(start, (error) => {
        hasFirstLine = !error;
        if (hasFirstLine) this.#onWriteError(null);
      });
      return path;
    } catch (error) {
      this.#giveUp(error as Error);
      return null;
    }
  }

  #giveUp(error: Error, file = this.#file): void {
    this.#onWriteError(error);
    file?.destroy();
    if (file === this.#file) this.#file = undefined;
    this.#retryTimer ??= setTimeout(() => {
      this.#retryTimer = undefined;
      this.#onFull();
    }, RETRY_DELAY_MS).unref();
  }

  #nextPath(): string {
    const kept = readdirSync(this.#stateDir)
      .filter((file) => FILE_NAME.test(file))
      .sort();
    const number = Number(kept.at(-1)?.slice('recording-'.length, -'.jsonl'.length) ?? 0) + 1;
    for (const old of kept.slice(0, Math.max(0, kept.length - FILES_KEPT + 1))) rmSync(join(this.#stateDir, old));
    return join(this.#stateDir, `recording-${String(number).padStart(6, '0')}.jsonl`);
  }

  add(lines: string): void {
    const before = this.#bytes;
    this.#bytes += lines.length;
    if ((this.#file?.writableLength ?? 0) > WAITING_BYTES_MAX) {
      this.#giveUp(new Error('the disk is not accepting writes fast enough'));
    }
    this.#file?.write(lines);
    if (before < FILE_BYTES_MAX && this.#bytes >= FILE_BYTES_MAX) this.#onFull();
  }

  async close(): Promise<void> {
    clearTimeout(this.#retryTimer);
    await new Promise<void>((resolve) => (this.#file ? this.#file.end(() => resolve()) : resolve()));
  }
}
