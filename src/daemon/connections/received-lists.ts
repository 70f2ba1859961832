/** Stores the connection lists that a node may need after a takeover, within a fixed amount of memory. */

import type { ListPage } from './list-datagram.js';

export const STORED_BYTES_MAX = 8 << 20;
/** The memory that a page is assumed to take in addition to its entries. */
const PAGE_OVERHEAD_BYTES = 100;

export interface StoredPage {
  readonly entries: string;
  /** The position of the page's datagram among those of its source node. A higher number was sent later. */
  readonly order: number;
}

interface StoredList {
  source: string;
  isFinal: boolean;
  pages: Map<number, StoredPage>;
  /** The order and the page count of the newest datagram. */
  order: number;
  count: number;
}

const sizeOf = (page: Pick<StoredPage, 'entries'> | undefined): number =>
  page === undefined ? 0 : PAGE_OVERHEAD_BYTES + page.entries.length;

export class ReceivedLists {
  readonly #byPackage = new Map<string, StoredList[]>();
  #bytes = 0;

  /**
   * Stores a page, unless a newer one has replaced it. Returns false if there is no room. A final list is kept beside
   * the last regular one, because it lacks the sockets of programs that were killed behind a closed gate.
   */
  store(source: string, { package: name, isFinal, index, count, entries }: ListPage, order: number): boolean {
    if (!isFinal) this.discard(name, (list) => list.source === source && list.isFinal && list.order < order);
    const lists = this.#byPackage.get(name) ?? [];
    let list = lists.find((it) => it.source === source && it.isFinal === isFinal);
    if (list === undefined) {
      list = { source, isFinal, pages: new Map(), order, count };
      this.#byPackage.set(name, [...lists, list]);
    }
    if (order > list.order) {
      for (let gone = count; gone < list.count; gone++) this.#deletePage(list, gone);
      Object.assign(list, { order, count });
    }
    if (index >= list.count || (list.pages.get(index)?.order ?? -1) > order) return true;
    this.#deletePage(list, index);
    if (this.#bytes + sizeOf({ entries }) > STORED_BYTES_MAX) return false;
    list.pages.set(index, { entries, order });
    this.#bytes += sizeOf({ entries });
    return true;
  }

  /** Returns the names of the packages that have lists. */
  packages(): string[] {
    return [...this.#byPackage.keys()];
  }

  pagesOf(name: string): StoredPage[] {
    return (this.#byPackage.get(name) ?? []).flatMap(({ pages }) => [...pages.values()]);
  }

  /** Discards the package's lists that match, or all of them. */
  discard(name: string, matches: (list: Omit<StoredList, 'pages'>) => boolean = () => true): void {
    const kept = (this.#byPackage.get(name) ?? []).filter((list) => {
      if (!matches(list)) return true;
      for (const index of list.pages.keys()) this.#deletePage(list, index);
      return false;
    });
    if (kept.length > 0) this.#byPackage.set(name, kept);
    else this.#byPackage.delete(name);
  }

  #deletePage({ pages }: StoredList, index: number): void {
    this.#bytes -= sizeOf(pages.get(index));
    pages.delete(index);
  }
}
