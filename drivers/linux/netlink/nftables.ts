/**
 * Encodes nf_tables requests for tables, chains, rules, sets and set elements, and decodes their dumps. Unlike in
 * rtnetlink, numbers are in network byte order. See the kernel's include/uapi/linux/netfilter/{nf_tables,nfnetlink}.h.
 */

import type { Ms } from '../../../src/base/time.js';
import {
  readStringAttribute,
  attribute,
  attributeBe32,
  attributeBe64,
  attributeMap,
  attributeString,
  decodeAttributes,
  nest,
  NLM_F_APPEND,
  NLM_F_CREATE,
} from './message.js';
import {
  decodeCountedPackets,
  decodeExpressions,
  encodeExpressions,
  nestExpression,
  type NftExpression,
} from './nftables-expression.js';

export const NETLINK_NETFILTER = 12;
const SUBSYSTEM = 10;
const nft = (message: number): number => (SUBSYSTEM << 8) | message;

export const NFT_MSG_NEWTABLE = nft(0);
export const NFT_MSG_GETTABLE = nft(1);
export const NFT_MSG_DELTABLE = nft(2);
export const NFT_MSG_NEWCHAIN = nft(3);
export const NFT_MSG_GETCHAIN = nft(4);
export const NFT_MSG_DELCHAIN = nft(5);
export const NFT_MSG_NEWRULE = nft(6);
export const NFT_MSG_GETRULE = nft(7);
export const NFT_MSG_DELRULE = nft(8);
export const NFT_MSG_NEWSET = nft(9);
export const NFT_MSG_GETSET = nft(10);
export const NFT_MSG_DELSET = nft(11);
export const NFT_MSG_NEWSETELEM = nft(12);
export const NFT_MSG_GETSETELEM = nft(13);
export const NFT_MSG_DELSETELEM = nft(14);
export const NFT_MSG_NEWGEN = nft(15);
export const NFT_MSG_GETGEN = nft(16);

export const NFT_FAMILY = { inet: 1, arp: 3, netdev: 5 } as const;
export type NftFamily = keyof typeof NFT_FAMILY;

/** With this flag, only the socket that created the table may change it (Linux 5.12). */
export const NFT_TABLE_F_OWNER = 0x2;
/** With this flag, the table outlives its owner, and a new owner may claim it (Linux 6.9). */
export const NFT_TABLE_F_PERSIST = 0x4;
export const NFT_SET_TIMEOUT = 0x10;
/** With this flag, rules may add elements to the set. */
export const NFT_SET_EVAL = 0x20;

const NFTA_TABLE = { name: 1, flags: 2 } as const;
const NFTA_CHAIN = { table: 1, name: 3, hook: 4, policy: 5, type: 7 } as const;
const NFTA_HOOK = { number: 1, priority: 2, device: 3 } as const;
const NFTA_RULE = { table: 1, chain: 2, expressions: 4 } as const;
const NFTA_SET = {
  table: 1,
  name: 2,
  flags: 3,
  keyType: 4,
  keyLength: 5,
  description: 9,
  id: 10,
  userData: 13,
  expression: 17,
} as const;
const NFTA_SET_DESCRIPTION_SIZE = 1;
const NFTA_ELEMENTS = { table: 1, set: 2, elements: 3 } as const;
const NFTA_ELEMENT = { key: 1, timeout: 4, expiration: 5, expression: 7 } as const;
const NFTA_LIST_ELEM = 1;
const NFTA_DATA_VALUE = 1;
const ACCEPT = 1;
/** The size of struct nfgenmsg. */
const NFGENMSG_BYTES = 4;
/** The maximum number of elements per message. The element list is one attribute, which is limited to 65,535 bytes. */
export const ELEMENTS_MAX = 1000;

/** One message of an nf_tables transaction, before its netlink header is added. */
export interface NftMessage {
  type: number;
  flags: number;
  parts: readonly Uint8Array[];
}

export interface NftTable {
  family: NftFamily;
  name: string;
}

export interface NftChain {
  name: string;
  /**
   * The netfilter hook, as an NF_INET_*, NF_ARP_* or NF_NETDEV_* number. A chain without a hook is reached only from
   * other chains.
   */
  hook?: number;
  priority?: number;
  /** The interface of a hook in the netdev family. */
  device?: string;
  rules: NftExpression[][];
}

export interface NftSet {
  name: string;
  /** The set's NFT_SET_* flags. */
  flags: number;
  /** The number of the key's nft data type, which is used only for displaying the set. */
  keyType: number;
  keyLength: number;
  /** The maximum number of elements. If it is absent, there is no limit. */
  size?: number;
  /** The user data that nft(8) stores with the set, in hex. */
  userData?: string;
  /** Whether each element counts the packets whose lookup finds it. `decodeSet` does not report this. */
  counts?: boolean;
}

