/** Converts between a port of a virtual IP and its key in the sets of `rules.ts`. */

import { formatIp, ipBytes } from '../../../src/base/ip.js';
import type { ServicePort } from '../../../src/core/io/probe-io.js';
import type { IpFamily } from '../gate/rule-parts.js';
import { REGISTER_BYTES } from './rules.js';

export const IP_PROTOCOL = { tcp: 6, udp: 17 } as const;

/** A key in hex, which also identifies the port in maps. */
export type PortKey = string;

const REGISTER_DIGITS = 2 * REGISTER_BYTES;
const UDP_FIELD = Buffer.of(IP_PROTOCOL.udp, 0, 0, 0).toString('hex');

export const isOfFamily = (key: PortKey, ip: IpFamily): boolean =>
  key.length === 2 * ip.addressBytes + 2 * REGISTER_DIGITS;
export const isUdpPort = (key: PortKey): boolean => key.slice(-2 * REGISTER_DIGITS, -REGISTER_DIGITS) === UDP_FIELD;

/** The keys of the sets that count datagrams have no protocol, which saves each packet a load. */
export const toDatagramKey = (key: PortKey): string => key.slice(0, -2 * REGISTER_DIGITS) + key.slice(-REGISTER_DIGITS);
export const fromDatagramKey = (key: string): PortKey =>
  key.slice(0, -REGISTER_DIGITS) + UDP_FIELD + key.slice(-REGISTER_DIGITS);

export function encodePortKey({ address, protocol, port }: ServicePort): PortKey {
  const rest = Buffer.alloc(2 * REGISTER_BYTES);
  rest[0] = IP_PROTOCOL[protocol];
  rest.writeUInt16BE(port, REGISTER_BYTES);
  return Buffer.concat([ipBytes(address), rest]).toString('hex');
}

export function decodePortKey(key: PortKey): ServicePort {
  const bytes = Buffer.from(key, 'hex');
  const addressBytes = bytes.length - 2 * REGISTER_BYTES;
  return {
    address: formatIp(bytes.subarray(0, addressBytes)),
    protocol: bytes[addressBytes] === IP_PROTOCOL.tcp ? 'tcp' : 'udp',
    port: bytes.readUInt16BE(addressBytes + REGISTER_BYTES),
  };
}
