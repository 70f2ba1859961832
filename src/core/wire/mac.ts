/**
 * Converts MAC addresses between their six bytes on the wire and the text form `02:00:00:00:00:01` that is used
 * everywhere else.
 */

export const MAC_LENGTH = 6;
export const BROADCAST_MAC = 'ff:ff:ff:ff:ff:ff';
export const MAC_ZERO = '00:00:00:00:00:00';

const TEXT_LENGTH = 17;
const COLON = 0x3a;
const OCTETS = Array.from({ length: 256 }, (_, octet) => octet.toString(16).padStart(2, '0'));

/** Parses a MAC address. Returns null unless the text is six colon-separated pairs of hex digits. */
export function parseMac(text: string): Uint8Array | null {
  const bytes = new Uint8Array(MAC_LENGTH);
  return putMac(bytes, 0, text) ? bytes : null;
}

/**
 * Writes a MAC address as bytes, and returns false if the text is invalid. It works digit by digit for speed, because
 * it runs for every frame.
 */
function putMac(into: Uint8Array, offset: number, text: string): boolean {
  if (text.length !== TEXT_LENGTH) return false;
  for (let i = 0; i < MAC_LENGTH; i++) {
    const high = hexDigit(text.charCodeAt(3 * i));
    const low = hexDigit(text.charCodeAt(3 * i + 1));
    if (high < 0 || low < 0 || (i > 0 && text.charCodeAt(3 * i - 1) !== COLON)) return false;
    into[offset + i] = (high << 4) | low;
  }
  return true;
}

/** Returns the value of a hex digit's character code, or -1 if it is not a hex digit. */
function hexDigit(code: number): number {
  if (code >= 0x30 && code <= 0x39) return code - 0x30;
  const lowercase = code | 0x20;
  return lowercase >= 0x61 && lowercase <= 0x66 ? lowercase - 0x57 : -1;
}

/**
 * Writes a MAC address that is known to be valid. Throws an Error for any other text, because that indicates a bug
 * rather than bad input.
 */
export function writeMac(into: Uint8Array, offset: number, text: string): void {
  if (!putMac(into, offset, text)) throw new Error(`"${text}" is not a MAC address`);
}

/**
 * The size of the cache of formatted MAC addresses, which pays off because a network has few MACs and every frame
 * contains two. On a collision the newest entry wins.
 */
const CACHE_SLOTS = 1024;
const textCache = new Array<{ high: number; low: number; text: string } | undefined>(CACHE_SLOTS).fill(undefined);

/** Formats the MAC address at `offset` in lowercase. All six bytes must be within the array. */
export function readMac(from: Uint8Array, offset: number): string {
  const octet = (i: number): number => from[offset + i] ?? 0;
  const high = (octet(0) << 16) | (octet(1) << 8) | octet(2);
  const low = (octet(3) << 16) | (octet(4) << 8) | octet(5);
  const slot = (low ^ (low >> 7) ^ high) % CACHE_SLOTS;
  const cached = textCache[slot];
  if (cached?.low === low && cached.high === high) return cached.text;
  const text = Array.from({ length: MAC_LENGTH }, (_, i) => OCTETS[octet(i)] ?? '').join(':');
  textCache[slot] = { high, low, text };
  return text;
}

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/**
 * Returns a substitute MAC for a NIC whose own MAC has moved to another NIC. The result is a deterministic, locally
 * administered unicast address.
 */
export function derivePlaceholderMac(mac: string): string {
  let hash = FNV_OFFSET;
  for (const char of mac) hash = Math.imul(hash ^ (char.codePointAt(0) ?? 0), FNV_PRIME);
  const octets = [0x0a, hash >>> 24, (hash >>> 16) & 0xff, (hash >>> 8) & 0xff, hash & 0xff];
  return [...octets.map((octet) => OCTETS[octet] ?? ''), mac.slice(-2)].join(':');
}

/** Returns whether the I/G bit is set (IEEE 802-2014, 8.2.2). Such a group address is never valid as a source. */
export function isMulticastMac(text: string): boolean {
  const low = hexDigit(text.charCodeAt(1));
  return low > 0 && (low & 1) === 1;
}
