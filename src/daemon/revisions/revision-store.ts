/** The folder `files` of the state directory: the texts of cluster files by their ids, and the record of them. For root alone. */
import { mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../config/replace-file.js';
import type { TextId } from '../revision.js';
import { idOf, type FileRecord } from './file-record.js';

const RECORD = 'record.json';
/** A text that no revision has is kept for so long: it may be about to be applied. */
const LOOSE_MS = 3_600_000;

export class Shelf {
  readonly #folder: string;

  constructor(stateDir: string) {
    this.#folder = join(stateDir, 'files');
  }

  /** Null: there is none, or it is damaged: then the node begins with the file on its disk. Throws where it may not be read. */
  record(): FileRecord | null {
    try {
      const record = JSON.parse(readFileSync(join(this.#folder, RECORD), 'utf8')) as FileRecord | null;
      return record?.version === 1 && typeof record.running?.id === 'string' && Array.isArray(record.log)
        ? record
        : null;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EACCES') throw error;
      return null;
    }
  }

  /** Null: it is not there, or damaged. */
  async text(id: TextId): Promise<string | null> {
    const text = await readFile(this.#pathOf(id), 'utf8').catch(() => null);
    return text !== null && idOf(text) === id ? text : null;
  }

  /** On the disk when it resolves. Throws ErrnoException. */
  async put(text: string): Promise<void> {
    if ((await this.text(idOf(text))) !== null) return;
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await replaceFile(this.#pathOf(idOf(text)), text);
  }

  /** As `put`. Removes the texts that nobody needs any more. */
  async keep(record: FileRecord): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await replaceFile(join(this.#folder, RECORD), JSON.stringify(record));
    const needed = [record.running.id, record.running.fallback, ...record.log.map(({ id }) => id)];
    for (const name of await readdir(this.#folder)) {
      if (name === RECORD || needed.some((id) => name === `${id}.yaml`)) continue;
      const path = join(this.#folder, name);
      if (Date.now() - (await stat(path)).mtimeMs > LOOSE_MS) await rm(path, { force: true });
    }
  }

  #pathOf(id: TextId): string {
    return join(this.#folder, `${id}.yaml`);
  }
}
