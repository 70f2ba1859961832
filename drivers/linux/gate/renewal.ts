/**
 * Builds the two nftables transactions of a lease renewal: one adds an expiring token, and the other writes the lease
 * only if that token still exists (rules G2, G4). The second is encoded in advance, and gets only its key and timeout
 * afterward, so the cost does not depend on the number of addresses.
 */

import type { Ms } from '../../../src/base/time.js';
import { randomBytes } from '../native/crypto.js';
import { encodeNftBatch, type NftBatch } from '../netlink/batch.js';
import { addElements, deleteElements, flushSet, type NftMessage, type NftSetElement } from '../netlink/nftables.js';
import { RELAY_TABLE } from './relay-rules.js';
import { LEASE_ETHERTYPES, LEASE_SET } from './rule-parts.js';
import { addToGateList, ARP_GATE_TABLE, flushGateList, INET_GATE_TABLE, GATE_TOKEN_KEY_BYTES } from './rules.js';

/**
 * A packet changes only the time that a lease has left (rule G9), and nft(8) cannot load a listing in which that exceeds
 * the timeout. The timeout may therefore be longer than the lease.
 */
type LeaseTimes = Record<'timeoutMs' | 'leftMs', Ms>;

/** Placeholder values that are searched for in the encoded batch, to find the offsets of the real values. */
const KEY_MARK = Buffer.from('b1e55edc0ffe', 'hex');
const TIME_MARKS: LeaseTimes = { timeoutMs: 0x0001_6b5a_1c3d_2e4f, leftMs: 0x0001_6b5a_1c3d_2e50 };

const flushLeases = (): NftMessage[] => [
  flushSet(ARP_GATE_TABLE, LEASE_SET.name),
  flushSet(INET_GATE_TABLE, LEASE_SET.name),
];

/** What a lease write does for the relayed moves. The batch is encoded again whenever this is a different object. */
export interface RelayMessages {
  /** The messages that create the relay table and its `lease_timer` set. */
  create: readonly NftMessage[];
  /** Whether the relay table exists after the write, so that its lease is renewed too. */
  hasLease: boolean;
  update: readonly NftMessage[];
}

/** The messages of a write that changes no relay, with and without a relay table. */
export const RELAYS_UNCHANGED: Record<'withTable' | 'withoutTable', RelayMessages> = {
  withTable: { create: [], hasLease: true, update: [] },
  withoutTable: { create: [], hasLease: false, update: [] },
};

const ipLease = (times: Partial<LeaseTimes>): NftSetElement[] => [{ key: LEASE_ETHERTYPES.ip, ...times }];

export function addLeases(times: Partial<LeaseTimes>): NftMessage[] {
  return [
    ...addElements(ARP_GATE_TABLE, LEASE_SET.name, [{ key: LEASE_ETHERTYPES.arp, ...times }]),
    ...addElements(INET_GATE_TABLE, LEASE_SET.name, ipLease(times)),
  ];
}

/**
 * Returns the transaction that blocks all virtual IPs immediately, by removing the lease and emptying the set of
 * addresses that this node holds.
 */
export const closeGateBatch = (): NftBatch => encodeNftBatch([...flushLeases(), ...flushGateList('held')]);
/** Returns the transaction that blocks all virtual IPs immediately by removing the lease. */
export const expireLeaseBatch = (hasRelayTable: boolean): NftBatch =>
  encodeNftBatch([...flushLeases(), ...(hasRelayTable ? [flushSet(RELAY_TABLE, LEASE_SET.name)] : [])]);

/** The number of messages at the start of a lease write that consume the token and renew the permanent tables. */
export const RENEWAL_MESSAGES = 5;

/** An encoded transaction with placeholders for the token key and the timeout. */
class BatchTemplate {
  readonly #batch: NftBatch;
  readonly #keys: number[];
  readonly #times: [keyof LeaseTimes, number][];

