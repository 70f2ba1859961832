/** Stores `leased.json` in the state directory, which lists those of the node's addresses that came from a lease. */
import { join } from 'node:path';
import { readRegularFileSync } from '../config/reading/bounded-file.js';
import { STORED_FORMAT } from '../config/reading/stored-format.js';
import { replaceFile } from '../config/replace-file.js';
import { assertKnownFormat } from '../host/startup-error.js';

export class LeasedAddressFile {
  readonly #path: string;
  readonly #onError: (error: Error) => void;
  #writes: Promise<void> = Promise.resolve();

  constructor(stateDir: string, onError: (error: Error) => void) {
    this.#path = join(stateDir, 'leased.json');
    this.#onError = onError;
  }

  /** A missing or damaged file lists nothing. Throws `StartupError` if the file has an unknown format. */
  read(): string[] {
    let record: { addresses?: unknown } | null;
    try {
      record = JSON.parse(readRegularFileSync(this.#path).toString()) as typeof record;
    } catch {
      return [];
    }
    assertKnownFormat(this.#path, record);
    const addresses: unknown[] = Array.isArray(record?.addresses) ? record.addresses : [];
    return addresses.filter((address) => typeof address === 'string');
  }

  write(addresses: readonly string[]): void {
    const text = `${JSON.stringify({ format: STORED_FORMAT, addresses })}\n`;
    this.#writes = this.#writes
      .then(() => replaceFile(this.#path, text, { ignoreExisting: true }))
      .catch(this.#onError);
  }

  close(): Promise<void> {
    return this.#writes;
  }
}
