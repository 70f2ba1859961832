/** Manages the cluster key files in a scenario run. Each node has its own file, as it would on a separate machine. */

import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../src/config/replace-file.js';

export class LabKeyFiles {
  readonly #folder: string;
  readonly #keys = { own: randomBytes(32), other: randomBytes(32) };

  /** `folder` must already contain a directory for each node. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Writes a node's key file and returns its path. With `isOther`, the node gets a different key than the other nodes. */
  async install(node: string, isOther: boolean): Promise<string> {
    const key = isOther ? this.#keys.other : this.#keys.own;
    await writeFile(this.#pathOf(node), key.toString('hex') + '\n', { mode: 0o600 });
    return this.#pathOf(node);
  }

  /** Copies one node's key file to another node. As with rsync, a new file replaces the old one. */
  async copy(from: string, to: string): Promise<void> {
    await replaceFile(this.#pathOf(to), await readFile(this.#pathOf(from)), { ignoreExisting: true, volatile: true });
  }

  #pathOf(node: string): string {
    return join(this.#folder, node, 'cluster.key');
  }
}