  /** The `fixed` messages follow `drafts`, and are not searched for placeholders. */
  constructor(drafts: readonly NftMessage[], fixed: readonly NftMessage[] = []) {
    this.#batch = encodeNftBatch([...drafts, ...fixed]);
    const open = this.#batch.bytes.subarray(0, this.#batch.starts[drafts.length]);
    this.#keys = findOffsets(KEY_MARK, open);
    this.#times = (['timeoutMs', 'leftMs'] as const).flatMap((name) => {
      const mark = Buffer.alloc(8);
      mark.writeBigUInt64BE(BigInt(TIME_MARKS[name]));
      return findOffsets(mark, open).map((at): [keyof LeaseTimes, number] => [name, at]);
    });
  }

  fill(key: Uint8Array, leftMs: Ms, timeoutMinMs: Ms = 0): NftBatch {
    const times = { leftMs, timeoutMs: Math.max(leftMs, timeoutMinMs) };
    for (const at of this.#keys) this.#batch.bytes.set(key, at);
    for (const [name, at] of this.#times) this.#batch.bytes.writeBigUInt64BE(BigInt(times[name]), at);
    return this.#batch;
  }
}

function findOffsets(mark: Buffer, bytes: Buffer): number[] {
  const places: number[] = [];
  for (let at = bytes.indexOf(mark); at >= 0; at = bytes.indexOf(mark, at + 1)) places.push(at);
  return places;
}

export class LeaseRenewalBatches {
  readonly #acting = new BatchTemplate(LeaseRenewalBatches.#act(RELAYS_UNCHANGED.withoutTable));
  /** The cached template that does more than `#acting`. `text` identifies the held addresses that it writes. */
  #changing: { text: string | undefined; relays: RelayMessages; form: BatchTemplate } | null = null;
  readonly #key = randomBytes(GATE_TOKEN_KEY_BYTES);
  #count = randomBytes(4).readUInt32BE();

  /** An element's timeout starts when the kernel reads its message, so the leases closely follow the token. */
  static #act({ create, hasLease }: RelayMessages): NftMessage[] {
    return [
      deleteElements(INET_GATE_TABLE, 'token', [KEY_MARK]),
      ...flushLeases(),
      ...addLeases(TIME_MARKS),
      ...create,
      ...(hasLease
        ? [flushSet(RELAY_TABLE, LEASE_SET.name), ...addElements(RELAY_TABLE, LEASE_SET.name, ipLease(TIME_MARKS))]
        : []),
    ];
  }

  /**
   * Encodes the transaction for new held addresses or relays. Call this before `arm` creates the short-lived token that
   * the transaction needs, because on a busy host encoding hundreds of addresses takes longer than the token lives.
   */
  prepare(held: readonly string[] | null, relays = RELAYS_UNCHANGED.withoutTable): BatchTemplate {
    if (held === null && relays === RELAYS_UNCHANGED.withoutTable) return this.#acting;
    const text = held?.join(' ');
    if (this.#changing?.relays !== relays || this.#changing.text !== text) {
      const ofHeld = held === null ? [] : [...flushGateList('held'), ...addToGateList('held', held)];
      const form = new BatchTemplate(LeaseRenewalBatches.#act(relays), [...ofHeld, ...relays.update]);
      this.#changing = { text, relays, form };
    }
    return this.#changing.form;
  }

  /**
   * Returns the messages that create a unique token, a set element that expires after `forMs`. The following lease
   * write succeeds only while it exists.
   */
  arm(forMs: Ms): NftMessage[] {
    this.#count = (this.#count + 1) >>> 0;
    // The token's key ends in a counter. The rest of the key and the counter's initial value are random per process, so
    // two processes cannot consume each other's tokens.
    this.#key.writeUInt32BE(this.#count, GATE_TOKEN_KEY_BYTES - 4);
    return addElements(INET_GATE_TABLE, 'token', [{ key: this.#key, timeoutMs: forMs }]);
  }

  /**
   * Returns the transaction that allows this node's virtual IPs for `remainderMs`. If the token from `arm` has
   * expired, the kernel rejects the first message, and no other, with ENOENT. `held` is the new set of allowed
   * addresses, or null to keep the current one. `timeoutMinMs` is the longest time that a packet may give the lease.
   */
  act(
    remainderMs: Ms,
    held: readonly string[] | null,
    relays = RELAYS_UNCHANGED.withoutTable,
    timeoutMinMs: Ms = 0,
  ): NftBatch {
    return this.prepare(held, relays).fill(this.#key, remainderMs, timeoutMinMs);
  }
}
