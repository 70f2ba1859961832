/**
 * Encodes and decodes the few nf_tables expressions that the gate's rules use. They run in sequence on register 1, as
 * nft(8) shows with --debug=netlink. A key of several fields continues in the following registers. See the kernel's
 * include/uapi/linux/netfilter/nf_tables.h.
 */

import type { Ms } from '../../../src/base/time.js';
import { writeU32 } from './host-order.js';
import {
  readStringAttribute,
  attribute,
  attributeBe32,
  attributeBe64,
  attributeMap,
  attributeString,
  decodeAttributes,
  nest,
} from './message.js';

export interface NftPayloadField {
  do: 'payload';
  base: number;
  offset: number;
  length: number;
  /** The destination register. The default is 1. */
  into?: number;
}

/** `into` and `from` name another register than 1. */
export type NftExpression =
  | { do: 'meta'; key: number; into?: number }
  /** Copies the register into the packet's metadata. */
  | { do: 'set-meta'; key: number }
  | NftPayloadField
  /** Matches if the register's value is in the set or, with `not`, if it is not in the set. */
  | { do: 'lookup'; set: string; not: boolean; from?: number }
  /** Adds the registers' value to the set, with a timeout of `forMs`. With `counts`, the element counts its packets. */
  | { do: 'remember'; set: string; forMs: Ms; from?: number; counts?: boolean }
  /** Matches this many packets in a second, all of which may come at once. */
  | { do: 'limit'; perSecond: number }
  /** Matches if the register starts with these bytes, given in hex. */
  | { do: 'equal'; bytes: string }
  /** Matches unless the register starts with these bytes, given in hex. */
  | { do: 'unequal'; bytes: string }
  /** Clears the bits of the register that are not set in these bytes, given in hex. */
  | { do: 'mask'; bytes: string; into?: number }
  /** Loads these bytes, given in hex. */
  | { do: 'constant'; bytes: string; into?: number }
  /** Copies the register into a header, and corrects the Internet checksum at the offset `checksumAt`. */
  | { do: 'write-header'; base: number; offset: number; length: number; checksumAt?: number }
  /** Sends the frame, or a copy of it, through the interface whose index is in the register. */
  | { do: 'fwd' | 'dup' }
  /** Loads the route type (RTN_*) of the destination address on this host or on the input interface, in host byte order. */
  | { do: 'type-of-destination'; onInNic?: true }
  | { do: 'count' }
  | { do: 'drop' | 'accept' | 'return' }
  | { do: 'jump' | 'goto'; chain: string }
  /** Represents any other expression that appears in a dump. */
  | { do: 'other'; name: string; bytes: string };

export const NFT_META_KEY = {
  protocol: 1,
  priority: 2,
  mark: 3,
  inIndex: 4,
  inNic: 6,
  outNic: 7,
  inType: 8,
  nfproto: 15,
  l4proto: 16,
  packetType: 19,
  inKind: 26,
} as const;
export const NFT_PAYLOAD_BASE = { link: 0, network: 1, transport: 2 } as const;

const NFTA_LIST_ELEM = 1;
const NFTA_EXPR = { name: 1, data: 2 } as const;
const NFTA_META = { dreg: 1, key: 2, sreg: 3 } as const;
const NFTA_PAYLOAD = { dreg: 1, base: 2, offset: 3, length: 4, sreg: 5, checksumType: 6, checksumAt: 7 } as const;
const NFTA_LOOKUP = { set: 1, sreg: 2, flags: 5 } as const;
const NFTA_DYNSET = { set: 1, op: 3, sreg: 4, timeout: 6, expression: 7, flags: 9 } as const;
const NFTA_LIMIT = { rate: 1, seconds: 2, burst: 3 } as const;
const NFTA_COUNTER_PACKETS = 2;
const NFTA_CMP = { sreg: 1, op: 2, data: 3 } as const;
const NFTA_FIB = { dreg: 1, result: 2, flags: 3 } as const;
const NFTA_IMMEDIATE = { dreg: 1, data: 2 } as const;
const NFTA_DATA = { value: 1, verdict: 2 } as const;
const NFTA_VERDICT = { code: 1, chain: 2 } as const;
const NFTA_BITWISE = { sreg: 1, dreg: 2, length: 3, mask: 4, xor: 5, op: 6 } as const;
const NFTA_SREG_DEV = { fwd: 1, dup: 2 } as const;

