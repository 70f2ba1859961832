/**
 * Stores configuration texts by ID, and the record of revisions, in the root-only `files` directory of the state
 * directory.
 */

import { mkdir, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { configTextId, withRollbackFromLog, type RevisionRecord } from '../../base/configured/revision-record.js';
import type { ConfigTextId } from '../../base/configured/revision.js';
import { readRegularFile, readRegularFileSync } from '../../config/reading/bounded-file.js';
import { replaceFile } from '../../config/replace-file.js';

const RECORD = 'record.json';
/** A configuration text that belongs to no revision is kept this long, because it may be about to be applied. */
const UNREFERENCED_KEEP_MS = 3_600_000;

export class RevisionStore {
  readonly #folder: string;

  constructor(stateDir: string) {
    this.#folder = join(stateDir, 'files');
  }

  /**
   * Reads the record of configuration revisions. Returns null if it is missing or damaged, in which case the node
   * starts with the configuration file on disk. Throws if permission is denied.
   */
  record(): RevisionRecord | null {
    try {
      const record = JSON.parse(readRegularFileSync(join(this.#folder, RECORD)).toString()) as RevisionRecord | null;
      return record?.version === 1 && typeof record.running?.id === 'string' && Array.isArray(record.log)
        ? withRollbackFromLog(record)
        : null;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EACCES') throw error;
      return null;
    }
  }

  /** Reads the text with this ID, or returns null if it is missing or damaged. */
  async text(id: ConfigTextId): Promise<string | null> {
    const text = await readRegularFile(this.#pathOf(id))
      .then(String)
      .catch(() => null);
    return text !== null && configTextId(text) === id ? text : null;
  }

  /** Stores a text, and resolves once it is on disk. Throws `ErrnoException`. */
  async writeText(text: string): Promise<void> {
    if ((await this.text(configTextId(text))) !== null) return;
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await replaceFile(this.#pathOf(configTextId(text)), text);
  }

  /**
   * Stores the record of configuration revisions durably, and removes the configuration texts that are no longer
   * needed. Throws `ErrnoException`.
   */
  async writeRecord(record: RevisionRecord): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await replaceFile(join(this.#folder, RECORD), JSON.stringify(record));
    const needed = [record.running.id, record.running.fallback, ...record.log.map(({ id }) => id)];
    for (const name of await readdir(this.#folder)) {
      if (name === RECORD || needed.some((id) => name === `${id}.yaml`)) continue;
      const path = join(this.#folder, name);
      if (Date.now() - (await stat(path)).mtimeMs > UNREFERENCED_KEEP_MS) await rm(path, { force: true });
    }
  }

  #pathOf(id: ConfigTextId): string {
    return join(this.#folder, `${id}.yaml`);
  }
}
