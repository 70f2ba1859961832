/**
 * The protocol between a node and a tie-breaker, which stores one opaque value with compare-and-swap.
 *
 * A frame on the TCP connection is a 4-byte big-endian length followed by an envelope in JSON. The envelope's body is
 * authenticated with HMAC-SHA-256, once for each transport key that the sender has. There is no handshake, so that a
 * request takes one round trip. Replays are harmless instead: a reply is bound to the random nonce of its request, and
 * a swap names the version that it replaces, which is random and never comes back.
 */

import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';

const PROTOCOL = 1;
const LENGTH_BYTES = 4;
/** The limit leaves a wide margin, because the record is compressed. */
export const FRAME_MAX_BYTES = 1 << 20;
/** The fields before an envelope's body fit into this length, and so do those after it. */
const FIELDS_MAX_BYTES = 512;

export interface Register {
  /** 32 random hex digits. An empty register has a version too, so that a replayed request cannot fill it again. */
  version: string;
  /** The encrypted record, or null if the register is empty. */
  value: string | null;
}

export type Operation = { op: 'get' } | { op: 'swap'; expect: string; next: Register };

export type Result =
  /** The register now holds what the swap asked for. */
  | { is: 'swapped' }
  /** The answer to a get, or to a swap that expected another version. */
  | { is: 'current'; register: Register }
  /** The tie-breaker could not store the value. `code` is an errno name. */
  | { is: 'failed'; code: string };

/** A refusal cannot be authenticated. It only selects an error message, and otherwise counts as no answer. */
export type Refusal = 'protocol' | 'cluster' | 'key';
const REFUSALS: readonly Refusal[] = ['protocol', 'cluster', 'key'];

export interface Identity {
  cluster: string;
  /** The transport keys, with the newest last. */
  keys: readonly Buffer[];
}

type Fields = Record<string, unknown>;

export const randomVersion = (): string => randomBytes(16).toString('hex');
const isVersion = (value: unknown): value is string => typeof value === 'string' && /^[0-9a-f]{32}$/.test(value);

export function parseRegister(given: unknown): Register | null {
  const { version, value } = (given ?? {}) as Fields;
  return isVersion(version) && (value === null || typeof value === 'string') ? { version, value } : null;
}

export function encodeRequest({ cluster, keys }: Identity, nonce: string, operation: Operation): Buffer {
  const body = JSON.stringify({ nonce, ...operation });
  return frameOf({
    protocol: PROTOCOL,
    cluster,
    body,
    macs: keys.map((key) => macOf(key, `request ${cluster}`, body)),
  });
}

export function decodeRequest(
  { cluster, keys }: Identity,
  frame: Buffer,
): { nonce: string; operation: Operation } | Refusal {
  const envelope = parseEnvelope(frame);
  if (envelope['protocol'] !== PROTOCOL) return 'protocol';
  if (envelope['cluster'] !== cluster) return 'cluster';
  if (!keys.some((key) => isAuthentic(envelope, key, `request ${cluster}`))) return 'key';
  const { nonce, op, expect, next } = parseFields(envelope['body'] as string);
  if (!isVersion(nonce)) return 'protocol';
  if (op === 'get') return { nonce, operation: { op } };
  const register = parseRegister(next);
  if (op !== 'swap' || !isVersion(expect) || register === null) return 'protocol';
  return { nonce, operation: { op, expect, next: register } };
}

export function encodeReply({ keys }: Identity, nonce: string, result: Result): Buffer {
  const body = JSON.stringify(result);
  return frameOf({ body, macs: keys.map((key) => macOf(key, `reply ${nonce}`, body)) });
}

export const encodeRefusal = (refused: Refusal): Buffer => frameOf({ refused });

export interface Reply {
  result: Result;
  /** Whether the tie-breaker has the newest of this node's keys. */
  hasNewestKey: boolean;
}

