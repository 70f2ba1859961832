/**
 * Performs `drain-connections`: it keeps the relay table's `kept` sets equal to this node's flows, or ends those flows
 * (rule M5). It runs in the engine thread, so it handles about a thousand connections at a time, and a lease write
 * waits for at most one such step.
 */

import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { Ms } from '../../../src/base/time.js';
import type { DrainAction } from '../../../src/core/io/relay.js';
import { addressKeyOf } from '../connections/connection-key.js';
import { hasIpvsService } from '../connections/ipvs.js';
import { countTrackedFlows, isTrackingUnreadable } from '../netlink/conntrack.js';
import { addElements, deleteElements, ELEMENTS_MAX, type NftMessage, type NftTable } from '../netlink/nftables.js';
import { destroyTcpConnections, listTcpConnections } from '../netlink/sock-diag.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import { localAddressIn, scanTcpFlows, type FlowKey } from './drain-flows.js';
import { DrainProgress, type DrainResult } from './drain-progress.js';
import { findUdpUse } from './drain-udp.js';
import { FLOW_SET_TIMEOUTS_MS, UDP_IDLE_MS, type FlowSet } from './relay-decisions.js';
import type { KeptConnections } from './relay-records.js';
import { flowSetName, KEPT_UDP_MAX, RELAY_TABLE } from './relay-rules.js';
import type { RelayWriter } from './relay-writer.js';
import { INET_GATE_TABLE } from './rules.js';

/** Runs a piece of work that uses the gate's netlink session, after the work that is already queued. */
export type InTurn = <T>(work: () => Promise<T> | T) => Promise<T>;

/**
 * A connection is removed from `kept` only after this many listings have missed it, because a listing can skip a socket
 * while others open or close. A segment of that connection would then be reset by the destination node.
 */
const MISSES_BEFORE_REMOVAL = 2;
/** How long the rules record UDP flows before the switch, because most of them have no socket of their own to list. */
const UDP_RECORDING_MS: Ms = 250;
/** How long this node may still answer the UDP flows that it gives up at the end of a drain. */
const LAST_ANSWERS_MS: Ms = 1500;
/** At the end of a drain, a UDP flow counts as interrupted only if its last packet is this recent. */
const UDP_INTERRUPTED_MS: Ms = 1000;
/** Each listing reads the host's whole connection tracking table, so a pause that grows with the table precedes it. */
const PACING = { entriesPerMs: 50, maxMs: 1000 };

interface Request {
  action: DrainAction;
  answer: (result: Promise<DrainResult>) => void;
}

/** One address family of a move whose flows the relay table keeps. */
interface Family {
  kept: KeptConnections;
  added: Set<FlowKey>;
  udp: FlowKey[];
}

/** What one listing has found for a move. */
interface Listing {
  action: DrainAction;
  progress: DrainProgress;
  families: Family[];
  failedPorts: string[];
}

const setName = (set: FlowSet, { ip, generation }: KeptConnections): string => flowSetName(set, ip, generation);
const toBytes = (key: FlowKey): Buffer => Buffer.from(key, 'latin1');

function byAddress(listings: readonly Listing[]): Map<string, { listing: Listing; family: Family | undefined }> {
  return new Map(
    listings.flatMap((listing) =>
      listing.action.addresses.map(addressKeyOf).map((key) => {
        const family = listing.families.find(({ kept }) => kept.ip.addressBytes === key.length);
        return [key, { listing, family }] as const;
      }),
    ),
  );
}

const addressesOf = (listings: readonly Listing[]): string[] => listings.flatMap(({ action }) => action.addresses);

export class ConnectionDrainer {
  readonly #relays: RelayWriter;
  readonly #inTurn: InTurn;
  readonly #waiting: Request[] = [];
  readonly #progress = new Map<string, DrainProgress>();
  #isWorking = false;

  constructor(relays: RelayWriter, inTurn: InTurn) {
    this.#relays = relays;
    this.#inTurn = inTurn;
  }

