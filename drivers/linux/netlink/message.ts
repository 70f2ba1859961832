/**
 * Encodes and decodes generic netlink headers, attributes and acknowledgments, with no knowledge of links or routes.
 * See RFC 3549 section 2.3, and the kernel's include/uapi/linux/netlink.h for later additions.
 */

import { getSystemErrorMap, getSystemErrorName } from 'node:util';
import { readI32, readU16, readU32, writeU16, writeU32 } from './host-order.js';

export const NLMSG_ERROR = 2;
export const NLMSG_DONE = 3;

export const NLM_F_REQUEST = 0x1;
export const NLM_F_ACK = 0x4;
/** This flag means that the table changed during the dump, so the result is inconsistent. */
export const NLM_F_DUMP_INTR = 0x10;
export const NLM_F_DUMP = 0x300;
export const NLM_F_REPLACE = 0x100;
export const NLM_F_EXCL = 0x200;
export const NLM_F_CREATE = 0x400;
export const NLM_F_APPEND = 0x800;

const NLM_F_CAPPED = 0x100;
const NLM_F_ACK_TLVS = 0x200;
const NLMSGERR_ATTR_MSG = 1;
export const HEADER_BYTES = 16;
/** The two highest bits of an attribute's type are the flags "nested" and "network byte order". */
export const NLA_F_NESTED = 0x8000;
const NLA_TYPE_MASK = 0x3fff;

export interface NetlinkMessage {
  type: number;
  flags: number;
  sequence: number;
  port: number;
  /** The bytes after the header: a fixed part followed by attributes. This is a view of the input, not a copy. */
  payload: Buffer;
}

export interface NetlinkAttribute {
  /** The type as received, including flag bits. */
  rawType: number;
  type: number;
  value: Buffer;
}

/** The kernel rejected a netlink request or did not answer it. */
export class NetlinkError extends Error {
  constructor(
    /** The errno name, such as `EEXIST`. */
    readonly code: string,
    /** The kernel's extended error message, or else the description of the errno. */
    readonly text: string,
  ) {
    super(`${code}: ${text}`);
  }

  static fromErrno(errno: number, text?: string): NetlinkError {
    const code = getSystemErrorName(-Math.abs(errno));
    return new NetlinkError(code, text ?? getSystemErrorMap().get(-Math.abs(errno))?.[1] ?? `errno ${errno}`);
  }
}

const aligned = (length: number) => (length + 3) & ~3;

/**
 * Encodes one message from `parts`, which are the fixed part followed by the attributes. The sender's port ID is left
 * for the kernel to fill in.
 */
export function encodeMessage(type: number, flags: number, sequence: number, parts: readonly Uint8Array[]): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  const message = Buffer.concat([header, ...parts]);
  writeU32(message, message.length, 0);
  writeU16(message, type, 4);
  writeU16(message, flags, 6);
  writeU32(message, sequence, 8);
  return message;
}

/**
 * Decodes all complete messages in one datagram. Decoding stops at an invalid length, because the start of the next
 * message is then unknown.
 */
export function decodeMessages(bytes: Buffer): NetlinkMessage[] {
  const messages: NetlinkMessage[] = [];
  for (let at = 0; at + HEADER_BYTES <= bytes.length;) {
    const length = readU32(bytes, at);
    if (length < HEADER_BYTES || at + length > bytes.length) break;
    messages.push({
      type: readU16(bytes, at + 4),
      flags: readU16(bytes, at + 6),
      sequence: readU32(bytes, at + 8),
      port: readU32(bytes, at + 12),
      payload: bytes.subarray(at + HEADER_BYTES, at + length),
    });
    at += aligned(length);
  }
  return messages;
}

export function attribute(rawType: number, value: Uint8Array): Buffer {
  const bytes = Buffer.alloc(aligned(4 + value.length));
  writeU16(bytes, 4 + value.length, 0);
  writeU16(bytes, rawType, 2);
  bytes.set(value, 4);
  return bytes;
}

export function attributeU8(type: number, value: number): Buffer {
  return attribute(type, Uint8Array.of(value));
}

export function attributeU32(type: number, value: number): Buffer {
  const bytes = Buffer.alloc(4);
  writeU32(bytes, value, 0);
  return attribute(type, bytes);
}

/** Encodes a big-endian 32-bit attribute, for the few parts of netlink that use network byte order. */
export function attributeBe32(type: number, value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value | 0);
  return attribute(type, bytes);
}

export function attributeBe64(type: number, value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return attribute(type, bytes);
}

export function attributeString(type: number, text: string): Buffer {
  return attribute(type, Buffer.from(`${text}\0`));
}

export function nestedAttribute(type: number, inner: readonly Uint8Array[]): Buffer {
  return attribute(type, Buffer.concat(inner));
}

/** Like `nestedAttribute`, but with the flag that the netfilter subsystems require. */
export function nest(type: number, inner: readonly Uint8Array[]): Buffer {
  return nestedAttribute(type | NLA_F_NESTED, inner);
}

/** Decodes the attributes from offset `start` up to the first malformed one. */
export function decodeAttributes(bytes: Buffer, start = 0): NetlinkAttribute[] {
  const found: NetlinkAttribute[] = [];
  for (let at = start; at + 4 <= bytes.length;) {
    const length = readU16(bytes, at);
    if (length < 4 || at + length > bytes.length) break;
    const rawType = readU16(bytes, at + 2);
    found.push({ rawType, type: rawType & NLA_TYPE_MASK, value: bytes.subarray(at + 4, at + length) });
    at += aligned(length);
  }
  return found;
}

/** Decodes attributes into a map by type. The last attribute of each type wins, as in the kernel. */
export function attributeMap(bytes: Buffer, start = 0): Map<number, Buffer> {
  return new Map(decodeAttributes(bytes, start).map(({ type, value }) => [type, value]));
}

/** Returns the value of a u32 attribute, or undefined if it is absent or too short. */
export function readU32Attribute(value: Buffer | undefined): number | undefined {
  return value !== undefined && value.length >= 4 ? readU32(value, 0) : undefined;
}

export function readU8Attribute(value: Buffer | undefined): number | undefined {
  return value?.[0];
}

/** Returns the value of a NUL-terminated string attribute. */
export function readStringAttribute(value: Buffer | undefined): string | undefined {
  if (value === undefined) return undefined;
  const end = value.indexOf(0);
  return value.toString('utf8', 0, end < 0 ? value.length : end);
}

/**
 * Decodes the result in an NLMSG_ERROR or NLMSG_DONE message. Returns null for success, and otherwise the error, with
 * the extended acknowledgment's text if the kernel sent one.
 */
export function decodeNetlinkError(message: NetlinkMessage): NetlinkError | null {
  const { payload, flags } = message;
  const errno = payload.length >= 4 ? readI32(payload, 0) : 0;
  if (errno >= 0) return null;
  let text: string | undefined;
  if (flags & NLM_F_ACK_TLVS) {
    const original = message.type === NLMSG_ERROR && payload.length >= 8 ? readU32(payload, 4) : 0;
    const skip = message.type === NLMSG_DONE ? 4 : 4 + (flags & NLM_F_CAPPED ? HEADER_BYTES : aligned(original));
    text = readStringAttribute(attributeMap(payload, skip).get(NLMSGERR_ATTR_MSG));
  }
  return NetlinkError.fromErrno(errno, text);
}
