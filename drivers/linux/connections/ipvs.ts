/** Tells whether IPVS, whose connections have no socket, balances any of the given addresses. */

import { readFileSync } from 'node:fs';
import { ipBytes } from '../../../src/base/ip.js';

/** The file is missing while the module is not loaded, and reading it loads nothing. */
function readIpvsTable(): string {
  try {
    return readFileSync('/proc/net/ip_vs', 'latin1');
  } catch {
    return '';
  }
}

/**
 * Returns whether IPVS has a virtual service on one of `addresses`, which have no prefix length. A service that is
 * selected by a firewall mark counts, because it can match any address.
 */
export function hasIpvsService(addresses: readonly string[], table: string = readIpvsTable()): boolean {
  if (/^FWM /m.test(table)) return true;
  const services = [...table.matchAll(/^[A-Z]\w* +\[?([\dA-Fa-f:]{8,})\]?:[\dA-F]{4} /gm)];
  if (services.length === 0) return false;
  const balanced = new Set(services.map((match) => match[1]!.replaceAll(':', '').toLowerCase()));
  return addresses.some((address) => balanced.has(Buffer.from(ipBytes(address)).toString('hex')));
}
