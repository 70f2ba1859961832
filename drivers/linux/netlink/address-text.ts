/** Converts addresses between the kernel's bytes and canonical text: dotted quad for IPv4, and RFC 5952 for IPv6. */

import { formatIp, parseIp } from '../../../src/base/ip.js';

/** Formats 4 or 16 bytes as a canonical IP address. Returns null for any other length. */
export function ipBytesToText(bytes: Uint8Array): string | null {
  return bytes.length === 4 || bytes.length === 16 ? formatIp(bytes) : null;
}

/** Parses an IP address into 4 or 16 bytes, or returns null if it is invalid. Zone names are not accepted. */
export function ipTextToBytes(text: string): Buffer | null {
  // `isIPv6` from node:net is avoided, because compiling its regular expression takes a third of a thread's startup
  // time.
  const bytes = parseIp(text);
  return bytes && Buffer.from(bytes);
}

/** Formats any number of bytes like `02:00:00:00:00:01`. */
export function macBytesToText(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(':');
}

/** Parses a colon-separated MAC address, or returns null if the text has another form. */
export function macTextToBytes(text: string): Buffer | null {
  return /^[0-9a-f]{2}(:[0-9a-f]{2})+$/i.test(text) ? Buffer.from(text.replaceAll(':', ''), 'hex') : null;
}
