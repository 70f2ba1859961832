/** The revisions of the cluster file that this node has taken, from its state directory. No daemon is needed. */
import { join } from 'node:path';
import type { Logged } from '../daemon/file-record.js';
import { Shelf } from '../daemon/shelf.js';
import { EXIT, Failure } from './command.js';

export class History {
  /** The oldest first. */
  readonly revisions: readonly Logged[];
  readonly #shelf: Shelf;

  /** Throws Failure. */
  constructor(stateDir: string) {
    this.#shelf = new Shelf(stateDir);
    try {
      this.revisions = this.#shelf.record()?.log ?? [];
    } catch {
      throw new Failure(
        `${join(stateDir, 'files')} may not be read by this user: cluster files may hold passwords\nrun this as root`,
      );
    }
  }

  /** Absent: the newest. Throws Failure. */
  revision(number?: number): Logged {
    const found = number === undefined ? this.revisions.at(-1) : this.revisions.find((it) => it.number === number);
    if (found !== undefined) return found;
    if (this.revisions.length === 0) throw new Failure('no cluster file was applied yet, so there are no revisions');
    const known = this.revisions.map((it) => it.number).join(', ');
    throw new Failure(`this node has no revision ${number}; it has ${known}`, EXIT.usage);
  }

  /** Throws Failure. */
  async text({ number, id }: Logged): Promise<string> {
    const text = await this.#shelf.text(id);
    if (text === null)
      throw new Failure(`the text of revision ${number} is not in this node's state directory; try another node`);
    return text;
  }
}
