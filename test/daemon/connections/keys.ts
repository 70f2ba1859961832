/** Builds connection keys for tests. */

import { addressKeyOf, type ConnectionKey } from '../../../drivers/linux/connections/connection-key.js';

/** Returns the n-th of up to 2^32 different connections to port 80 of `local`. */
export function nthKey(n: number, local = '10.77.0.100'): ConnectionKey {
  const remote = local.includes(':') ? `fd88::${(n >>> 16).toString(16)}` : `10.88.${n >>> 24}.${(n >>> 16) & 255}`;
  return addressKeyOf(local) + addressKeyOf(remote) + String.fromCharCode(0, 80, (n >>> 8) & 255, n & 255);
}

export function manyKeys(count: number, from = 0, local?: string): ConnectionKey[] {
  return Array.from({ length: count }, (_, i) => nthKey(from + i, local));
}
