/** Stores the lists in the state directory through which a daemon tells the next one what it has seen of the host. */

import { join } from 'node:path';
import { isText } from '../base/guards.js';
import { readRegularFileSync } from '../config/reading/bounded-file.js';
import { STORED_FORMAT } from '../config/reading/stored-format.js';
import { replaceFile } from '../config/replace-file.js';
import type { KnownDefaultRoute } from '../core/input.js';
import type { UsualRoundTrip } from '../core/reporting/link-status.js';
import { assertKnownFormat } from '../host/startup-error.js';

interface ListFormat<Item> {
  file: string;
  /** The field of the JSON object that holds the list. */
  field: string;
  isItem: (value: unknown) => value is Item;
}

/** Those of the node's addresses that came from a lease. */
export const LEASED_ADDRESSES: ListFormat<string> = { file: 'leased.json', field: 'addresses', isItem: isText };

export const DEFAULT_ROUTES: ListFormat<KnownDefaultRoute> = {
  file: 'default-routes.json',
  field: 'routes',
  isItem: (value): value is KnownDefaultRoute => {
    const { family, net, via } = (value ?? {}) as Record<string, unknown>;
    return (family === 4 || family === 6) && isText(net) && Array.isArray(via) && via.every(isText);
  },
};

export const ROUND_TRIPS: ListFormat<UsualRoundTrip> = {
  file: 'round-trips.json',
  field: 'paths',
  isItem: (value): value is UsualRoundTrip => {
    const { nic, far, roundTripMs } = (value ?? {}) as Record<string, unknown>;
    return isText(nic) && isText(far) && typeof roundTripMs === 'number' && roundTripMs >= 0;
  },
};

export class ListFile<Item> {
  readonly #path: string;
  readonly #format: ListFormat<Item>;
  readonly #onError: (error: Error) => void;
  #writes: Promise<void> = Promise.resolve();

  constructor(stateDir: string, format: ListFormat<Item>, onError: (error: Error) => void) {
    this.#path = join(stateDir, format.file);
    this.#format = format;
    this.#onError = onError;
  }

  /** A missing or damaged file lists nothing. Throws `StartupError` if the file has an unknown format. */
  read(): Item[] {
    let record: Record<string, unknown> | null;
    try {
      record = JSON.parse(readRegularFileSync(this.#path).toString()) as typeof record;
    } catch {
      return [];
    }
    assertKnownFormat(this.#path, record);
    const list = record?.[this.#format.field];
    return Array.isArray(list) ? list.filter(this.#format.isItem) : [];
  }

  write(items: readonly Item[]): void {
    const text = `${JSON.stringify({ format: STORED_FORMAT, [this.#format.field]: items })}\n`;
    this.#writes = this.#writes
      .then(() => replaceFile(this.#path, text, { ignoreExisting: true }))
      .catch(this.#onError);
  }

  close(): Promise<void> {
    return this.#writes;
  }
}
