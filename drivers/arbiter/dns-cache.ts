/**
 * Looks up and remembers the addresses of the arbiter's hosts. Look-ups run on libuv's pool, which also syncs the durable
 * record. So only one look-up for each name runs at a time, and a silent name server cannot occupy the whole pool.
 */
import { lookup, type LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';

/** What was found is good for so long, and for want of a better one longer. */
const FRESH_MS = 60_000;

interface Known {
  addresses: LookupAddress[];
  at: number;
}

type Waiting = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void;

export class Names {
  readonly #known = new Map<string, Known>();
  readonly #waiting = new Map<string, Waiting[]>();

  /** To be given to net.connect and tls.connect as their `lookup`. */
  readonly lookup: LookupFunction = (host, options, callback) => {
    this.#find(host, (error, addresses) => {
      const [first] = addresses;
      if (first === undefined) callback(error ?? new Error(`${host} has no address`), '');
      else if (options.all) callback(null, addresses);
      else callback(null, first.address, first.family);
    });
  };

  /** Nobody answered there: the next connection begins with the next address. */
  turn(host: string): void {
    const known = this.#known.get(host);
    if (known) known.addresses = [...known.addresses.slice(1), ...known.addresses.slice(0, 1)];
  }

  #find(host: string, found: Waiting): void {
    const known = this.#known.get(host);
    if (known !== undefined) queueMicrotask(() => found(null, known.addresses));
    if (known !== undefined && performance.now() - known.at < FRESH_MS) return;
    const wait = known === undefined ? [found] : [];
    const others = this.#waiting.get(host);
    if (others !== undefined) return void others.push(...wait);
    this.#waiting.set(host, wait);
    lookup(host, { all: true }, (error, addresses) => {
      if (error === null) this.#known.set(host, { addresses, at: performance.now() });
      const waiting = this.#waiting.get(host) ?? [];
      this.#waiting.delete(host);
      for (const each of waiting) each(error, addresses ?? []);
    });
  }
}