  /** Performs the action after the earlier ones. */
  perform(action: DrainAction): Promise<DrainResult> {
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
      const listings = requests.map(({ action }) => this.#beginListing(action));
      const ending = listings.filter(({ action }) => action.does === 'reset');
      const listed = this.#list(listings).finally(() => abortSockets(ending));
      for (const [i, listing] of listings.entries()) {
        const work = listed.then(() =>
          listing.action.does === 'keep' ? this.#keep(listing) : this.#handOver(listing),
        );
        requests[i]!.answer(work.then((pauseMs) => this.#answer(listing, pauseMs)));
        await work.catch(() => undefined);
      }
      if (listings.every(({ action, progress }) => action.does === 'keep' && progress.switchedAt !== null)) {
        await sleep(Math.min(countTrackedFlows() / PACING.entriesPerMs, PACING.maxMs));
      }
    }
    this.#isWorking = false;
  }

  #beginListing(action: DrainAction): Listing {
    const { records } = this.#relays;
    if (!this.#progress.has(action.relay)) {
      for (const id of this.#progress.keys()) if (records.keptOf(id).length === 0) this.#progress.delete(id);
      this.#progress.set(action.relay, new DrainProgress(action));
    }
    const progress = this.#progress.get(action.relay)!;
    progress.beginListing();
    if (records.hasSwitched(action.relay)) progress.switchedAt ??= monotonicMs();
    const families = records.keptOf(action.relay).map((kept): Family => ({ kept, added: new Set(), udp: [] }));
    for (const { kept } of families) kept.listings++;
    return { action, progress, families, failedPorts: [] };
  }

  async #list(listings: readonly Listing[]): Promise<void> {
    await this.#prepareUdp(
      listings.filter(({ progress, families }) => progress.servesUdp === null && families.length > 0),
    );
    const owners = byAddress(listings);
    await scanTcpFlows(addressesOf(listings), (key, counts) => {
      const { listing, family } = owners.get(localAddressIn(key)) ?? {};
      if (counts) listing?.progress.noteOpen('tcp', key);
      if (family?.kept.flows.has(key)) family.kept.flows.set(key, family.kept.listings);
      else family?.added.add(key);
    });
    const all = listings.flatMap(({ families }) => families.map(({ kept }) => kept));
    for (const set of new Set(all.map((kept) => setName('kept_udp', kept)))) {
      for (const [key, leftMs] of await this.#readSet(RELAY_TABLE, set)) {
        const { listing, family } = owners.get(localAddressIn(key)) ?? {};
        if (family === undefined || setName('kept_udp', family.kept) !== set) continue;
        family.udp.push(key);
        if (listing!.action.does === 'keep' || UDP_IDLE_MS - leftMs < UDP_INTERRUPTED_MS) {
          listing!.progress.noteOpen('udp', key);
        }
      }
    }
    for (const version of new Set(all.map(({ ip }) => ip.version))) {
      for (const [key] of await this.#readSet(INET_GATE_TABLE, `failing${version}`)) {
        owners.get(key.slice(0, -4))?.listing.failedPorts.push(key.slice(-4));
      }
    }
  }

