/**
 * Stores the durable record in `state.record` in the state directory, as two slots (state-slots.ts) that are
 * overwritten alternately in place. Each store is one synchronous write (O_DSYNC) to blocks that the file already has,
 * so it takes a single disk operation and succeeds on a full disk. A new file is created only for the first record, for
 * one that outgrows its slot, or after a failed overwrite. That file is synced and renamed, and its directory is
 * synced. All I/O runs on libuv's thread pool, so the engine thread never waits for a disk.
 */

import { closeSync, constants, fdatasyncSync, fstatSync, openSync, readFileSync } from 'node:fs';
import { access, open, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { assertRegularFile, READ_WITHOUT_WAITING } from '../../../src/config/reading/bounded-file.js';
import { replaceFile, syncDirectory } from '../../../src/config/replace-file.js';
import type { Input } from '../../../src/core/input.js';
import { TEST_WRITE_ID } from '../../../src/core/membership/peers/disk-test.js';
import {
  encodeNewSlotFile,
  planSlotWrite,
  decodeSlotFile,
  type StateFileSlotPosition,
  type StateFileSlotWrite,
} from './state-slots.js';

export type StateWriteCompletedInput = Extract<Input, { kind: 'persisted' }>;

export const STATE_FILE = 'state.record';
/** The flags for opening the record file. O_NOFOLLOW ensures that the target of a symbolic link is never written. */
const OVERWRITE_FLAGS = constants.O_RDWR | constants.O_DSYNC | constants.O_NOFOLLOW;
/** This many disk tests after a successful write change no data, which spares flash memory. */
const EMPTY_TESTS = 29;

interface PendingRecord {
  id: number;
  text: Buffer;
}

/** The open record file and the state of its slots. */
interface OpenRecordFile {
  file: FileHandle;
  slots: StateFileSlotPosition;
}

export class StateStore {
  readonly #directory: string;
  readonly #done: (input: StateWriteCompletedInput) => void;
  #opening: Promise<void> | null = null;
  #prepared = false;
  #opened: OpenRecordFile | null = null;
  #waiting: PendingRecord | null = null;
  #busy = false;
  #emptyTestsLeft = 0;
  #writing: Promise<void> | null = null;

  /**
   * `done` is called when a write of the node's state has succeeded or failed. That result also applies to any older
   * queued writes that it replaced.
   */
  constructor(directory: string, done: (input: StateWriteCompletedInput) => void) {
    this.#directory = directory;
    this.#done = done;
  }

  /**
   * Opens the state file in advance, so that the first write is as fast as later ones. Call this only after the stored
   * state has been read, because nothing may be written during that read.
   */
  prepare(): Promise<void> {
    return (this.#opening ??= this.#openExisting().finally(() => (this.#prepared = true)));
  }

  /**
   * Queues the node's current persistent state for writing. Of the versions that arrive while the disk is busy, only
   * the newest is written.
   */
  store(id: number, record: unknown): void {
    this.#waiting = { id, text: Buffer.from(JSON.stringify(record)) };
    if (!this.#busy) this.#writing = this.#writeAll();
  }

  /** Closes the file once all pending writes are done. */
  async close(): Promise<void> {
    await this.#opening;
    await this.#writing;
    await this.#opened?.file.close();
    this.#opened = null;
  }

  /** Opens the existing file. If it cannot be read, the next write replaces it. */
  async #openExisting(): Promise<void> {
    let file: FileHandle | undefined;
    try {
      file = await open(join(this.#directory, STATE_FILE), OVERWRITE_FLAGS);
      assertRegularFile(STATE_FILE, await file.stat());
      const found = decodeSlotFile(await file.readFile());
      if ('wrong' in found) return await file.close();
      this.#opened = { file, slots: found.slots };
      // The same record is written again as a warm-up, so that the first failover waits neither for V8's compiler nor
      // for the disk's cache.
      await this.#overwrite(this.#opened, planSlotWrite(found.slots, found.text)!);
    } catch {
      await file?.close().catch(() => undefined);
      this.#opened = null;
    }
  }

  async #writeAll(): Promise<void> {
    this.#busy = true;
    if (!this.#prepared) await this.prepare();
    for (let next = this.#next(); next !== null; next = this.#next()) {
      const isSpared = next.id === TEST_WRITE_ID && this.#emptyTestsLeft > 0 && (await this.#passesEmptyTest());
      const failed = isSpared ? undefined : await captureFailure(this.#write(next.text));
      if (isSpared) this.#emptyTestsLeft--;
      else this.#emptyTestsLeft = failed ? 0 : EMPTY_TESTS;
      this.#done({ kind: 'persisted', id: next.id, ...(failed && { failed }) });
    }
    this.#busy = false;
  }

  /** An empty write still waits for a frozen file system, and a sync for a disk with a write cache. */
  async #passesEmptyTest(): Promise<boolean> {
    const { file } = this.#opened!;
    try {
      await access(join(this.#directory, STATE_FILE), constants.W_OK);
      await file.write(Buffer.alloc(1), 0, 0, 0);
      await file.datasync();
      return (await file.stat()).nlink > 0;
    } catch {
      return false;
    }
  }

  #next(): PendingRecord | null {
    const next = this.#waiting;
    this.#waiting = null;
    return next;
  }

  async #write(text: Buffer): Promise<void> {
    const write = this.#opened && planSlotWrite(this.#opened.slots, text);
    if (this.#opened === null || write === null) return this.#makeFile(text);
    try {
      // If the file was deleted, the write succeeds but could never be read back, so a new file is created.
      if (await this.#overwrite(this.#opened, write)) return;
    } catch {
      // The cause may be a bad block or a full copy-on-write file system. Writing a new file may still work.
    }
    return this.#makeFile(text);
  }

  /** Overwrites one slot in place. Returns false if the file has been deleted. */
  async #overwrite(opened: OpenRecordFile, { at, bytes, slots }: StateFileSlotWrite): Promise<boolean> {
    // The write's sequence number is used up even if the write fails. The file's other slot remains the newest until
    // the write succeeds.
    opened.slots = { ...opened.slots, write: slots.write };
    const [, { nlink }] = await Promise.all([writeAt(opened.file, bytes, at), opened.file.stat()]);
    opened.slots = slots;
    return nlink > 0;
  }

  async #makeFile(text: Buffer): Promise<void> {
    const path = join(this.#directory, STATE_FILE);
    const { bytes, slots } = encodeNewSlotFile(text, (this.#opened?.slots.write ?? 0) + 1);
    await replaceFile(path, bytes, { ignoreExisting: true });
    const file = await open(path, OVERWRITE_FLAGS);
    const old = this.#opened?.file;
    this.#opened = { file, slots };
    await old?.close();
  }
}

async function captureFailure(writing: Promise<void>): Promise<StateWriteCompletedInput['failed']> {
  try {
    await writing;
    return undefined;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return { code: code ?? 'EUNKNOWN', text: message };
  }
}

async function writeAt(file: FileHandle, bytes: Buffer, at: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const { bytesWritten } = await file.write(bytes, done, bytes.length - done, at + done);
    done += bytesWritten;
  }
}

export interface StateReadResult {
  /** The node's persisted term, vote and cluster state, or null if there is none or it cannot be trusted. */
  durable: unknown;
  damaged: boolean;
  /** The reason why the record cannot be trusted, for the log. */
  damage?: string;
}

/**
 * Reads the node's persisted state synchronously and never throws. An unreadable file counts as damaged, so the node
 * becomes a new voter (rule P2). The file is then synced, because a killed daemon may have left it only in the page
 * cache, and no message may depend on state that is not on disk (rule P1).
 */
export function readDurableState(directory: string): StateReadResult {
  const path = join(directory, STATE_FILE);
  let file: number | undefined;
  try {
    file = openSync(path, READ_WITHOUT_WAITING);
    assertRegularFile(path, fstatSync(file));
    const found = decodeSlotFile(readFileSync(file));
    fdatasyncSync(file);
    syncDirectory(directory);
    if ('text' in found) return { durable: JSON.parse(found.text.toString()), damaged: false };
    return { durable: null, damaged: true, damage: `${path} is damaged: ${found.wrong}` };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return { durable: null, damaged: false };
    return { durable: null, damaged: true, damage: `${path} cannot be read: ${message}` };
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
