/** The main thread's part in a change of the cluster file: it has the texts, has them read, and keeps the disk in step with what runs. */
import { readFile, stat } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  belongsOnDisk,
  diskState,
  idOf,
  startingFile,
  withKeyOf,
  withRunning,
  type FileRecord,
} from './file-record.js';
import { Shelf } from './shelf.js';
import type { FileAction } from '../action.js';
import type { DiskFile } from '../client/document.js';
import { replaceFile } from '../config/replace-file.js';
import { textOf } from '../config/text-file.js';
import { PARCEL_MAX } from '../frame/letter.js';
import type { Input } from '../input.js';
import type { FileReading, RunningFile, TextId } from '../revision.js';
import { keepReading } from './last-reading.js';
import type { Ready } from './preflight.js';
import { askReader, type Reading } from './reader.js';

/** So many texts stay in memory: that of a plan, of a trial, of going back, and of a second operator. */
const HELD_MAX = 6;
const LOOK_WITHIN_MS = 500;

export interface FileKeeperOptions {
  config: string;
  runDir: string;
  stateDir: string;
  ready: Ready;
  keys: () => readonly Uint8Array[];
  take: (input: Input & { kind: 'file-read' | 'file-taken' }) => void;
  /** The main thread's own parts follow that file. */
  follow: (reading: Reading) => void;
  /** The daemon begins anew. */
  restart: () => void;
  /** Null: all is written again. */
  trouble: (error: Error | null) => void;
}

export class FileKeeper {
  /** What runs. */
  reading: Reading;
  readonly #options: FileKeeperOptions;
  readonly #shelf: Shelf;
  #record: FileRecord;
  /** The newest last. A full disk must not keep a node from taking what is committed. */
  readonly #held = new Map<TextId, Pick<Reading, 'text'> & Partial<Reading>>();
  /** One write after the other. */
  #writing: Promise<unknown> = Promise.resolve();

  constructor(options: FileKeeperOptions) {
    const { cluster, text, shown, record } = options.ready;
    this.#options = options;
    this.#shelf = new Shelf(options.stateDir);
    this.#record = record;
    this.reading = { cluster, text, shown };
    // The daemon before may have ended before it had written it.
    if (record.running.revision !== null && belongsOnDisk(record.running)) void this.#write();
  }