const REGISTER_VERDICT = 0;
const REGISTER = 1;
const LOOKUP_NOT = 1;
const UPDATE = 1;
const INTERNET_CHECKSUM = 1;
const COMPARE = { equal: 0, unequal: 1 } as const;
const FIB_ADDRESS_TYPE = 3;
const FIB_DESTINATION = 2;
const FIB_IN_NIC = 8;
const VERDICT = { drop: 0, accept: 1, jump: -3, goto: -4, return: -5 } as const;

/** The item of a set's user data that gives the byte order of its keys. See libnftnl's udata.h. */
const UDATA_KEY_BYTE_ORDER = 0;
const HOST_ENDIAN = 1;

const dataValue = (type: number, hex: string): Buffer =>
  nest(type, [attribute(NFTA_DATA.value, Buffer.from(hex, 'hex'))]);

/**
 * Returns, in hex, the user data that nft(8) stores with a set of interface names. Without it, nft lists the names as
 * empty.
 */
export function nftUserDataForIfnameSet(): string {
  const item = Buffer.of(UDATA_KEY_BYTE_ORDER, 4, 0, 0, 0, 0);
  writeU32(item, HOST_ENDIAN, 2);
  return item.toString('hex');
}

/**
 * Encodes the items of an NFTA_RULE_EXPRESSIONS attribute. Throws a RangeError for an `other` expression, which can
 * only come from a dump.
 */
export function encodeExpressions(rule: readonly NftExpression[]): Buffer[] {
  return rule.map((expression) => nestExpression(NFTA_LIST_ELEM, expression));
}

export function nestExpression(type: number, expression: NftExpression): Buffer {
  const [name, parts] = encodeExpression(expression);
  return nest(type, [attributeString(NFTA_EXPR.name, name), nest(NFTA_EXPR.data, parts)]);
}

/** Returns the packets of a set element's counter expression. */
export function decodeCountedPackets(expression: Buffer): number {
  const packets = attributeMap(attributeMap(expression).get(NFTA_EXPR.data) ?? Buffer.alloc(0)).get(
    NFTA_COUNTER_PACKETS,
  );
  return packets?.length === 8 ? Number(packets.readBigUInt64BE()) : 0;
}

