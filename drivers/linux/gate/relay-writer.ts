/**
 * Remembers which relayed moves the kernel's rules implement, and supplies the messages that a lease write needs in
 * order to change them. It shares the netlink session of `GateTableWriter`, so calls to the two must not overlap.
 */

import { isDeepEqual } from '../../../src/base/equality.js';
import type { GateRelay } from '../../../src/core/io/relay.js';
import { encodeNftBatch } from '../netlink/batch.js';
import type { NftablesSession } from '../netlink/nftables-session.js';
import {
  addElements,
  deleteTable,
  newSet,
  newTable,
  type DumpedSetElement,
  type NftMessage,
  type NftTable,
} from '../netlink/nftables.js';
import { dumpSetElements, ruleCountsMatch, tableExists } from './inspection.js';
import { changeRelayTable, resetOpened, writeExemptions } from './relay-changes.js';
import { RelayRecords, type KeptConnections } from './relay-records.js';
import { CACHED_FLOWS_MAX, RELAY_TABLE, relayTableContents, type RelayTableContents } from './relay-rules.js';
import { RELAYS_UNCHANGED, type RelayMessages } from './renewal.js';
import { LEASE_SET } from './rule-parts.js';

export interface RelayKernelAccess {
  session: NftablesSession;
  /** Commits a transaction that certainly changes something, and counts it as this process's own. */
  commit: (drafts: readonly NftMessage[]) => Promise<void>;
}

interface RelayState {
  relays: readonly GateRelay[];
  contents: RelayTableContents;
}

const NO_RELAYS: RelayState = { relays: [], contents: { sets: new Map(), chains: new Map() } };
const needsTable = ({ contents }: RelayState): boolean => contents.chains.size > 0;

const PROBE_TABLE: NftTable = { family: 'netdev', name: 'baton_probe' };
/** These relays use every kind of expression. Their rules never see a packet, so any addresses will do. */
const PROBE_RELAYS = (['forwarding', 'returning'] as const).map((step): GateRelay => ({
  id: step,
  step,
  drains: true,
  addresses: ['192.0.2.1'],
  nic: 'lo',
  mac: '02:00:00:00:00:01',
  peerMac: '02:00:00:00:00:02',
}));

export class RelayWriter {
  readonly #kernel: RelayKernelAccess;
  readonly #cachedFlowsMax: number;
  /** The relays in the kernel. It is null if they are unknown, as they are when an earlier run wrote them. */
  #state: RelayState | null = null;
  /** The addresses that the last successful write held. */
  #held: readonly string[] = [];
  /** The change that `prepare` returned last, until it is written. */
  #prepared: { state: RelayState; messages: RelayMessages } | null = null;
  readonly #numbers = new Map<string, number>();
  readonly records = new RelayRecords();
  /** Whether the kernel can record the flows that this node opens during a drain. `probe` finds out. */
  hasEgressHook = false;

  constructor(kernel: RelayKernelAccess, cachedFlowsMax = CACHED_FLOWS_MAX) {
    this.#kernel = kernel;
    this.#cachedFlowsMax = cachedFlowsMax;
  }

  /** The relays in the kernel, as far as they are known. */
  get current(): readonly GateRelay[] {
    return this.#state?.relays ?? [];
  }

  get hasTable(): boolean {
    return this.#state !== null && needsTable(this.#state);
  }

  /** Whether the write that was prepared last contains messages for relays. */
  get isInvolved(): boolean {
    return this.hasTable || this.#prepared !== null;
  }

  /** Records that the relays in the kernel are unknown. The next write then starts by removing them. */
  forget(): void {
    this.cleared();
    this.#state = null;
  }

  /** Records that the kernel has no relays. */
  cleared(): void {
    this.#state = NO_RELAYS;
    this.#held = [];
    this.#prepared = null;
    this.#numbers.clear();
    this.records.written([]);
  }

  /** Removes all relays from the kernel. Throws `NetlinkError`. */
  async clear(): Promise<void> {
    if (this.#state?.relays.length !== 0) {
      this.forget();
      const { session, commit } = this.#kernel;
      if (await tableExists(session, RELAY_TABLE)) await commit([...writeExemptions([]), deleteTable(RELAY_TABLE)]);
      else await session.commit(encodeNftBatch(writeExemptions([])));
    }
    this.cleared();
  }