export interface NftSetElement {
  key: Uint8Array;
  /** The element's timeout, which starts when the transaction is committed. */
  timeoutMs?: Ms;
  /** The part of the timeout that remains, if it is not the whole (Linux 5.3). */
  leftMs?: Ms;
}

/** A set element from a dump, with its remaining lifetime. */
export interface DumpedSetElement {
  key: Buffer;
  leftMs?: Ms;
  /** The value of the element's counter, if it has one. */
  packets?: number;
}

export function encodeNfgenmsg(family: number, resource = 0): Buffer {
  const bytes = Buffer.from([family, 0, 0, 0]);
  bytes.writeUInt16BE(resource, 2);
  return bytes;
}

const nftMessage = (type: number, table: NftTable, flags: number, parts: readonly Uint8Array[]): NftMessage => ({
  type,
  flags,
  parts: [encodeNfgenmsg(NFT_FAMILY[table.family]), ...parts],
});

/** Returns the message that creates the table, or changes its flags if it already exists. */
export function newTable(table: NftTable, tableFlags = 0): NftMessage {
  const parts = [attributeString(NFTA_TABLE.name, table.name), attributeBe32(NFTA_TABLE.flags, tableFlags)];
  return nftMessage(NFT_MSG_NEWTABLE, table, NLM_F_CREATE, parts);
}

/** Deletes the table with its content. The kernel answers ENOENT if it does not exist. */
export function deleteTable(table: NftTable): NftMessage {
  return nftMessage(NFT_MSG_DELTABLE, table, 0, [attributeString(NFTA_TABLE.name, table.name)]);
}

const chainParts = (table: NftTable, chain: string): Buffer[] => [
  attributeString(NFTA_CHAIN.table, table.name),
  attributeString(NFTA_CHAIN.name, chain),
];

/** Returns the message that creates a chain. A chain with a hook has the type filter and the policy accept. */
export function newChain(table: NftTable, { name, hook, priority = 0, device }: NftChain): NftMessage {
  if (hook === undefined) return nftMessage(NFT_MSG_NEWCHAIN, table, NLM_F_CREATE, chainParts(table, name));
  return nftMessage(NFT_MSG_NEWCHAIN, table, NLM_F_CREATE, [
    ...chainParts(table, name),
    nest(NFTA_CHAIN.hook, [
      attributeBe32(NFTA_HOOK.number, hook),
      attributeBe32(NFTA_HOOK.priority, priority),
      ...(device === undefined ? [] : [attributeString(NFTA_HOOK.device, device)]),
    ]),
    attributeBe32(NFTA_CHAIN.policy, ACCEPT),
    attributeString(NFTA_CHAIN.type, 'filter'),
  ]);
}

/** Returns the message that deletes a chain, to which no rule may refer. */
export const deleteChain = (table: NftTable, chain: string): NftMessage =>
  nftMessage(NFT_MSG_DELCHAIN, table, 0, chainParts(table, chain));

export function newRule(table: NftTable, chain: string, rule: readonly NftExpression[]): NftMessage {
  return nftMessage(NFT_MSG_NEWRULE, table, NLM_F_CREATE | NLM_F_APPEND, [
    attributeString(NFTA_RULE.table, table.name),
    attributeString(NFTA_RULE.chain, chain),
    nest(NFTA_RULE.expressions, encodeExpressions(rule)),
  ]);
}

/** Returns the message that deletes the rules of one chain, or else of all chains in the table. */
export function flushRules(table: NftTable, chain?: string): NftMessage {
  const ofChain = chain === undefined ? [] : [attributeString(NFTA_RULE.chain, chain)];
  return nftMessage(NFT_MSG_DELRULE, table, 0, [attributeString(NFTA_RULE.table, table.name), ...ofChain]);
}

/** Returns the message that deletes a set, to which no rule may refer. */
export function deleteSet(table: NftTable, set: string): NftMessage {
  const parts = [attributeString(NFTA_SET.table, table.name), attributeString(NFTA_SET.name, set)];
  return nftMessage(NFT_MSG_DELSET, table, 0, parts);
}