/** Returns null if the frame is not an authentic reply to the request with that nonce. */
export function decodeReply({ keys }: Identity, nonce: string, frame: Buffer): Reply | Refusal | null {
  const envelope = parseEnvelope(frame);
  const matches = keys.map((key) => isAuthentic(envelope, key, `reply ${nonce}`));
  if (!matches.includes(true)) return REFUSALS.find((refusal) => refusal === envelope['refused']) ?? null;
  const result = parseResult(parseFields(envelope['body'] as string));
  return result && { result, hasNewestKey: matches.at(-1)! };
}

function parseResult({ is, register, code }: Fields): Result | null {
  if (is === 'swapped') return { is };
  if (is === 'failed') return typeof code === 'string' && /^\w{1,32}$/.test(code) ? { is, code } : null;
  const parsed = parseRegister(register);
  return is === 'current' && parsed !== null ? { is, register: parsed } : null;
}

function macOf(key: Buffer, context: string, body: string): string {
  return createHmac('sha256', key).update(`${context}\n`).update(body).digest('hex');
}

function isAuthentic({ body, macs }: Fields, key: Buffer, context: string): boolean {
  if (typeof body !== 'string' || !Array.isArray(macs) || macs.length > 2) return false;
  const expected = Buffer.from(macOf(key, context, body));
  return macs.some((mac) => {
    const given = Buffer.from(typeof mac === 'string' ? mac : '');
    return given.length === expected.length && timingSafeEqual(given, expected);
  });
}

/**
 * Parses a frame that is not authenticated yet. A megabyte of nested JSON would take 200 ms, so a long frame must consist
 * of a few short fields around the body, which is parsed as a single string.
 */
function parseEnvelope(frame: Buffer): Fields {
  if (frame.length <= 2 * FIELDS_MAX_BYTES) return parseFields(frame.toString());
  const key = frame.subarray(0, FIELDS_MAX_BYTES).indexOf('"body":"');
  const macs = frame.subarray(-FIELDS_MAX_BYTES).lastIndexOf(',"macs":[');
  if (key < 0 || macs < 0) return {};
  const [start, end] = [key + '"body":'.length, frame.length - FIELDS_MAX_BYTES + macs];
  const fields = parseFields(`${frame.toString('utf8', 0, start)}null${frame.toString('utf8', end)}`);
  try {
    return { ...fields, body: JSON.parse(frame.toString('utf8', start, end)) as string };
  } catch {
    return {};
  }
}

/** Returns an empty object if the text is not a JSON object. */
export function parseFields(text: string): Fields {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? (value as Fields) : {};
  } catch {
    return {};
  }
}

function frameOf(envelope: Fields): Buffer {
  const payload = Buffer.from(JSON.stringify(envelope));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(payload.length);
  return Buffer.concat([length, payload]);
}

/** Collects the bytes of a connection into frames. Each side waits for the other's frame before it sends the next. */
export class FrameReader {
  #buffer = Buffer.alloc(0);
  #filled = 0;

  /** The announced length of the frame that is being collected, or 0 while it is unknown. */
  get announcedBytes(): number {
    return this.#filled < LENGTH_BYTES ? 0 : this.#buffer.readUInt32BE();
  }

  /** Returns the frame's payload once it is complete, or 'invalid' if it is too large or more bytes follow it. */
  add(chunk: Buffer): Buffer | 'incomplete' | 'invalid' {
    const filled = this.#filled + chunk.length;
    if (filled > LENGTH_BYTES + FRAME_MAX_BYTES) return 'invalid';
    if (filled > this.#buffer.length) this.#buffer = Buffer.concat([this.#buffer], 2 * filled);
    chunk.copy(this.#buffer, this.#filled);
    this.#filled = filled;
    if (filled < LENGTH_BYTES) return 'incomplete';
    const length = this.#buffer.readUInt32BE();
    if (length > FRAME_MAX_BYTES || filled > LENGTH_BYTES + length) return 'invalid';
    if (filled < LENGTH_BYTES + length) return 'incomplete';
    const payload = this.#buffer.subarray(LENGTH_BYTES, filled);
    this.#buffer = Buffer.alloc(0);
    this.#filled = 0;
    return payload;
  }
}
