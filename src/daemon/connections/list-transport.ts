/** Exchanges the pages of connection lists with the other nodes, at a limited rate. */

import { findPackage } from '../../base/lookup.js';
import type { Ms } from '../../base/time.js';
import type { Node } from '../../core/node.js';
import { LIST_DATAGRAM, type ListPage } from './list-datagram.js';
import { PeerChannel, type OutgoingDatagram, type PeerChannelOptions, type Recipient } from './peer-channel.js';

/** At most this many datagrams are sent in each interval, which is 15 Mbit/s, so that heartbeats never queue for long. */
const DATAGRAMS_AT_ONCE = 16;
const SEND_INTERVAL_MS: Ms = 10;

export class ListTransport {
  readonly #node: Node;
  readonly #options: PeerChannelOptions;
  readonly #channel: PeerChannel<ListPage>;
  readonly #queue: (() => ListPage)[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(node: Node, options: PeerChannelOptions) {
    this.#node = node;
    this.#options = options;
    this.#channel = new PeerChannel(node, LIST_DATAGRAM, options);
  }

  get isIdle(): boolean {
    return this.#queue.length === 0;
  }

  /** Returns the peers that can be reached and whose version understands connection lists. */
  recipients(): Recipient[] {
    return this.#channel.recipients();
  }

  /** Queues pages for the other nodes of their packages. */
  send(pages: readonly (() => ListPage)[]): void {
    for (const page of pages) this.#queue.push(page);
    if (!this.isIdle) this.#timer ??= setTimeout(() => this.#sendSome(), 0);
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#queue.length = 0;
  }

  /** Returns the page in a datagram from the IP address `from`, or counts the datagram as dropped and returns null. */
  receive(from: string, bytes: Uint8Array): { source: string; page: ListPage; order: number } | null {
    const received = this.#channel.receive(from, bytes);
    return received && { source: received.source, page: received.message, order: received.order };
  }

  #sendSome(): void {
    const recipients = this.recipients();
    const datagrams: OutgoingDatagram[] = [];
    for (let pages = 0; pages < DATAGRAMS_AT_ONCE && datagrams.length < DATAGRAMS_AT_ONCE && !this.isIdle; pages++) {
      const page = this.#queue.shift()!();
      const nodes = findPackage(this.#node.cluster, page.package)?.nodes ?? [];
      for (const recipient of recipients) {
        if (nodes.includes(recipient.node)) datagrams.push(this.#channel.seal(page, recipient));
      }
    }
    this.#options.send(datagrams);
    this.#timer = this.isIdle ? undefined : setTimeout(() => this.#sendSome(), SEND_INTERVAL_MS);
  }
}
