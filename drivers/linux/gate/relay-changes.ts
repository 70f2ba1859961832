/** Computes the nftables messages that turn one list of relays into another. The functions are pure. */

import { isDeepEqual } from '../../../src/base/equality.js';
import { RELAY_LINGER_MS, type GateRelay } from '../../../src/core/io/relay.js';
import {
  addElements,
  deleteChain,
  deleteElements,
  deleteSet,
  ELEMENTS_MAX,
  flushRules,
  flushSet,
  newChain,
  newRule,
  newSet,
  type NftMessage,
  type NftSetElement,
  type NftTable,
} from '../netlink/nftables.js';
import { OPENED_MS, PADDED_MAC_BYTES } from './relay-exemptions.js';
import { addressKeys, macKey, type RelayTableContents } from './relay-rules.js';
import { IP_FAMILIES, type IpFamily } from './rule-parts.js';
import { INET_GATE_TABLE } from './rules.js';

const elements = (keys: readonly Buffer[], timeoutMs?: number): NftSetElement[] =>
  keys.map((key) => (timeoutMs === undefined ? { key } : { key, timeoutMs }));

/** Returns the messages that change the relay table's contents. The sets that remain keep their connections. */
export function changeRelayTable(table: NftTable, before: RelayTableContents, after: RelayTableContents): NftMessage[] {
  const rewritten = [...after.chains.values()].filter((chain) => !isDeepEqual(chain, before.chains.get(chain.name)));
  const oldChains = [...before.chains.keys()].filter((name) => !after.chains.has(name));
  const oldSets = [...before.sets.keys()].filter((name) => !after.sets.has(name));
  return [
    ...[...after.sets.values()].flatMap(({ set, keys }, i) => {
      const old = before.sets.get(set.name);
      if (old !== undefined && Buffer.concat(old.keys).equals(Buffer.concat(keys))) return [];
      // The ID 1 belongs to the `lease_timer` set.
      const start = old === undefined ? newSet(table, set, i + 2) : flushSet(table, set.name);
      return [start, ...addElements(table, set.name, elements(keys))];
    }),
    ...rewritten.map((chain) =>
      before.chains.has(chain.name) ? flushRules(table, chain.name) : newChain(table, chain),
    ),
    ...rewritten.flatMap(({ name, rules }) => rules.map((rule) => newRule(table, name, rule))),
    ...oldChains.map((name) => flushRules(table, name)),
    ...oldChains.map((name) => deleteChain(table, name)),
    ...oldSets.map((name) => deleteSet(table, name)),
  ];
}

const isMoving = ({ step }: GateRelay): boolean => step === 'armed' || step === 'forwarding';

/** Returns the keys of the inet table's sets that batond alone writes, by the name of the set. */
function exemptionKeys(relays: readonly GateRelay[], ip: IpFamily): [set: string, keys: Buffer[]][] {
  const keysOf = ({ addresses }: GateRelay): Buffer[] => addressKeys(addresses, ip);
  const withPeer = (relay: GateRelay): Buffer[] =>
    keysOf(relay).map((key) => Buffer.concat([key, macKey(relay.peerMac)], key.length + PADDED_MAC_BYTES));
  return [
    [`armed${ip.version}`, relays.filter(({ step }) => step === 'armed').flatMap(withPeer)],
    [`moving${ip.version}`, relays.filter(isMoving).flatMap(keysOf)],
    [`draining${ip.version}`, relays.filter(({ step, drains }) => step === 'forwarding' && drains).flatMap(keysOf)],
    [`sharing${ip.version}`, relays.filter(({ step, drains }) => step === 'armed' && drains).flatMap(keysOf)],
  ];
}

/** Returns the messages that give the inet table exactly the exemptions of these relays. */
export function writeExemptions(relays: readonly GateRelay[]): NftMessage[] {
  return IP_FAMILIES.flatMap((ip) => exemptionKeys(relays, ip)).flatMap(([set, keys]) => [
    flushSet(INET_GATE_TABLE, set),
    ...addElements(INET_GATE_TABLE, set, elements(keys)),
  ]);
}

/**
 * Returns the messages that reset `opened` for the addresses that enter the step `armed` or `forwarding`. Such an
 * address starts closed, unless it is forwarded and was held until now, in which case it lingers (rule M4).
 */
export function resetOpened(
  before: readonly GateRelay[],
  after: readonly GateRelay[],
  heldBefore: readonly string[],
): NftMessage[] {
  const entriesOf = (relays: readonly GateRelay[]): { key: string; address: string; step: GateRelay['step'] }[] =>
    relays
      .filter(isMoving)
      .flatMap(({ id, step, addresses }) =>
        addresses.map((address) => ({ key: `${id} ${step} ${address}`, address, step })),
      );
  const known = new Set(entriesOf(before).map(({ key }) => key));
  const held = new Set(heldBefore);
  const entering = entriesOf(after).filter(({ key }) => !known.has(key));
  const lingering = entering.filter(({ step, address }) => step === 'forwarding' && held.has(address));
  return IP_FAMILIES.flatMap((ip) => {
    const set = `opened${ip.version}`;
    const keysOf = (entries: typeof entering): Buffer[] =>
      addressKeys([...new Set(entries.map(({ address }) => address))], ip);
    const keys = keysOf(entering);
    // Deleting a missing element is an error, but adding an existing one is not.
    const messages = addElements(INET_GATE_TABLE, set, elements(keys, OPENED_MS));
    for (let at = 0; at < keys.length; at += ELEMENTS_MAX) {
      messages.push(deleteElements(INET_GATE_TABLE, set, keys.slice(at, at + ELEMENTS_MAX)));
    }
    return [...messages, ...addElements(INET_GATE_TABLE, set, elements(keysOf(lingering), RELAY_LINGER_MS))];
  });
}
