/**
 * Tracks the keys for reading and writing the arbiter disks during a cluster key rotation. They are kept in batond
 * rather than in the I/O process, because a restarted I/O process could not recover earlier keys from the key file.
 */

import { statSync } from 'node:fs';
import { readClusterKeys } from '../../../src/config/key.js';
import { deriveDiskKey } from './layout.js';

export class ArbiterDiskHmacKeys {
  readonly #path: string;
  /** The cluster keys, in hex. */
  #clusterKeys: readonly string[] = [];
  #fileSignature = '';
  #diskKeys: readonly Buffer[] = [];

  /** `clusterKeys` lists the keys in hex, with the oldest first. */
  constructor(clusterKeys: readonly string[], keyFile: string) {
    this.#path = keyFile;
    this.#setClusterKeys(clusterKeys);
  }

  /** Returns all disk keys, including retired ones, because some records on the disks may still be signed with them. */
  get all(): readonly Buffer[] {
    return this.#diskKeys;
  }

  /**
   * Reloads the key file if it has changed. The file is ignored if it is unreadable or contains none of the current
   * keys.
   */
  reloadKeyFile(): void {
    try {
      // The ctime is compared too, because a `chmod` may have made the file readable.
      const { ino, mtimeMs, ctimeMs, size } = statSync(this.#path);
      const read = [ino, mtimeMs, ctimeMs, size].join(' ');
      if (read === this.#fileSignature) return;
      this.#fileSignature = read;
      const found = readClusterKeys(this.#path).map((key) => Buffer.from(key).toString('hex'));
      if (found.some((key) => this.#clusterKeys.includes(key))) this.#setClusterKeys(found);
    } catch {
      // The error is ignored, because batond reports problems with its key file elsewhere.
    }
  }

  #setClusterKeys(clusterKeys: readonly string[]): void {
    this.#clusterKeys = clusterKeys;
    const fresh = clusterKeys.map((key) => deriveDiskKey(Buffer.from(key, 'hex')));
    this.#diskKeys = [...fresh, ...this.#diskKeys.filter((old) => !fresh.some((key) => key.equals(old)))];
  }
}