  /** Returns the keys, each with the time until it expires. */
  async #readSet(table: NftTable, set: string): Promise<[string, Ms][]> {
    const elements = await this.#inTurn(() => this.#relays.readSet(table, set));
    return elements.map(({ key, leftMs = 0 }) => [key.toString('latin1'), leftMs]);
  }

  /** Completes the record of UDP flows for the moves that are listed for the first time. */
  async #prepareUdp(listings: readonly Listing[]): Promise<void> {
    if (listings.length === 0) return;
    const { served, active } = await findUdpUse(addressesOf(listings));
    const owners = byAddress(listings);
    for (const { action, progress, families } of listings) {
      progress.servesUdp = action.addresses.some((address) => served.has(address));
      for (const family of families) {
        const own = [...active].filter(([key]) => owners.get(localAddressIn(key))?.family === family);
        await this.#addUdp(action.relay, family.kept, 'kept_udp', own.slice(0, KEPT_UDP_MAX));
      }
    }
    if (served.size > 0) await sleep(UDP_RECORDING_MS);
  }

  /** Adds as many of the flows as the set has room for. */
  async #addUdp(id: string, kept: KeptConnections, set: FlowSet, flows: readonly [FlowKey, Ms][]): Promise<void> {
    for (const some of inChunks(flows)) {
      const elements = some.map(([key, timeoutMs]) => ({ key: toBytes(key), timeoutMs }));
      await this.#commit(id, kept, addElements(RELAY_TABLE, setName(set, kept), elements)).catch(() => undefined);
    }
  }

  /** Returns how long the answer must wait. */
  async #keep({ action: { relay }, families }: Listing): Promise<Ms> {
    if (families.length === 0) throw new Error('the gate has no rules for this drain');
    for (const { kept, added } of families) {
      await this.#add(relay, kept, added);
      await this.#removeMissing(relay, kept);
    }
    return 0;
  }

  /** Gives the UDP flows to the destination node, and returns how long this node may still have answers for them. */
  async #handOver({ action: { relay }, families }: Listing): Promise<Ms> {
    for (const { kept, udp } of families) {
      const flows = udp.map((key): [FlowKey, Ms] => [key, FLOW_SET_TIMEOUTS_MS.relayed_udp]);
      await this.#addUdp(relay, kept, 'relayed_udp', flows);
    }
    return families.some(({ udp }) => udp.length > 0) ? LAST_ANSWERS_MS : 0;
  }

  async #answer({ action, progress, failedPorts }: Listing, pauseMs: Ms): Promise<DrainResult> {
    const harm = progress.findHarm(failedPorts, this.#relays.hasEgressHook);
    const uncovered = describeUncovered(action.addresses);
    const result = {
      ...progress.result(monotonicMs()),
      ...(harm !== undefined && progress.switchedAt !== null && { harm }),
      ...(uncovered !== '' && { uncovered }),
    };
    if (pauseMs > 0) await sleep(pauseMs);
    return result;
  }

  async #add(id: string, kept: KeptConnections, keys: Iterable<FlowKey>): Promise<void> {
    for (const some of inChunks(keys)) {
      const elements = some.map((key) => ({ key: toBytes(key) }));
      await this.#commit(id, kept, addElements(RELAY_TABLE, kept.set, elements));
      for (const key of some) kept.flows.set(key, kept.listings);
    }
  }

  async #removeMissing(id: string, kept: KeptConnections): Promise<void> {
    for (const some of inChunks(kept.flows)) {
      const missing = some.filter(([, lastListed]) => kept.listings - lastListed >= MISSES_BEFORE_REMOVAL);
      for (const [key] of missing) kept.flows.delete(key);
      const keys = missing.map(([key]) => toBytes(key));
      await (keys.length > 0 ? this.#commit(id, kept, [deleteElements(RELAY_TABLE, kept.set, keys)]) : nextTurn());
    }
  }

  #commit(id: string, kept: KeptConnections, messages: readonly NftMessage[]): Promise<void> {
    return this.#inTurn(() => this.#relays.changeKept(id, kept, messages));
  }
}

function describeUncovered(addresses: readonly string[]): string {
  return [
    ...(hasIpvsService(addresses) ? ['IPVS connections'] : []),
    ...(isTrackingUnreadable() ? ['NAT connections (the kernel module nf_conntrack_netlink is missing)'] : []),
  ].join(' and ');
}

/** A translated connection has no socket here. The destination node resets it when the drain has ended. */
async function abortSockets(listings: readonly Listing[]): Promise<void> {
  await destroyTcpConnections(await listTcpConnections(addressesOf(listings)));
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