function encodeExpression(expression: NftExpression): [name: string, parts: Buffer[]] {
  switch (expression.do) {
    case 'meta':
      return [
        'meta',
        [attributeBe32(NFTA_META.dreg, expression.into ?? REGISTER), attributeBe32(NFTA_META.key, expression.key)],
      ];
    case 'set-meta':
      return ['meta', [attributeBe32(NFTA_META.key, expression.key), attributeBe32(NFTA_META.sreg, REGISTER)]];
    case 'payload':
      return [
        'payload',
        [
          attributeBe32(NFTA_PAYLOAD.dreg, expression.into ?? REGISTER),
          attributeBe32(NFTA_PAYLOAD.base, expression.base),
          attributeBe32(NFTA_PAYLOAD.offset, expression.offset),
          attributeBe32(NFTA_PAYLOAD.length, expression.length),
        ],
      ];
    case 'lookup': {
      const flags = attributeBe32(NFTA_LOOKUP.flags, expression.not ? LOOKUP_NOT : 0);
      return [
        'lookup',
        [
          attributeString(NFTA_LOOKUP.set, expression.set),
          attributeBe32(NFTA_LOOKUP.sreg, expression.from ?? REGISTER),
          flags,
        ],
      ];
    }
    case 'remember':
      return [
        'dynset',
        [
          attributeString(NFTA_DYNSET.set, expression.set),
          attributeBe32(NFTA_DYNSET.sreg, expression.from ?? REGISTER),
          attributeBe32(NFTA_DYNSET.op, UPDATE),
          attributeBe64(NFTA_DYNSET.timeout, expression.forMs),
          ...(expression.counts ? [nestExpression(NFTA_DYNSET.expression, { do: 'count' })] : []),
          attributeBe32(NFTA_DYNSET.flags, 0),
        ],
      ];
    case 'limit':
      return [
        'limit',
        [
          attributeBe64(NFTA_LIMIT.rate, expression.perSecond),
          attributeBe64(NFTA_LIMIT.seconds, 1),
          attributeBe32(NFTA_LIMIT.burst, expression.perSecond),
        ],
      ];
    case 'equal':
    case 'unequal': {
      const op = attributeBe32(NFTA_CMP.op, COMPARE[expression.do]);
      return ['cmp', [attributeBe32(NFTA_CMP.sreg, REGISTER), op, dataValue(NFTA_CMP.data, expression.bytes)]];
    }
    case 'mask':
      return [
        'bitwise',
        [
          attributeBe32(NFTA_BITWISE.sreg, expression.into ?? REGISTER),
          attributeBe32(NFTA_BITWISE.dreg, expression.into ?? REGISTER),
          attributeBe32(NFTA_BITWISE.length, expression.bytes.length / 2),
          dataValue(NFTA_BITWISE.mask, expression.bytes),
          dataValue(NFTA_BITWISE.xor, '0'.repeat(expression.bytes.length)),
        ],
      ];
    case 'constant':
      return [
        'immediate',
        [
          attributeBe32(NFTA_IMMEDIATE.dreg, expression.into ?? REGISTER),
          dataValue(NFTA_IMMEDIATE.data, expression.bytes),
        ],
      ];
    case 'write-header':
      return [
        'payload',
        [
          attributeBe32(NFTA_PAYLOAD.sreg, REGISTER),
          attributeBe32(NFTA_PAYLOAD.base, expression.base),
          attributeBe32(NFTA_PAYLOAD.offset, expression.offset),
          attributeBe32(NFTA_PAYLOAD.length, expression.length),
          ...(expression.checksumAt === undefined
            ? []
            : [
                attributeBe32(NFTA_PAYLOAD.checksumType, INTERNET_CHECKSUM),
                attributeBe32(NFTA_PAYLOAD.checksumAt, expression.checksumAt),
              ]),
        ],
      ];
    case 'fwd':
    case 'dup':
      return [expression.do, [attributeBe32(NFTA_SREG_DEV[expression.do], REGISTER)]];
    case 'type-of-destination':
      return [
        'fib',
        [
          attributeBe32(NFTA_FIB.dreg, REGISTER),
          attributeBe32(NFTA_FIB.result, FIB_ADDRESS_TYPE),
          attributeBe32(NFTA_FIB.flags, FIB_DESTINATION | (expression.onInNic ? FIB_IN_NIC : 0)),
        ],
      ];
    case 'count':
      return ['counter', []];
    case 'drop':
    case 'accept':
    case 'return':
    case 'jump':
    case 'goto': {
      const verdict = nest(NFTA_DATA.verdict, [
        attributeBe32(NFTA_VERDICT.code, VERDICT[expression.do]),
        ...('chain' in expression ? [attributeString(NFTA_VERDICT.chain, expression.chain)] : []),
      ]);
      return [
        'immediate',
        [attributeBe32(NFTA_IMMEDIATE.dreg, REGISTER_VERDICT), nest(NFTA_IMMEDIATE.data, [verdict])],
      ];
    }
    case 'other':
      throw new RangeError(`the nftables expression ${expression.name} can be decoded, but not encoded`);
  }
}

/**
 * Decodes an NFTA_RULE_EXPRESSIONS attribute. An expression that is not exactly what `encodeExpressions` produces is
 * decoded as `other`. So are the expressions that alter or send a frame, because no rule with them is ever compared.
 */
export function decodeExpressions(list: Buffer): NftExpression[] {
  if (decodeCache.size > DECODE_CACHE_MAX) decodeCache.clear();
  return decodeAttributes(list).map(({ value }) => {
    const bytes = value.toString('latin1');
    return decodeCache.getOrInsertComputed(bytes, () => decodeExpression(value));
  });
}

/**
 * Caches decoded expressions by their bytes. The gate's rules repeat a few expressions many times, and are read at each
 * start and after other programs' transactions.
 */
const decodeCache = new Map<string, NftExpression>();
const DECODE_CACHE_MAX = 256;

function decodeExpression(value: Buffer): NftExpression {
  const attributes = attributeMap(value);
  const name = readStringAttribute(attributes.get(NFTA_EXPR.name)) ?? '';
  const data = attributes.get(NFTA_EXPR.data) ?? Buffer.alloc(0);
  return decodeKnownExpression(name, data) ?? { do: 'other', name, bytes: data.toString('hex') };
}

function decodeKnownExpression(name: string, data: Buffer): NftExpression | null {
  const attributes = attributeMap(data);
  const value = (type: number): number | undefined => {
    const bytes = attributes.get(type);
    return bytes?.length === 4 ? bytes.readUInt32BE(0) : undefined;
  };
  const inside = (type: number, inner: number): Buffer | undefined =>
    attributeMap(attributes.get(type) ?? Buffer.alloc(0)).get(inner);
  const guess = guessExpression(name, value, inside, attributes);
  if (guess === null) return null;
  if (guess.do === 'count') return guess;
  // Accept the decoded expression only if it re-encodes to the same attributes, because an unknown flag could invert
  // the rule's meaning.
  const [, parts] = encodeExpression(guess);
  // Linux 5.6 and later also report the bitwise operation, which is 0 for a mask.
  if (guess.do === 'mask' && attributes.has(NFTA_BITWISE.op)) parts.push(attributeBe32(NFTA_BITWISE.op, 0));
  return sameAttributes(data, Buffer.concat(parts)) ? guess : null;
}