/** Returns the message that creates a set. `id` can be any number that is unique within the transaction. */
export function newSet(table: NftTable, set: NftSet, id: number): NftMessage {
  return nftMessage(NFT_MSG_NEWSET, table, NLM_F_CREATE, [
    attributeString(NFTA_SET.table, table.name),
    attributeString(NFTA_SET.name, set.name),
    attributeBe32(NFTA_SET.flags, set.flags),
    attributeBe32(NFTA_SET.keyType, set.keyType),
    attributeBe32(NFTA_SET.keyLength, set.keyLength),
    attributeBe32(NFTA_SET.id, id),
    ...(set.size === undefined
      ? []
      : [nest(NFTA_SET.description, [attributeBe32(NFTA_SET_DESCRIPTION_SIZE, set.size)])]),
    ...(set.userData === undefined ? [] : [attribute(NFTA_SET.userData, Buffer.from(set.userData, 'hex'))]),
    ...(set.counts ? [nestExpression(NFTA_SET.expression, { do: 'count' })] : []),
  ]);
}

/** Returns the messages that add the elements to a set, split over as many as needed. An empty list yields no messages. */
export function addElements(table: NftTable, set: string, elements: readonly NftSetElement[]): NftMessage[] {
  const drafts: NftMessage[] = [];
  for (let at = 0; at < elements.length; at += ELEMENTS_MAX) {
    const some = elements.slice(at, at + ELEMENTS_MAX);
    drafts.push(nftMessage(NFT_MSG_NEWSETELEM, table, NLM_F_CREATE, elementParts(table, set, some)));
  }
  return drafts;
}

/**
 * Returns the message that deletes these elements. The kernel rejects it with ENOENT if any of them is missing or has
 * expired.
 */
export function deleteElements(table: NftTable, set: string, keys: readonly Uint8Array[]): NftMessage {
  const elements = keys.map((key) => ({ key }));
  return nftMessage(NFT_MSG_DELSETELEM, table, 0, elementParts(table, set, elements));
}

/** Returns the message that deletes all elements of a set. It also succeeds if the set is empty. */
export function flushSet(table: NftTable, set: string): NftMessage {
  return nftMessage(NFT_MSG_DELSETELEM, table, 0, [
    attributeString(NFTA_ELEMENTS.table, table.name),
    attributeString(NFTA_ELEMENTS.set, set),
  ]);
}

export function elementParts(table: NftTable, set: string, elements: readonly NftSetElement[]): Uint8Array[] {
  const list = elements.map(({ key, timeoutMs, leftMs }) =>
    nest(NFTA_LIST_ELEM, [
      nest(NFTA_ELEMENT.key, [attribute(NFTA_DATA_VALUE, key)]),
      ...(timeoutMs === undefined ? [] : [attributeBe64(NFTA_ELEMENT.timeout, timeoutMs)]),
      ...(leftMs === undefined ? [] : [attributeBe64(NFTA_ELEMENT.expiration, leftMs)]),
    ]),
  );
  return [
    attributeString(NFTA_ELEMENTS.table, table.name),
    attributeString(NFTA_ELEMENTS.set, set),
    nest(NFTA_ELEMENTS.elements, list),
  ];
}

/**
 * Encodes a dump request for the table's family. The kernel filters element dumps by table and set, and rule dumps by
 * table and chain, but may ignore other filters.
 */
export const encodeFamilyDump = (table: NftTable): Uint8Array[] => [encodeNfgenmsg(NFT_FAMILY[table.family])];
/**
 * Encodes a dump request for this table's rules only. Other tables may have thousands of constantly changing rules,
 * which would keep interrupting the dump.
 */
export const encodeRuleDump = (table: NftTable): Uint8Array[] => [
  encodeNfgenmsg(NFT_FAMILY[table.family]),
  attributeString(NFTA_RULE.table, table.name),
];
export const encodeElementDump = (table: NftTable, set: string): Uint8Array[] => [
  encodeNfgenmsg(NFT_FAMILY[table.family]),
  attributeString(NFTA_ELEMENTS.table, table.name),
  attributeString(NFTA_ELEMENTS.set, set),
];

const u32 = (value: Buffer | undefined): number | undefined =>
  value !== undefined && value.length >= 4 ? value.readUInt32BE(0) : undefined;

/** A request for the ruleset's generation names no family. */
export const GENERATION_REQUEST: readonly Buffer[] = [Buffer.alloc(NFGENMSG_BYTES)];
const NFTA_GEN_ID = 1;

export function decodeGeneration(payload: Buffer): number | null {
  return u32(attributeMap(payload, NFGENMSG_BYTES).get(NFTA_GEN_ID)) ?? null;
}

