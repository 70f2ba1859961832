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
import type { KeptConnections } from './relay-records.js';
import { addressKeys, RELAY_TABLE } from './relay-rules.js';
import type { RelayWriter } from './relay-writer.js';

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

const localAddressIn = (key: string): string => key.slice(key.length / 2 - 4, key.length - 8);

interface Request {
  action: DrainAction;
  answer: (result: number | Promise<number>) => void;
}

/** What one listing has found for a move. */
interface Listing {
  count: number;
  families: { kept: KeptConnections; added: Set<string> }[];
}

export class ConnectionDrainer {
  readonly #relays: RelayWriter;
  readonly #inTurn: InTurn;
  readonly #waiting: Request[] = [];
  #isWorking = false;

  constructor(relays: RelayWriter, inTurn: InTurn) {
    this.#relays = relays;
    this.#inTurn = inTurn;
  }

  /** Performs the action after the earlier ones, and returns the number of connections that were open. */
  perform(action: DrainAction): Promise<number> {
    return new Promise((answer) => {
      this.#waiting.push({ action, answer });
      if (!this.#isWorking) void this.#work();
    });
  }

  /** Serves all waiting requests from one listing, because the kernel walks all of its sockets for each listing. */
  async #work(): Promise<void> {
    this.#isWorking = true;
    while (this.#waiting.length > 0) {
      const requests = this.#waiting.splice(0);
      // The earlier writes come first. Each connection is then either listed or seen by their rules, and resets can leave.
      await this.#inTurn(() => undefined);
      await this.#keep(requests.filter(({ action }) => action.does === 'keep'));
      await reset(requests.filter(({ action }) => action.does === 'reset'));
    }
    this.#isWorking = false;
  }

  async #keep(requests: readonly Request[]): Promise<void> {
    const moves = new Map(requests.map(({ action }) => [action.relay, action.addresses]));
    const listed = this.#list(moves);
    await answerEach(requests, async ({ relay }) => {
      const { count, families } = (await listed).get(relay)!;
      if (families.length === 0) throw new Error('the gate has no rules for this drain');
      for (const { kept, added } of families) {
        await this.#add(relay, kept, added);
        await this.#removeMissing(relay, kept);
      }
      return count;
    });
  }

  /** Lists the sockets on the addresses of these moves, and marks those that are already kept. */
  async #list(moves: ReadonlyMap<string, readonly string[]>): Promise<Map<string, Listing>> {
    const listings = new Map<string, Listing>();
    const byAddress = new Map<string, { listing: Listing } & Listing['families'][number]>();
    for (const [id, addresses] of moves) {
      const families = this.#relays.records.keptOf(id).map((kept) => ({ kept, added: new Set<string>() }));
      const listing = { count: 0, families };
      listings.set(id, listing);
      for (const family of families) {
        family.kept.listings++;
        for (const key of addressKeys(addresses, family.kept.ip))
          byAddress.set(key.toString('latin1'), { listing, ...family });
      }
    }
    await scanTcpSockets([...moves.values()].flat(), (reply, at) => {
      const key = flowKey(reply, at);
      const owner = byAddress.get(localAddressIn(key));
      if (owner === undefined) return;
      const { listing, kept, added } = owner;
      const lastListed = kept.flows.get(key);
      if (lastListed === kept.listings || added.has(key)) return;
      if (lastListed === undefined) added.add(key);
      else kept.flows.set(key, kept.listings);
      const state = STATES[reply[at + FIELD.state] as keyof typeof STATES];
      if (isOpen(state, readU32(reply, at + FIELD.inode), readU32(reply, at + FIELD.sendQueue))) listing.count++;
    });
    return listings;
  }

  async #add(id: string, kept: KeptConnections, keys: Iterable<string>): Promise<void> {
    for (const some of inChunks(keys)) {
      const elements = some.map((key) => ({ key: Buffer.from(key, 'latin1') }));
      await this.#commit(id, kept, addElements(RELAY_TABLE, kept.set, elements));
      for (const key of some) kept.flows.set(key, kept.listings);
    }
  }

  async #removeMissing(id: string, kept: KeptConnections): Promise<void> {
    for (const some of inChunks(kept.flows)) {
      const missing = some.filter(([, lastListed]) => kept.listings - lastListed >= MISSES_BEFORE_REMOVAL);
      for (const [key] of missing) kept.flows.delete(key);
      const keys = missing.map(([key]) => Buffer.from(key, 'latin1'));
      await (keys.length > 0 ? this.#commit(id, kept, [deleteElements(RELAY_TABLE, kept.set, keys)]) : nextTurn());
    }
  }

  #commit(id: string, kept: KeptConnections, messages: readonly NftMessage[]): Promise<void> {
    return this.#inTurn(() => this.#relays.changeKept(id, kept, messages));
  }
}

async function reset(requests: readonly Request[]): Promise<void> {
  const counted = destroyAndCount(requests.flatMap(({ action }) => action.addresses));
  await answerEach(requests, async ({ addresses }) => {
    const counts = await counted;
    return addresses.reduce((sum, address) => sum + (counts.get(address) ?? 0), 0);
  });
}

/** Aborts the sockets on these addresses, and returns how many were open on each. */
async function destroyAndCount(addresses: readonly string[]): Promise<Map<string, number>> {
  const connections = await listTcpConnections(addresses);
  await destroyTcpConnections(connections);
  const counts = new Map<string, number>();
  for (const { localAddress, state, inode, sendQueueBytes } of connections)
    if (isOpen(state, inode, sendQueueBytes)) counts.set(localAddress, (counts.get(localAddress) ?? 0) + 1);
  return counts;
}

/** Answers the requests one after another, each with the result or the error of `count`. */
async function answerEach(
  requests: readonly Request[],
  count: (action: DrainAction) => Promise<number>,
): Promise<void> {
  for (const { action, answer } of requests) {
    const result = count(action);
    answer(result);
    await result.catch(() => undefined);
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