  /** An operator hands it to this node. */
  hold(text: string, read?: Omit<Reading, 'text'>): TextId {
    const id = idOf(text);
    const known = this.#held.get(id);
    this.#held.delete(id);
    this.#held.set(id, { ...known, text, ...read });
    if (this.#held.size > HELD_MAX) this.#held.delete(this.#held.keys().next().value!);
    return id;
  }

  perform(action: FileAction): void {
    if (action.kind === 'read-file') {
      const { id, parcel } = action;
      void this.#read(id, parcel).then((reading) => this.#options.take({ kind: 'file-read', id, reading }));
    } else if (action.kind === 'take-file') void this.#take(action.file, action.restarts);
    else void this.#note(action.file);
  }

  /** How the file on the disk stands to what runs. Null: it cannot be read, or its disk hangs. */
  async onDisk(): Promise<DiskFile | null> {
    const text = await Promise.race([this.#diskText(), sleep(LOOK_WITHIN_MS, null, { ref: false })]);
    if (text === null) return null;
    const record = this.#record;
    const state = diskState(record, idOf(text));
    const isNext = startingFile(record, idOf(text)).id !== record.running.id;
    return {
      state,
      ...(state === 'edited' && { isOfOlder: record.onDisk !== record.running.id, runsAtRestart: isNext }),
    };
  }

  /** Tries again what could not be written. */
  async rewrite(): Promise<void> {
    if (this.#record.running.revision !== null) await this.#write();
  }

  /** Resolves when all is on the disk that can be. */
  async close(): Promise<void> {
    await this.#writing;
  }

  async #diskText(): Promise<string | null> {
    const { config } = this.#options;
    // A pipe can be read only once.
    const read = stat(config).then((found) => (found.isFile() ? readFile(config).then(textOf) : null));
    return read.catch(() => null);
  }

  async #textOf(id: TextId): Promise<string | null> {
    if (id === this.#record.running.id) return this.reading.text;
    return this.#held.get(id)?.text ?? this.#shelf.text(id);
  }

  async #read(id: TextId, brought: string | undefined): Promise<FileReading | null> {
    const { pack, unpack } = await import('./parcel.js');
    const keys = this.#options.keys();
    const text = brought === undefined ? await this.#textOf(id) : unpack(brought, keys);
    if (text === null || idOf(text) !== id) return null;
    const parcel = pack(text, keys);
    const question = {
      ask: 'check',
      text,
      running: this.reading.cluster,
      node: this.#options.ready.node,
      looksAtHost: true,
    } as const;
    const failed = (error: Error): { problems: string[]; warnings: string[]; read: null } => ({
      problems: [`the file could not be checked: ${error.message.split('\n')[0]}`],
      warnings: [],
      read: null,
    });
    const { problems, warnings, read } = await askReader(question).catch(failed);
    this.hold(text, read ?? undefined);
    if (parcel.length > PARCEL_MAX)
      problems.push(`the file takes ${parcel.length} bytes when it is packed, and ${PARCEL_MAX} can be sent`);
    // The text that runs is the one to go back to.
    if (read !== null)
      await this.#inTurn(() => this.#putAll([text, this.reading.text])).catch((error: Error) =>
        problems.push(`the state directory takes nothing: ${error.message}`),
      );
    return { parcel, problems, warnings, change: read?.change ?? null };
  }

  async #putAll(texts: readonly string[]): Promise<void> {
    for (const text of texts) await this.#shelf.put(text);
  }

  /** The engine does not wait for the disk: a daemon that starts with the file before has no lease, and takes this one anew. */
  async #take(file: RunningFile, restarts: boolean): Promise<void> {
    const { take, follow, restart } = this.#options;
    const { text, cluster, shown } = this.#held.get(file.id) ?? {};
    const reading = text !== undefined && cluster && shown !== undefined ? { text, cluster, shown } : null;
    if (reading !== null) {
      this.hold(this.reading.text);
      this.reading = reading;
    }
    if (reading === null || restarts) {
      if (reading !== null) await this.#note(file);
      return restart();
    }
    follow(reading);
    take({ kind: 'file-taken', cluster: reading.cluster, file });
    await this.#note(file);
  }

  #note(file: RunningFile): Promise<void> {
    this.#record = withRunning(this.#record, file, new Date().toISOString());
    return this.#write();
  }

  #write(): Promise<void> {
    const { trouble } = this.#options;
    return this.#inTurn(() => this.#writeAll()).then(() => trouble(null), trouble);
  }

  /** The record first: with it a restart runs the right text, whatever becomes of the file. */
  async #writeAll(): Promise<void> {
    const { reading } = this;
    const { running } = this.#record;
    await this.#shelf.put(reading.text);
    await this.#shelf.keep(this.#record);
    const found = await this.#diskText();
    if (found === null || !belongsOnDisk(running) || this.#record.onDisk === running.id) return;
    const state = diskState({ ...this.#record, running }, idOf(found));
    if (state === 'edited') return;
    if (state === 'old') await replaceFile(this.#options.config, withKeyOf(found, reading.text));
    this.#record = { ...this.#record, onDisk: running.id };
    await this.#shelf.keep(this.#record);
    await this.#readAhead();
  }

  /** For the next start, which may have only the lease. If this fails, that start reads the file itself. */
  async #readAhead(): Promise<void> {
    const { config, runDir } = this.#options;
    const reading = await askReader({ ask: 'file', path: config }).catch(() => null);
    if (reading !== null) keepReading(runDir, reading);
  }

  #inTurn<T>(write: () => Promise<T>): Promise<T> {
    const done = this.#writing.then(write);
    this.#writing = done.catch(() => undefined);
    return done;
  }
}
