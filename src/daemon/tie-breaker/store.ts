/**
 * Keeps the tie-breaker's register in one file, which is replaced atomically and synced before a write is answered. A
 * missing or damaged file is an empty register, which the nodes treat as a new voter (rule A6).
 */

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import {
  FRAME_MAX_BYTES,
  parseFields,
  parseRegister,
  randomVersion,
  type Operation,
  type Register,
  type Result,
} from '../../../drivers/arbiter/tie-breaker/protocol.js';
import { readRegularFileSync } from '../../config/reading/bounded-file.js';
import { STORED_FORMAT } from '../../config/reading/stored-format.js';
import { replaceFileSync, syncDirectory } from '../../config/replace-file.js';
import { makeFolder } from '../../host/folder.js';
import { assertKnownFormat } from '../../host/startup-error.js';

export const RECORD_FILE_NAME = 'tie-breaker.record';

const checksum = (text: string): string => createHash('sha256').update(text).digest('hex');

export class RegisterStore {
  readonly #path: string;
  readonly #cluster: string;
  readonly #log: (line: string) => void;
  #register: Register;
  /** The errno name of the last write, or null if it succeeded. */
  #writeError: string | null = null;

  /** Throws if the directory cannot be created, or the file exists and cannot be read or has an unknown format. */
  constructor(stateDir: string, cluster: string, log: (line: string) => void) {
    this.#path = join(stateDir, RECORD_FILE_NAME);
    this.#cluster = cluster;
    this.#log = log;
    makeFolder(stateDir, 0o700);
    // The previous process may have been killed between the rename and the sync.
    syncDirectory(stateDir);
    this.#register = this.#load() ?? { version: randomVersion(), value: null };
  }

  apply(operation: Operation): Result {
    const register = this.#register;
    if (operation.op === 'get') return { is: 'current', register };
    const { expect, next } = operation;
    // A node repeats a request whose answer is late, so the swap may already have been done.
    if (register.version === next.version && register.value === next.value) return { is: 'swapped' };
    if (register.version !== expect) return { is: 'current', register };
    try {
      this.#save(next);
    } catch (error) {
      const { code = 'EIO', message } = error as NodeJS.ErrnoException;
      if (code !== this.#writeError) {
        this.#log(`The tie-breaker cannot vote, because it cannot save its record: ${message}`);
      }
      this.#writeError = code;
      return { is: 'failed', code };
    }
    if (this.#writeError !== null) this.#log('The record can be saved again.');
    this.#writeError = null;
    this.#register = next;
    return { is: 'swapped' };
  }

  #load(): Register | null {
    let text: string;
    try {
      text = readRegularFileSync(this.#path, 2 * FRAME_MAX_BYTES).toString();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw error;
    }
    const [sum, json = ''] = text.split('\n');
    const fields = parseFields(json);
    assertKnownFormat(this.#path, fields);
    const register = sum === checksum(json) ? parseRegister(fields) : null;
    if (register !== null && fields['cluster'] === this.#cluster) return register;
    const why = register === null ? 'is damaged' : 'belongs to another cluster';
    this.#log(`${this.#path} ${why} and is ignored. The nodes will add this tie-breaker as a new voter.`);
    return null;
  }

  #save(register: Register): void {
    const json = JSON.stringify({ format: STORED_FORMAT, cluster: this.#cluster, ...register });
    replaceFileSync(this.#path, `${checksum(json)}\n${json}\n`, { ignoreExisting: true });
  }
}