/** Decodes a table message. Returns null if it describes a different family or table. */
export function decodeTable(payload: Buffer, table: NftTable): { flags: number } | null {
  const attributes = attributeMap(payload, NFGENMSG_BYTES);
  if (payload[0] !== NFT_FAMILY[table.family] || readStringAttribute(attributes.get(NFTA_TABLE.name)) !== table.name) {
    return null;
  }
  return { flags: u32(attributes.get(NFTA_TABLE.flags)) ?? 0 };
}

/**
 * Decodes a chain's name and its signature (type, hook, priority and policy), without its rules. A missing hook or
 * different policy yields a different signature. Returns null for a chain of another table.
 */
export function decodeChain(payload: Buffer, table: NftTable): { name: string; form: string } | null {
  const attributes = attributeMap(payload, NFGENMSG_BYTES);
  if (payload[0] !== NFT_FAMILY[table.family] || readStringAttribute(attributes.get(NFTA_CHAIN.table)) !== table.name) {
    return null;
  }
  const hook = attributeMap(attributes.get(NFTA_CHAIN.hook) ?? Buffer.alloc(0));
  const form = formatChainSignature(
    u32(hook.get(NFTA_HOOK.number)),
    u32(hook.get(NFTA_HOOK.priority)),
    readStringAttribute(attributes.get(NFTA_CHAIN.type)),
    u32(attributes.get(NFTA_CHAIN.policy)),
  );
  return { name: readStringAttribute(attributes.get(NFTA_CHAIN.name)) ?? '', form };
}

export const chainSignature = ({ hook, priority }: NftChain): string =>
  hook === undefined ? formatChainSignature() : formatChainSignature(hook, priority, 'filter', ACCEPT);

function formatChainSignature(...[hook, priority, type, policy]: (number | string | undefined)[]): string {
  const signed = typeof priority === 'number' ? priority | 0 : priority;
  return `${type} hook ${hook} priority ${signed} policy ${policy}`;
}

/** Decodes a rule, or returns null if it belongs to another table or to a chain that is not wanted. */
export function decodeRule(
  payload: Buffer,
  table: NftTable,
  isWanted: (chain: string) => boolean = () => true,
): { chain: string; expressions: NftExpression[] } | null {
  const attributes = attributeMap(payload, NFGENMSG_BYTES);
  if (payload[0] !== NFT_FAMILY[table.family] || readStringAttribute(attributes.get(NFTA_RULE.table)) !== table.name) {
    return null;
  }
  const chain = readStringAttribute(attributes.get(NFTA_RULE.chain)) ?? '';
  if (!isWanted(chain)) return null;
  return {
    chain,
    expressions: decodeExpressions(attributes.get(NFTA_RULE.expressions) ?? Buffer.alloc(0)),
  };
}

/** Decodes a set, or returns null if it belongs to another table. */
export function decodeSet(payload: Buffer, table: NftTable): NftSet | null {
  const attributes = attributeMap(payload, NFGENMSG_BYTES);
  if (payload[0] !== NFT_FAMILY[table.family] || readStringAttribute(attributes.get(NFTA_SET.table)) !== table.name) {
    return null;
  }
  const userData = attributes.get(NFTA_SET.userData);
  const description = attributeMap(attributes.get(NFTA_SET.description) ?? Buffer.alloc(0));
  const size = u32(description.get(NFTA_SET_DESCRIPTION_SIZE));
  return {
    name: readStringAttribute(attributes.get(NFTA_SET.name)) ?? '',
    flags: u32(attributes.get(NFTA_SET.flags)) ?? 0,
    keyType: u32(attributes.get(NFTA_SET.keyType)) ?? 0,
    keyLength: u32(attributes.get(NFTA_SET.keyLength)) ?? 0,
    ...(size !== undefined && { size }),
    ...(userData && { userData: userData.toString('hex') }),
  };
}

export function decodeElements(payload: Buffer): DumpedSetElement[] {
  const list = attributeMap(payload, NFGENMSG_BYTES).get(NFTA_ELEMENTS.elements) ?? Buffer.alloc(0);
  return decodeAttributes(list).flatMap(({ value }) => {
    const attributes = attributeMap(value);
    const key = attributeMap(attributes.get(NFTA_ELEMENT.key) ?? Buffer.alloc(0)).get(NFTA_DATA_VALUE);
    const left = attributes.get(NFTA_ELEMENT.expiration);
    const counter = attributes.get(NFTA_ELEMENT.expression);
    if (key === undefined) return [];
    // The key is copied, because the next reply overwrites the buffer that holds it.
    return [
      {
        key: Buffer.from(key),
        ...(left?.length === 8 && { leftMs: Number(left.readBigUInt64BE()) }),
        ...(counter && { packets: decodeCountedPackets(counter) }),
      },
    ];
  });
}
