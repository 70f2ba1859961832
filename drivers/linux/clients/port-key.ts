/** Converts between a port of a virtual IP and its key in the sets of `rules.ts`. */
import type { ServicePort } from '../../../src/core/io/probe-io.js';
import { formatIp, ipBytes } from '../../../src/core/wire/ip.js';
import type { IpFamily } from '../gate/rule-parts.js';
import { REGISTER_BYTES } from './rules.js';

export const IP_PROTOCOL = { tcp: 6, udp: 17 } as const;

/** A key in hex, which also identifies the port in maps. */
export type PortKey = string;

export const portKeyBytes = ({ addressBytes }: IpFamily): number => addressBytes + 2 * REGISTER_BYTES;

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
