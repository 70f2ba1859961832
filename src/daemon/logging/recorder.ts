/**
 * Writes the flight recording into the state directory. Past a certain size it goes on in a new file, which begins with a
 * snapshot.
 */
import { createWriteStream, openSync, readdirSync, rmSync, type WriteStream } from 'node:fs';
import { join } from 'node:path';

const FILE_BYTES_MAX = 64 * 1024 * 1024;
const FILES_KEPT = 4;
/** While a disk hangs, no more than this waits in memory. */
const WAITING_BYTES_MAX = FILE_BYTES_MAX / 4;
/** So long after an error a new file is begun: the old one lacks lines, and could not be replayed beyond them. */
const AGAIN_MS = 30_000;
const FILE_NAME = /^recording-\d{6}\.jsonl$/;

export class Recorder {
  readonly #stateDir: string;
  readonly #onFull: () => void;
  readonly #onTrouble: (error: Error | null) => void;
  #file: WriteStream | undefined;
  #bytes = 0;
  #again: NodeJS.Timeout | undefined;

  /**
   * `onFull`: a snapshot is wanted, which `begin` then takes. `onTrouble` is told each try that fails, and null when one goes
   * well.
   */
  constructor(stateDir: string, onFull: () => void, onTrouble: (error: Error | null) => void) {
    this.#stateDir = stateDir;
    this.#onFull = onFull;
    this.#onTrouble = onTrouble;
  }

  /**
   * Opens the next file with this first line, and removes the oldest ones. Returns its path; null where there is none to be
   * had.
   */
  begin(start: string): string | null {
    this.#file?.end();
    this.#file = undefined;
    this.#bytes = 0;
    try {
      const path = this.#nextPath();
      this.#file = createWriteStream(path, { fd: openSync(path, 'wx', 0o600) });
      const file = this.#file;
      let isWhole = false;
      file.on('error', (error) => {
        this.#giveUp(error, file);
        // Without its start nothing replays from it, and it would push an old one out.
        if (!isWhole) rmSync(path, { force: true });
      });
      this.#bytes = start.length;
      file.write(start, (error) => {
        isWhole = !error;
        if (isWhole) this.#onTrouble(null);
      });
      return path;
    } catch (error) {
      this.#giveUp(error as Error);
      return null;
    }
  }

  #giveUp(error: Error, file = this.#file): void {
    this.#onTrouble(error);
    file?.destroy();
    if (file === this.#file) this.#file = undefined;
    this.#again ??= setTimeout(() => {
      this.#again = undefined;
      this.#onFull();
    }, AGAIN_MS).unref();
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
    if ((this.#file?.writableLength ?? 0) > WAITING_BYTES_MAX) this.#giveUp(new Error('the disk takes no more'));
    this.#file?.write(lines);
    if (before < FILE_BYTES_MAX && this.#bytes >= FILE_BYTES_MAX) this.#onFull();
  }

  async close(): Promise<void> {
    clearTimeout(this.#again);
    await new Promise<void>((resolve) => (this.#file ? this.#file.end(() => resolve()) : resolve()));
  }
}