function guessExpression(
  name: string,
  value: (type: number) => number | undefined,
  inside: (type: number, inner: number) => Buffer | undefined,
  attributes: Map<number, Buffer>,
): NftExpression | null {
  const into = (type: number): { into?: number } => (value(type) === REGISTER ? {} : { into: value(type) ?? 0 });
  switch (name) {
    case 'meta':
      if (attributes.has(NFTA_META.sreg)) return { do: 'set-meta', key: value(NFTA_META.key) ?? 0 };
      return { do: 'meta', key: value(NFTA_META.key) ?? 0, ...into(NFTA_META.dreg) };
    case 'payload':
      return {
        do: 'payload',
        base: value(NFTA_PAYLOAD.base) ?? 0,
        offset: value(NFTA_PAYLOAD.offset) ?? 0,
        length: value(NFTA_PAYLOAD.length) ?? 0,
        ...into(NFTA_PAYLOAD.dreg),
      };
    case 'lookup': {
      const set = readStringAttribute(attributes.get(NFTA_LOOKUP.set)) ?? '';
      const from = value(NFTA_LOOKUP.sreg) ?? REGISTER;
      return { do: 'lookup', set, not: value(NFTA_LOOKUP.flags) === LOOKUP_NOT, ...(from !== REGISTER && { from }) };
    }
    case 'dynset': {
      const timeout = attributes.get(NFTA_DYNSET.timeout);
      const forMs = timeout?.length === 8 ? Number(timeout.readBigUInt64BE()) : 0;
      return { do: 'remember', set: readStringAttribute(attributes.get(NFTA_DYNSET.set)) ?? '', forMs };
    }
    case 'cmp':
      return {
        do: value(NFTA_CMP.op) === COMPARE.unequal ? 'unequal' : 'equal',
        bytes: inside(NFTA_CMP.data, NFTA_DATA.value)?.toString('hex') ?? '',
      };
    case 'bitwise':
      return {
        do: 'mask',
        bytes: inside(NFTA_BITWISE.mask, NFTA_DATA.value)?.toString('hex') ?? '',
        ...into(NFTA_BITWISE.dreg),
      };
    case 'fib':
      return { do: 'type-of-destination', ...(value(NFTA_FIB.flags) !== FIB_DESTINATION && { onInNic: true }) };
    case 'counter':
      return { do: 'count' };
    case 'immediate': {
      const constant = inside(NFTA_IMMEDIATE.data, NFTA_DATA.value);
      if (constant) return { do: 'constant', bytes: constant.toString('hex'), ...into(NFTA_IMMEDIATE.dreg) };
      const verdict = attributeMap(inside(NFTA_IMMEDIATE.data, NFTA_DATA.verdict) ?? Buffer.alloc(0));
      const bytes = verdict.get(NFTA_VERDICT.code);
      const code = bytes?.length === 4 ? bytes.readInt32BE(0) : undefined;
      const chain = readStringAttribute(verdict.get(NFTA_VERDICT.chain));
      if (chain !== undefined) return { do: code === VERDICT.goto ? 'goto' : 'jump', chain };
      return { do: code === VERDICT.accept ? 'accept' : code === VERDICT.return ? 'return' : 'drop' };
    }
    default:
      return null;
  }
}

/**
 * Returns whether two attribute lists have the same types and values, in any order. The types' flag bits are ignored,
 * in nested attributes too.
 */
function sameAttributes(a: Buffer, b: Buffer): boolean {
  const [mine, theirs] = [attributeMap(a), attributeMap(b)];
  if (mine.size !== theirs.size) return false;
  return [...mine].every(([type, value]) => {
    const other = theirs.get(type);
    return other !== undefined && (value.equals(other) || (isNested(value) && sameAttributes(value, other)));
  });
}

/** Returns whether the value consists entirely of attributes. */
function isNested(value: Buffer): boolean {
  const found = decodeAttributes(value);
  const bytes = found.reduce((sum, { value: inner }) => sum + ((4 + inner.length + 3) & ~3), 0);
  return found.length > 0 && bytes === ((value.length + 3) & ~3);
}
