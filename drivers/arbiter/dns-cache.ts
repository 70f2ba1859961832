/**
 * Resolves and caches the addresses of the arbiter's hosts. DNS lookups run on libuv's thread pool, which also syncs
 * the durable state to disk. Only one lookup per name runs at a time, so that an unresponsive name server cannot occupy
 * the whole pool.
 */

import { lookup, type LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';

/** A cached DNS result is refreshed after this time, but stays in use until a newer one arrives. */
const FRESH_MS = 60_000;

interface CacheEntry {
  addresses: LookupAddress[];
  at: number;
}

type LookupCallback = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void;

export class DnsCache {
  readonly #known = new Map<string, CacheEntry>();
  readonly #waiting = new Map<string, LookupCallback[]>();

  /** The function to pass as the `lookup` option of `net.connect` and `tls.connect`. */
  readonly lookup: LookupFunction = (host, options, callback) => {
    this.#find(host, (error, addresses) => {
      const [first] = addresses;
      if (first === undefined) callback(error ?? new Error(`the host name ${host} does not resolve to an address`), '');
      else if (options.all) callback(null, addresses);
      else callback(null, first.address, first.family);
    });
  };

  /** Makes the next connection to the host start with its next address, after the current address did not answer. */
  rotateAddresses(host: string): void {
    const known = this.#known.get(host);
    if (known) known.addresses = [...known.addresses.slice(1), ...known.addresses.slice(0, 1)];
  }

  #find(host: string, found: LookupCallback): void {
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
