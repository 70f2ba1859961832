/** The address at which the nodes reach a tie-breaker: a host name or IP address, with an optional TCP port. */

import { parseAddress } from './address.js';

export interface TieBreakerAddress {
  host: string;
  port: number;
}

export const DEFAULT_TIE_BREAKER_PORT = 7788;
export const TIE_BREAKER_ADDRESS_FORMAT =
  'a host name or IP address with an optional port from 1024 to 65535, such as 192.0.2.9, gamma.example.com:7788 or "[2001:db8::9]:7788"';

/** A tie-breaker has no privileges, so it cannot listen on a port below 1024. */
export const isTieBreakerPort = (port: unknown): port is number =>
  typeof port === 'number' && Number.isInteger(port) && port >= 1024 && port <= 65_535;

/** Returns null if the text is invalid. IP addresses are returned in canonical form. */
export function parseTieBreakerAddress(text: string): TieBreakerAddress | null {
  const bare = parseAddress(text);
  if (bare !== null) return { host: bare.address, port: DEFAULT_TIE_BREAKER_PORT };
  const [, inBrackets, plain, digits] =
    /^(?:\[([0-9A-Fa-f:]+)\]|([A-Za-z0-9][A-Za-z0-9.-]{0,252}))(?::(\d{1,5}))?$/.exec(text) ?? [];
  // A name that consists of digits and dots is a mistyped IPv4 address.
  const name = plain !== undefined && /[A-Za-z]/.test(plain) ? plain.toLowerCase() : undefined;
  const host = parseAddress(inBrackets ?? plain ?? '')?.address ?? name;
  const port = Number(digits ?? DEFAULT_TIE_BREAKER_PORT);
  return host !== undefined && isTieBreakerPort(port) ? { host, port } : null;
}

export function formatTieBreakerAddress({ host, port }: TieBreakerAddress): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}