  /**
   * Writes the relays and their kept connections again, after the tables have been recreated. They have no effect until
   * the next write adds the lease. Throws `NetlinkError`.
   */
  async restore(): Promise<void> {
    this.#held = [];
    this.#prepared = null;
    if (this.#state === null || this.#state.relays.length === 0) return;
    const { create, update } = this.#messagesFor(NO_RELAYS, this.#state);
    await this.#kernel.commit([...create, ...update]);
    for (const { set, flows } of this.records.allKept) {
      const elements = [...flows.keys()].map((key) => ({ key: Buffer.from(key, 'latin1') }));
      for (const message of addElements(RELAY_TABLE, set, elements)) await this.#kernel.commit([message]);
    }
  }

  async clearIfUnknown(): Promise<void> {
    if (this.#state === null) await this.clear();
  }

  /** Returns the messages that put these relays into effect. Throws a RangeError for an invalid MAC address. */
  prepare(relays: readonly GateRelay[]): RelayMessages {
    const before = this.#state ?? NO_RELAYS;
    if (isDeepEqual(relays, before.relays)) {
      this.#prepared = null;
      return needsTable(before) ? RELAYS_UNCHANGED.withTable : RELAYS_UNCHANGED.withoutTable;
    }
    if (this.#prepared === null || !isDeepEqual(relays, this.#prepared.state.relays)) {
      // The relays are copied, because they are compared with those of later writes.
      const copy = relays.map((relay) => ({ ...relay, addresses: [...relay.addresses] }));
      const state = { relays: copy, contents: this.#contentsOf(copy) };
      this.#prepared = { state, messages: this.#messagesFor(before, state) };
    }
    return this.#prepared.messages;
  }

  #contentsOf(relays: readonly GateRelay[]): RelayTableContents {
    this.records.assignGenerations(relays);
    return relayTableContents(relays, {
      numberOf: (key) => this.#numberOf(key),
      generationOf: (id) => this.records.generationOf(id),
      cachedFlowsMax: this.#cachedFlowsMax,
      hasEgressHook: this.hasEgressHook,
    });
  }

  #numberOf(key: string): number {
    if (!this.#numbers.has(key)) this.#numbers.set(key, this.#numbers.size + 1);
    return this.#numbers.get(key)!;
  }

  #messagesFor(before: RelayState, after: RelayState): RelayMessages {
    const hasLease = needsTable(after);
    const removal = needsTable(before) ? [deleteTable(RELAY_TABLE)] : [];
    return {
      create: hasLease && !needsTable(before) ? createTable(RELAY_TABLE) : [],
      hasLease,
      update: [
        ...(hasLease ? changeRelayTable(RELAY_TABLE, before.contents, after.contents) : removal),
        ...writeExemptions(after.relays),
        // These come last, because the linger time starts when the kernel reads them.
        ...resetOpened(before.relays, after.relays, this.#held),
      ],
    };
  }

  /** Records that the kernel has committed the messages that `prepare` returned last, with these held addresses. */
  written(held: readonly string[]): void {
    this.#held = held;
    if (this.#prepared === null) return;
    this.#state = this.#prepared.state;
    this.#prepared = null;
    if (!this.hasTable) this.#numbers.clear();
    this.records.written(this.#state.relays);
  }

  /** Commits changes to a `kept` set. Throws if that fails, or if a write has ended the move's drain. */
  async changeKept(id: string, kept: KeptConnections, messages: readonly NftMessage[]): Promise<void> {
    if (!this.records.keptOf(id).includes(kept)) throw new Error('the rules of this drain were removed');
    // This transaction is not counted, because the rules may have added its elements already.
    await this.#kernel.session.commit(encodeNftBatch(messages));
  }

  /** Reads a set that the rules fill. Throws `NetlinkError`. */
  readSet(table: NftTable, set: string): Promise<DumpedSetElement[]> {
    return dumpSetElements(this.#kernel.session, table, set);
  }

  /** Returns false if the relay table has lost or gained rules since it was written. Throws `NetlinkError`. */
  async matchesKernel(): Promise<boolean> {
    if (this.#state === null || !this.hasTable) return true;
    return ruleCountsMatch(this.#kernel.session, RELAY_TABLE, [...this.#state.contents.chains.values()]);
  }

  /**
   * Throws unless the kernel accepts the rules of a relay. One transaction creates and deletes a table, which also
   * loads the kernel modules before the first move needs them.
   */
  async probe(): Promise<void> {
    await this.#probeWith(true).catch(() => this.#probeWith(false));
  }

  async #probeWith(hasEgressHook: boolean): Promise<void> {
    this.hasEgressHook = hasEgressHook;
    const rules = changeRelayTable(PROBE_TABLE, NO_RELAYS.contents, this.#contentsOf(PROBE_RELAYS));
    await this.#kernel.commit([...createTable(PROBE_TABLE), ...rules, deleteTable(PROBE_TABLE)]);
  }
}

const createTable = (table: NftTable): NftMessage[] => [newTable(table), newSet(table, LEASE_SET, 1)];
