/**
 * Exchanges the pages of connection lists with the other nodes, over the heartbeat sockets. It takes the paths, keys
 * and sessions from the state machine's health stage, and changes nothing there.
 */
import { keyForPeer } from '../../core/health/keys.js';
import { isActiveHeartbeatPath } from '../../core/health/path.js';
import type { HeartbeatPathState, ReplayWindow } from '../../core/health/peer-state.js';
import { emptyReplayWindow, isReplayed, markReceived } from '../../core/health/replay.js';
import type { Ms } from '../../core/input.js';
import { findPackage } from '../../core/lookup.js';
import type { Node } from '../../core/node.js';
import type { Cipher } from '../../core/wire/crypto.js';
import { listChannel, openListPage, sealListPage, type DaemonRun, type ListPage } from './list-datagram.js';

/** At most this many datagrams are sent in each interval, which is 15 Mbit/s, so that heartbeats never queue for long. */
const DATAGRAMS_AT_ONCE = 16;
const SEND_INTERVAL_MS: Ms = 10;

export interface OutgoingDatagram {
  nic: string;
  from: string;
  to: string;
  bytes: Uint8Array;
}

export interface ListTransportOptions {
  cipher: Cipher;
  send: (datagrams: readonly OutgoingDatagram[]) => void;
  drop: (reason: string) => void;
}

interface Recipient extends DaemonRun {
  path: HeartbeatPathState;
}

interface InboundSession {
  incarnation: string;
  seen: ReplayWindow;
  /** The order of the last page from the node's earlier daemons, whose sequence numbers began at 1 too. */
  base: number;
}

export class ListTransport {
  readonly #node: Node;
  readonly #options: ListTransportOptions;
  /** The last sequence number for each peer. It is the nonce, so it must never be reset. */
  readonly #sequences = new Map<string, number>();
  readonly #sessions = new Map<string, InboundSession>();
  readonly #queue: (() => ListPage)[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(node: Node, options: ListTransportOptions) {
    this.#node = node;
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#queue.length === 0;
  }

  /** Returns the peers that can be reached and whose version understands connection lists. */
  recipients(): Recipient[] {
    const { health, membership } = this.#node.state;
    return Object.values(health.peers).flatMap((peer) => {
      const { node } = peer;
      const incarnation = health.sessions[node]?.accepted;
      const isThere = peer.health === 'alive' || peer.health === 'suspect';
      if (!isThere || !incarnation || !membership.peers[node]?.abilities.takesConnectionLists) return [];
      const paths = peer.paths.map((key) => health.paths[key]!).filter((it) => it.usable && it.kind !== 'serial');
      const path =
        paths.find((it) => it.state === 'up' && isActiveHeartbeatPath(peer, it)) ??
        paths.sort((a, b) => b.heardAt - a.heardAt)[0];
      return path === undefined ? [] : { node, incarnation, path };
    });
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
    const { cluster, state, keys } = this.#node;
    const source = Object.values(state.health.paths).find((path) => path.to === from)?.peer;
    const incarnation = source && state.health.sessions[source]?.accepted;
    if (!source || !incarnation) return this.#drop('connections-unknown-sender');
    const channel = listChannel(cluster.name, { node: source, incarnation }, this.#node.options);
    const opened = openListPage(bytes, channel, this.#options.cipher, keys);
    if (typeof opened === 'string') return this.#drop(opened);
    const { page, sequence } = opened;
    const { seen, base } = this.#sessionWith(source, incarnation);
    if (isReplayed(seen, sequence)) return this.#drop('connections-replayed');
    markReceived(seen, sequence);
    return { source, page, order: base + sequence };
  }

  #sessionWith(source: string, incarnation: string): InboundSession {
    const known = this.#sessions.get(source);
    if (known?.incarnation === incarnation) return known;
    const session = { incarnation, seen: emptyReplayWindow(), base: known ? known.base + known.seen.highest : 0 };
    this.#sessions.set(source, session);
    return session;
  }

  #drop(reason: string): null {
    this.#options.drop(reason);
    return null;
  }

  #sendSome(): void {
    const recipients = this.recipients();
    const datagrams: OutgoingDatagram[] = [];
    for (let pages = 0; pages < DATAGRAMS_AT_ONCE && datagrams.length < DATAGRAMS_AT_ONCE && !this.isIdle; pages++) {
      const page = this.#queue.shift()!();
      const nodes = findPackage(this.#node.cluster, page.package)?.nodes ?? [];
      for (const recipient of recipients)
        if (nodes.includes(recipient.node)) datagrams.push(this.#seal(page, recipient));
    }
    this.#options.send(datagrams);
    this.#timer = this.isIdle ? undefined : setTimeout(() => this.#sendSome(), SEND_INTERVAL_MS);
  }

  #seal(page: ListPage, recipient: Recipient): OutgoingDatagram {
    const { cluster, state, options } = this.#node;
    const sequence = (this.#sequences.get(recipient.node) ?? 0) + 1;
    this.#sequences.set(recipient.node, sequence);
    const key = keyForPeer(state.health, state.health.peers[recipient.node]!);
    const channel = listChannel(cluster.name, options, recipient);
    const { nic, from, to } = recipient.path;
    return { nic, from, to, bytes: sealListPage(page, channel, sequence, this.#options.cipher, key) };
  }
}
