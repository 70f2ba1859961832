/**
 * The sender's list of one package's connections. A connection stays on the same page for as long as it is open, so a
 * change affects only one page, and the pages of long-lived connections are rarely sent.
 */

import type { ConnectionKey } from '../../../drivers/linux/connections/connection-key.js';
import { encodeEntries, entryBytes, PAGE_BYTES_MAX, PAGES_MAX, type ListPage } from './list-datagram.js';

/** A changed page is sent this many times, because datagrams are not acknowledged. */
const SENDS_PER_CHANGE = 2;

interface Page {
  keys: Set<ConnectionKey>;
  bytes: number;
  sendsLeft: number;
}

export class PagedList {
  readonly package: string;
  readonly #isFinal: boolean;
  readonly #pages: Page[] = [];
  /** The page of each connection, and the number of the last listing that contained it. */
  readonly #entries = new Map<ConnectionKey, { page: Page; listing: number }>();
  #listing = 0;
  #listed = 0;
  /** The pages before this one are full. */
  #firstWithRoom = 0;

  constructor(name: string, isFinal: boolean) {
    this.package = name;
    this.#isFinal = isFinal;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Records that the current listing contains the connection. A new one is added only if `mayGrow` is true. */
  see(key: ConnectionKey, mayGrow = true): 'known' | 'added' | 'refused' {
    const known = this.#entries.get(key);
    if (known !== undefined) {
      if (known.listing !== this.#listing) this.#listed++;
      known.listing = this.#listing;
      return 'known';
    }
    const page = mayGrow ? this.#pageWithRoom(entryBytes(key)) : undefined;
    if (page === undefined) return 'refused';
    page.keys.add(key);
    page.bytes += entryBytes(key);
    page.sendsLeft = SENDS_PER_CHANGE;
    this.#entries.set(key, { page, listing: this.#listing });
    this.#listed++;
    return 'added';
  }

  /** Ends a listing, and removes the connections that it did not contain. */
  endListing(): void {
    if (this.#listed < this.#entries.size) {
      this.#entries.forEach(({ page, listing }, key) => {
        if (listing === this.#listing) return;
        this.#entries.delete(key);
        page.keys.delete(key);
        page.bytes -= entryBytes(key);
        page.sendsLeft = SENDS_PER_CHANGE;
      });
    }
    this.#listing++;
    this.#listed = 0;
    this.#firstWithRoom = 0;
  }

  /** Makes every page due once more, for receivers that have missed some. */
  repeat(): void {
    for (const page of this.#pages) page.sendsLeft = Math.max(1, page.sendsLeft);
  }

  /** Returns the pages that are due. Each is encoded only when its function is called, which spreads the work. */
  takeDuePages(): (() => ListPage)[] {
    const pages = this.#pages;
    const due = pages.flatMap((page, index) => {
      if (page.sendsLeft === 0) return [];
      page.sendsLeft--;
      const place = { package: this.package, isFinal: this.#isFinal, index, count: pages.length };
      return () => ({ ...place, entries: encodeEntries(page.keys) });
    });
    while (pages.at(-1)?.bytes === 0 && pages.at(-1)!.sendsLeft === 0) pages.pop();
    this.#firstWithRoom = Math.min(this.#firstWithRoom, pages.length);
    return due;
  }

  #pageWithRoom(bytes: number): Page | undefined {
    for (; this.#firstWithRoom < PAGES_MAX; this.#firstWithRoom++) {
      const page = (this.#pages[this.#firstWithRoom] ??= { keys: new Set(), bytes: 0, sendsLeft: 0 });
      if (page.bytes + bytes <= PAGE_BYTES_MAX) return page;
    }
    return undefined;
  }
}
