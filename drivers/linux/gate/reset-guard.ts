/**
 * Keeps a firewall reload from resetting the connections of a drain. `flush ruleset` deletes the relay
 * rules, and until batond has restored them, each node would answer the segments of the other node's connections with a
 * reset. A table that has an owner but does not persist (Linux 5.12) survives the flush. It drops the resets that
 * `inet baton` has not passed, so the clients retransmit instead.
 */

import type { GateRelay } from '../../../src/core/io/relay.js';
import { NFT_META_KEY } from '../netlink/nftables-expression.js';
import {
  addElements,
  deleteTable,
  newChain,
  newRule,
  newSet,
  newTable,
  NFT_TABLE_F_OWNER,
  type NftMessage,
  type NftTable,
} from '../netlink/nftables.js';
import { addressKeys } from './relay-rules.js';
import {
  drop,
  hasTcpFlag,
  lacksTcpFlags,
  IP_FAMILIES,
  isIn,
  meta,
  ofTcp,
  POSTROUTING,
  setOfAddresses,
  unequal,
  type Rule,
} from './rule-parts.js';

/**
 * The kernel rejects a whole ruleset that mentions a table of another owner. nft(8) ignores the space at the end of
 * this name when it loads a listing, so a saved ruleset never mentions this table.
 */
const GUARD_TABLE: NftTable = { family: 'inet', name: 'baton_drain ' };
/** The packet priority that `inet baton` gives to such a reset, in host byte order. Queueing treats it like the default. */
const PASSED = Buffer.from(Uint32Array.of(0xba70_0000).buffer).toString('hex');
/** Matches RST without ACK, which answers a segment of an unknown connection (RFC 9293 section 3.10.7.1). */
export const ofUnknownConnection: Rule = [...hasTcpFlag('reset'), ...lacksTcpFlags('ack'), ...ofTcp];

export const markResetAsPassed: Rule = [
  { do: 'constant', bytes: PASSED },
  { do: 'set-meta', key: NFT_META_KEY.priority },
];

function createGuard(addresses: readonly string[]): NftMessage[] {
  const notPassed = [...ofUnknownConnection, meta(NFT_META_KEY.priority), unequal(PASSED)];
  return [
    newTable(GUARD_TABLE, NFT_TABLE_F_OWNER),
    newChain(GUARD_TABLE, { name: 'post', ...POSTROUTING, priority: POSTROUTING.priority + 1, rules: [] }),
    ...IP_FAMILIES.flatMap((ip) => {
      const set = `addresses${ip.version}`;
      const elements = addressKeys(addresses, ip).map((key) => ({ key }));
      return [
        newSet(GUARD_TABLE, setOfAddresses(set, ip), ip.version),
        ...addElements(GUARD_TABLE, set, elements),
        newRule(GUARD_TABLE, 'post', [...ip.inInet, ...notPassed, ip.source, isIn(set), ...drop]),
      ];
    }),
  ];
}

export class ResetGuard {
  readonly #commit: (messages: readonly NftMessage[]) => Promise<void>;
  /** The addresses of the last attempt, as one string. */
  #wanted = '';
  #exists = false;

  constructor(commit: (messages: readonly NftMessage[]) => Promise<void>) {
    this.#commit = commit;
  }

  /** Covers the addresses that these relays drain. It never throws, because a drain also works without the guard. */
  async cover(relays: readonly GateRelay[]): Promise<void> {
    const addresses = [...new Set(relays.flatMap((relay) => (relay.drains ? relay.addresses : [])))];
    if (addresses.join() === this.#wanted) return;
    this.#wanted = addresses.join();
    const isNeeded = addresses.length > 0;
    const messages = [...(this.#exists ? [deleteTable(GUARD_TABLE)] : []), ...(isNeeded ? createGuard(addresses) : [])];
    if (messages.length === 0) return;
    this.#exists = await this.#commit(messages).then(
      () => isNeeded,
      () => this.#exists,
    );
  }
}
