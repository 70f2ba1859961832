/** Network addresses between the kernel's bytes and canonical text: dotted quad, and RFC 5952 for IPv6. */
import { formatIp, parseIp } from '../../../src/frame/ip.js';

/** Canonical text of 4 or 16 bytes; null for any other length. */
export function addressText(bytes: Uint8Array): string | null {
  return bytes.length === 4 || bytes.length === 16 ? formatIp(bytes) : null;
}

/** 4 or 16 bytes of an address in any accepted text form; null if it is none. Zone names are not accepted. */
export function addressBytes(text: string): Buffer | null {
  // Not by isIPv6 of node:net: compiling its pattern takes a third of the start of a thread.
  const bytes = parseIp(text);
  return bytes && Buffer.from(bytes);
}

/** `02:00:00:00:00:01` of any number of bytes. */
export function macText(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(':');
}

/** Null if the text is no MAC of that form. */
export function macBytes(text: string): Buffer | null {
  return /^[0-9a-f]{2}(:[0-9a-f]{2})+$/i.test(text) ? Buffer.from(text.replaceAll(':', ''), 'hex') : null;
}
