/**
 * Expressions of nf_tables rules, the few that the gate is made of. They work on register 1, one after the other, as nft(8)
 * shows them with --debug=netlink; a key of several fields goes on in the registers behind it. Source: the kernel's
 * include/uapi/linux/netfilter/nf_tables.h.
 */
import type { Ms } from '../../../src/input.js';
import { writeU32 } from './host-order.js';
import {
  asText,
  attribute,
  attributeBe32,
  attributeBe64,
  attributeMap,
  attributeText,
  decodeAttributes,
  nested,
  NLA_F_NESTED,
} from './message.js';

export interface Field {
  do: 'payload';
  base: number;
  offset: number;
  length: number;
  /** Register; 1 unless told. */
  into?: number;
}

export type Expression =
  | { do: 'meta'; key: number }
  | Field
  /** Goes on if the register is in the set, or if it is not. */
  | { do: 'lookup'; set: string; not: boolean }
  /** Puts what the registers hold into the set, for so long from now. */
  | { do: 'remember'; set: string; forMs: Ms }
  /** Goes on if the register begins with these bytes, in hex. */
  | { do: 'equal'; bytes: string }
  /** Type of the destination address here, RTN_* in host order. */
  | { do: 'type-of-destination' }
  | { do: 'count' }
  | { do: 'drop' }
  /** Anything else that a dump shows. */
  | { do: 'other'; name: string; bytes: string };

export const META = { protocol: 1, outNic: 7, nfproto: 15, l4proto: 16 } as const;
export const BASE = { network: 1, transport: 2 } as const;

const NFTA_LIST_ELEM = 1;
const NFTA_EXPR = { name: 1, data: 2 } as const;
const NFTA_META = { dreg: 1, key: 2 } as const;
const NFTA_PAYLOAD = { dreg: 1, base: 2, offset: 3, length: 4 } as const;
const NFTA_LOOKUP = { set: 1, sreg: 2, flags: 5 } as const;
const NFTA_DYNSET = { set: 1, op: 3, sreg: 4, timeout: 6, flags: 9 } as const;
const NFTA_CMP = { sreg: 1, op: 2, data: 3 } as const;
const NFTA_FIB = { dreg: 1, result: 2, flags: 3 } as const;
const NFTA_IMMEDIATE = { dreg: 1, data: 2 } as const;
const NFTA_DATA = { value: 1, verdict: 2 } as const;
const NFTA_VERDICT_CODE = 1;

const REGISTER_VERDICT = 0;
const REGISTER = 1;
const LOOKUP_NOT = 1;
const UPDATE = 1;
const COMPARE_EQUAL = 0;
const FIB_ADDRESS_TYPE = 3;
const FIB_DESTINATION = 2;
const DROP = 0;

/** Numbers of nft(8)'s own, in what it keeps beside a set. */
const UDATA_SET = { keyByteOrder: 0, keyTypeOf: 3 } as const;
const UDATA_EXPRESSION = { kind: 0, data: 1 } as const;
const HOST_ENDIAN = 1;
const BIG_ENDIAN = 2;
const PAYLOAD = 7;

const nest = (type: number, inner: readonly Uint8Array[]): Buffer => nested(type | NLA_F_NESTED, inner);

const item = (type: number, value: Buffer): Buffer => Buffer.concat([Buffer.of(type, value.length), value]);
function number(type: number, value: number): Buffer {
  const bytes = Buffer.alloc(4);
  writeU32(bytes, value, 0);
  return item(type, bytes);
}

/** What nft(8) keeps beside a set of names, in hex: without it, it shows them empty. */
export const typeOfNames = (): string => number(UDATA_SET.keyByteOrder, HOST_ENDIAN).toString('hex');

/**
 * What nft(8) keeps beside a set of `typeof @th,64,128`, in hex: without it, it does not read back its own list. Source:
 * libnftnl's udata.h, and payload_expr_build_udata of nftables.
 */
export function typeOfField({ base, offset, length }: Field): string {
  // The two zeros: no protocol, and no field of one. nft counts headers from 1, and gives offset and length in bits.
  const field = Buffer.concat([0, 0, base + 1, 8 * offset, 8 * length].map((value, type) => number(type, value)));
  const expression = [number(UDATA_EXPRESSION.kind, PAYLOAD), item(UDATA_EXPRESSION.data, field)];
  const parts = [number(UDATA_SET.keyByteOrder, BIG_ENDIAN), item(UDATA_SET.keyTypeOf, Buffer.concat(expression))];
  return Buffer.concat(parts).toString('hex');
}

/** Items of a NFTA_RULE_EXPRESSIONS. Throws RangeError for what only a dump may show. */
export function encodeExpressions(rule: readonly Expression[]): Buffer[] {
  return rule.map((expression) => {
    const [name, parts] = encoded(expression);
    return nest(NFTA_LIST_ELEM, [attributeText(NFTA_EXPR.name, name), nest(NFTA_EXPR.data, parts)]);
  });
}

