/**
 * Encodes the request with which the active node has a peer probe who answers for some addresses, and the peer's result
 * (heartbeat parts `inquiry` and `probeResult`). Both messages list the MACs of the sender's own NICs.
 *
 *   inquiry      token(4) macs addresses
 *   probeResult  token(4) macs n(1) [address mac(6)]…
 *   macs = n(1) [mac(6)]…   addresses = n(1) [address]…   address = family(1) bytes(4 or 16)
 */

import { formatIp, ipBytes } from '../../base/ip.js';
import { MAC_LENGTH, readMac, writeMac } from './mac.js';
import { numberAt, putNumber } from './octet.js';
import { PART_MAX_BYTES } from './part.js';

/** The maximum number of its own MAC addresses that a node lists in a message. Any others are omitted. */
export const MAX_OWN_MACS_PER_PROBE_MESSAGE = 8;
/** The maximum number of addresses in one probe request, chosen so that the result fits in one heartbeat part. */
export const PROBE_ADDRESSES_MAX = 32;

export interface AddressProbeRequest {
  /** The ID that the requester chose for this probe. It is below 2^32. */
  token: number;
  macs: string[];
  /** The IP addresses to probe, in canonical form. */
  addresses: string[];
}

export interface AddressProbeResult {
  token: number;
  macs: string[];
  /** The replies to the probe. An address appears once for each MAC that answered for it, and not at all if none did. */
  seen: { address: string; mac: string }[];
}

/**
 * Encodes a probe request. Throws a RangeError for more than `PROBE_ADDRESSES_MAX` addresses, which indicates a bug in
 * the caller.
 */
export function encodeProbeRequest({ token, macs, addresses }: AddressProbeRequest): Uint8Array {
  if (addresses.length > PROBE_ADDRESSES_MAX) {
    throw new RangeError(`${addresses.length} addresses are too many for one verification request`);
  }
  const bytes = new Uint8Array(PART_MAX_BYTES);
  let at = putMacs(bytes, putNumber(bytes, 0, token, 4), macs);
  bytes[at++] = addresses.length;
  for (const address of addresses) at = putAddress(bytes, at, address);
  return bytes.slice(0, at);
}

/** Encodes a probe result. Entries beyond `PROBE_ADDRESSES_MAX` are omitted. */
export function encodeProbeResult({ token, macs, seen }: AddressProbeResult): Uint8Array {
  const included = seen.slice(0, PROBE_ADDRESSES_MAX);
  const bytes = new Uint8Array(PART_MAX_BYTES);
  let at = putMacs(bytes, putNumber(bytes, 0, token, 4), macs);
  bytes[at++] = included.length;
  for (const { address, mac } of included) {
    at = putAddress(bytes, at, address);
    writeMac(bytes, at, mac);
    at += MAC_LENGTH;
  }
  return bytes.slice(0, at);
}

function putMacs(bytes: Uint8Array, at: number, macs: readonly string[]): number {
  const included = macs.slice(0, MAX_OWN_MACS_PER_PROBE_MESSAGE);
  bytes[at++] = included.length;
  for (const mac of included) {
    writeMac(bytes, at, mac);
    at += MAC_LENGTH;
  }
  return at;
}

function putAddress(bytes: Uint8Array, at: number, address: string): number {
  const octets = ipBytes(address);
  bytes[at] = octets.length === 4 ? 4 : 6;
  bytes.set(octets, at + 1);
  return at + 1 + octets.length;
}

/** Decodes a probe request. Returns null if it is malformed. */
export function decodeProbeRequest(bytes: Uint8Array): AddressProbeRequest | null {
  const reader = new Reader(bytes);
  const token = reader.number(4);
  const macs = reader.list(MAX_OWN_MACS_PER_PROBE_MESSAGE, () => reader.mac());
  const addresses = reader.list(PROBE_ADDRESSES_MAX, () => reader.address());
  return reader.isDone() ? { token, macs, addresses } : null;
}

/** Decodes a probe result. Returns null if it is malformed. */
export function decodeProbeResult(bytes: Uint8Array): AddressProbeResult | null {
  const reader = new Reader(bytes);
  const token = reader.number(4);
  const macs = reader.list(MAX_OWN_MACS_PER_PROBE_MESSAGE, () => reader.mac());
  const seen = reader.list(PROBE_ADDRESSES_MAX, () => ({ address: reader.address(), mac: reader.mac() }));
  return reader.isDone() ? { token, macs, seen } : null;
}

/**
 * Reads the fields of a message in order. After the first invalid field, all further values are meaningless and
 * `isDone` returns false.
 */
class Reader {
  #at = 0;
  #fits = true;

  constructor(readonly bytes: Uint8Array) {}

  #readBytes(length: number): Uint8Array {
    const from = this.#at;
    this.#at += length;
    if (this.#at > this.bytes.length) this.#fits = false;
    return this.#fits ? this.bytes.subarray(from, this.#at) : new Uint8Array(length);
  }

  number(length: number): number {
    return numberAt(this.#readBytes(length), 0, length);
  }

  mac(): string {
    return readMac(this.#readBytes(MAC_LENGTH), 0);
  }

  address(): string {
    const family = this.number(1);
    if (family !== 4 && family !== 6) this.#fits = false;
    return formatIp(this.#readBytes(family === 4 ? 4 : 16));
  }

  list<T>(most: number, item: () => T): T[] {
    const length = this.number(1);
    if (length > most) this.#fits = false;
    const items: T[] = [];
    for (let i = 0; i < length && this.#fits; i++) items.push(item());
    return items;
  }

  isDone(): boolean {
    return this.#fits && this.#at === this.bytes.length;
  }
}
