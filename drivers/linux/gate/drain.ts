/**
 * Performs `drain-connections`: it keeps the relay table's `kept` sets equal to this node's sockets, or aborts those
 * sockets (rule M5). It runs in the engine thread, so it handles about a thousand connections at a time, and a lease
 * write waits for at most one such step.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { DrainAction } from '../../../src/core/relay.js';
import { readU32 } from '../netlink/host-order.js';
import { addElements, deleteElements, ELEMENTS_MAX, type NftMessage } from '../netlink/nftables.js';
import {
  destroyTcpConnections,
  FIELD,
  isIpv4Mapped,
  listTcpConnections,
  scanTcpSockets,
  STATES,
  type TcpState,
} from '../netlink/sock-diag.js';
import { AF } from '../socket.js';
import { RELAY_TABLE } from './relay-rules.js';
import type { KeptSet, RelayWriter } from './relay-writer.js';

/** Runs a piece of work that uses the gate's netlink session, after the work that is already queued. */
export type InTurn = <T>(work: () => Promise<T> | T) => Promise<T>;

/**
 * A connection is removed from `kept` only after this many listings have missed it, because a listing can skip a socket
 * while others open or close. A segment of that connection would then be reset by the destination node.
 */
const MISSES_BEFORE_REMOVAL = 2;
/** Without a process, a socket in one of these states has not been accepted yet. In any other state, it was closed. */
const BEFORE_ACCEPT: readonly (TcpState | undefined)[] = ['syn-recv', 'established', 'close-wait'];

/** Returns false for a socket that its program has closed and that has nothing left to deliver. */
const isOpen = (state: TcpState | undefined, inode: number, sendQueueBytes: number): boolean =>
  inode !== 0 || sendQueueBytes > 0 || BEFORE_ACCEPT.includes(state);

const scratch = Buffer.alloc(40);

/** Returns the flow key of the socket's incoming segments, as a Latin-1 string. Each port is padded to four bytes. */
function flowKey(reply: Buffer, at: number): string {
  const skip = isIpv4Mapped(reply, at) ? 12 : 0;
  const bytes = skip > 0 || reply[at + FIELD.family] === AF.inet ? 4 : 16;
  for (let i = 0; i < bytes; i++) {
    scratch[i] = reply[at + FIELD.remoteAddress + skip + i]!;
    scratch[bytes + i] = reply[at + FIELD.localAddress + skip + i]!;
  }
  scratch.writeUInt32LE(reply.readUInt16LE(at + FIELD.remotePort), 2 * bytes);
  scratch.writeUInt32LE(reply.readUInt16LE(at + FIELD.localPort), 2 * bytes + 4);
  return scratch.toString('latin1', 0, 2 * bytes + 8);
}

export class ConnectionDrainer {
  readonly #relays: RelayWriter;
  readonly #inTurn: InTurn;
  #previous: Promise<unknown> = Promise.resolve();

  constructor(relays: RelayWriter, inTurn: InTurn) {
    this.#relays = relays;
    this.#inTurn = inTurn;
  }

  /** Performs the action after the earlier ones, and returns the number of connections that were open. */
  perform(action: DrainAction): Promise<number> {
    const result = this.#previous.then(() => (action.does === 'keep' ? this.#keep(action) : this.#reset(action)));
    this.#previous = result.catch(() => undefined);
    return result;
  }

  async #reset({ addresses }: DrainAction): Promise<number> {
    // The resets can leave only under the rules of the writes that were requested earlier.
    await this.#inTurn(() => undefined);
    const connections = await listTcpConnections(addresses);
    await destroyTcpConnections(connections);
    return connections.filter(({ state, inode, sendQueueBytes }) => isOpen(state, inode, sendQueueBytes)).length;
  }

  async #keep({ relay, addresses }: DrainAction): Promise<number> {
    // The listing starts after the earlier writes, so that every connection is either listed or seen by their rules.
    const sets = await this.#inTurn(() => this.#relays.keptSetsOf(relay));
    if (sets.length === 0) throw new Error('the gate has no rules for this drain');
    const listings = new Map(sets.map((kept) => [kept.keyLength, { kept, added: new Set<string>() }]));
    for (const kept of sets) kept.listings++;
    let count = 0;
    await scanTcpSockets(addresses, (reply, at) => {
      const key = flowKey(reply, at);
      const ofFamily = listings.get(key.length);
      if (ofFamily === undefined) return;
      const { kept, added } = ofFamily;
      const lastListed = kept.flows.get(key);
      if (lastListed === kept.listings || added.has(key)) return;
      if (lastListed === undefined) added.add(key);
      else kept.flows.set(key, kept.listings);
      const state = STATES[reply[at + FIELD.state] as keyof typeof STATES];
      if (isOpen(state, readU32(reply, at + FIELD.inode), readU32(reply, at + FIELD.sendQueue))) count++;
    });
    for (const { kept, added } of listings.values()) {
      await this.#add(kept, added);
      await this.#removeMissing(kept);
    }
    return count;
  }

  async #add(kept: KeptSet, keys: Iterable<string>): Promise<void> {
    for (const some of inChunks(keys)) {
      const elements = some.map((key) => ({ key: Buffer.from(key, 'latin1') }));
      await this.#commit(kept, addElements(RELAY_TABLE, kept.name, elements));
      for (const key of some) kept.flows.set(key, kept.listings);
    }
  }

  async #removeMissing(kept: KeptSet): Promise<void> {
    for (const some of inChunks(kept.flows)) {
      const missing = some.filter(([, lastListed]) => kept.listings - lastListed >= MISSES_BEFORE_REMOVAL);
      for (const [key] of missing) kept.flows.delete(key);
      const keys = missing.map(([key]) => Buffer.from(key, 'latin1'));
      await (keys.length > 0 ? this.#commit(kept, [deleteElements(RELAY_TABLE, kept.name, keys)]) : nextTurn());
    }
  }

  #commit(kept: KeptSet, messages: readonly NftMessage[]): Promise<void> {
    return this.#inTurn(() => this.#relays.changeKept(kept, messages));
  }
}

function* inChunks<T>(items: Iterable<T>): Generator<T[]> {
  let chunk: T[] = [];
  for (const item of items) {
    if (chunk.push(item) < ELEMENTS_MAX) continue;
    yield chunk;
    chunk = [];
  }
  if (chunk.length > 0) yield chunk;
}