function encoded(expression: Expression): [name: string, parts: Buffer[]] {
  switch (expression.do) {
    case 'meta':
      return ['meta', [attributeBe32(NFTA_META.dreg, REGISTER), attributeBe32(NFTA_META.key, expression.key)]];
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
        [attributeText(NFTA_LOOKUP.set, expression.set), attributeBe32(NFTA_LOOKUP.sreg, REGISTER), flags],
      ];
    }
    case 'remember':
      return [
        'dynset',
        [
          attributeText(NFTA_DYNSET.set, expression.set),
          attributeBe32(NFTA_DYNSET.sreg, REGISTER),
          attributeBe32(NFTA_DYNSET.op, UPDATE),
          attributeBe64(NFTA_DYNSET.timeout, expression.forMs),
          attributeBe32(NFTA_DYNSET.flags, 0),
        ],
      ];
    case 'equal': {
      const data = nest(NFTA_CMP.data, [attribute(NFTA_DATA.value, Buffer.from(expression.bytes, 'hex'))]);
      return ['cmp', [attributeBe32(NFTA_CMP.sreg, REGISTER), attributeBe32(NFTA_CMP.op, COMPARE_EQUAL), data]];
    }
    case 'type-of-destination':
      return [
        'fib',
        [
          attributeBe32(NFTA_FIB.dreg, REGISTER),
          attributeBe32(NFTA_FIB.result, FIB_ADDRESS_TYPE),
          attributeBe32(NFTA_FIB.flags, FIB_DESTINATION),
        ],
      ];
    case 'count':
      return ['counter', []];
    case 'drop': {
      const verdict = nest(NFTA_DATA.verdict, [attributeBe32(NFTA_VERDICT_CODE, DROP)]);
      return [
        'immediate',
        [attributeBe32(NFTA_IMMEDIATE.dreg, REGISTER_VERDICT), nest(NFTA_IMMEDIATE.data, [verdict])],
      ];
    }
    case 'other':
      throw new RangeError(`${expression.name} is read, never written`);
  }
}

/** Expressions of a NFTA_RULE_EXPRESSIONS. One that is not exactly as `encodeExpressions` makes them is `other`. */
export function decodeExpressions(list: Buffer): Expression[] {
  if (known.size > KNOWN_MAX) known.clear();
  return decodeAttributes(list).map(({ value }) => {
    const bytes = value.toString('latin1');
    if (!known.has(bytes)) known.set(bytes, decodeExpression(value));
    return known.get(bytes)!;
  });
}

/** By their bytes. The gate's rules repeat a few expressions many times, and are read at each start and after others' transactions. */
const known = new Map<string, Expression>();
const KNOWN_MAX = 256;

function decodeExpression(value: Buffer): Expression {
  const attributes = attributeMap(value);
  const name = asText(attributes.get(NFTA_EXPR.name)) ?? '';
  const data = attributes.get(NFTA_EXPR.data) ?? Buffer.alloc(0);
  return decoded(name, data) ?? { do: 'other', name, bytes: data.toString('hex') };
}

function decoded(name: string, data: Buffer): Expression | null {
  const attributes = attributeMap(data);
  const value = (type: number): number | undefined => {
    const bytes = attributes.get(type);
    return bytes?.length === 4 ? bytes.readUInt32BE(0) : undefined;
  };
  const inside = (type: number, inner: number): Buffer | undefined =>
    attributeMap(attributes.get(type) ?? Buffer.alloc(0)).get(inner);
  const guess = guessed(name, value, inside, attributes);
  if (guess === null) return null;
  if (guess.do === 'count') return guess;
  // Whatever else the kernel says of it: a bit that is not known here may turn the rule's meaning round.
  const [, parts] = encoded(guess);
  return sameAttributes(data, Buffer.concat(parts)) ? guess : null;
}

function guessed(
  name: string,
  value: (type: number) => number | undefined,
  inside: (type: number, inner: number) => Buffer | undefined,
  attributes: Map<number, Buffer>,
): Expression | null {
  switch (name) {
    case 'meta':
      return { do: 'meta', key: value(NFTA_META.key) ?? 0 };
    case 'payload': {
      const into = value(NFTA_PAYLOAD.dreg) ?? REGISTER;
      return {
        do: 'payload',
        base: value(NFTA_PAYLOAD.base) ?? 0,
        offset: value(NFTA_PAYLOAD.offset) ?? 0,
        length: value(NFTA_PAYLOAD.length) ?? 0,
        ...(into !== REGISTER && { into }),
      };
    }
    case 'lookup': {
      const set = asText(attributes.get(NFTA_LOOKUP.set)) ?? '';
      return { do: 'lookup', set, not: value(NFTA_LOOKUP.flags) === LOOKUP_NOT };
    }
    case 'dynset': {
      const timeout = attributes.get(NFTA_DYNSET.timeout);
      const forMs = timeout?.length === 8 ? Number(timeout.readBigUInt64BE()) : 0;
      return { do: 'remember', set: asText(attributes.get(NFTA_DYNSET.set)) ?? '', forMs };
    }
    case 'cmp':
      return { do: 'equal', bytes: (inside(NFTA_CMP.data, NFTA_DATA.value) ?? Buffer.alloc(0)).toString('hex') };
    case 'fib':
      return { do: 'type-of-destination' };
    case 'counter':
      return { do: 'count' };
    case 'immediate':
      return { do: 'drop' };
    default:
      return null;
  }
}

/** Same types with the same values, whatever their order; flag bits of the types aside, at both levels. */
function sameAttributes(a: Buffer, b: Buffer): boolean {
  const [mine, theirs] = [attributeMap(a), attributeMap(b)];
  if (mine.size !== theirs.size) return false;
  return [...mine].every(([type, value]) => {
    const other = theirs.get(type);
    return other !== undefined && (value.equals(other) || (isNested(value) && sameAttributes(value, other)));
  });
}

/** Is it attributes through and through? */
function isNested(value: Buffer): boolean {
  const found = decodeAttributes(value);
  const bytes = found.reduce((sum, { value: inner }) => sum + ((4 + inner.length + 3) & ~3), 0);
  return found.length > 0 && bytes === ((value.length + 3) & ~3);
}
