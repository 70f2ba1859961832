/** Defines a compact form of a TCP connection's addresses and ports, which can be used as the key of a `Map`. */

import { formatIp, ipBytes } from '../../../src/base/ip.js';

/**
 * A string with one character for each byte: local address, remote address, local port and remote port, all in network
 * byte order.
 */
export type ConnectionKey = string;

export const KEY_BYTES = { ipv4: 12, ipv6: 36 } as const;

/** Converts an IP address from text to the form that it has in a key. */
export function addressKeyOf(address: string): string {
  return String.fromCharCode(...ipBytes(address));
}

/** Returns the connection's local address, in the form that `addressKeyOf` returns. */
export function localAddressKey(key: ConnectionKey): string {
  return key.slice(0, key.length / 2 - 2);
}

/** Returns the connection's remote address as canonical text. */
export function remoteAddressOf(key: ConnectionKey): string {
  return formatIp(Buffer.from(key.slice(key.length / 2 - 2, -4), 'latin1'));
}
