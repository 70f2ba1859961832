/**
 * Encodes the frames and messages of the path test, which precedes a relayed move (`takeover/relay/path-test.ts`).
 *
 * Like a relayed frame, a test frame goes from one node's MAC address to the other's and has a foreign source IP
 * address. It is an ICMP echo reply, which no host answers. Its destination is never a virtual IP, because such a frame
 * would open an armed gate.
 *
 *   Ethernet 14 · IP 20 or 40 · ICMP 8 · token 12 · arrival 1 · padding
 */

import { isRecord } from '../../base/guards.js';
import { formatIp, ipBytes, ipFamily, parseIp } from '../../base/ip.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_IPV6, readEtherType } from './ethernet.js';
import { ECHO_LAYOUT, encodeEchoFrame, ICMP_HEADER_BYTES } from './icmp-echo.js';
import { decodeJsonPart, encodeJsonPart } from './json-part.js';
import { parseMac } from './mac.js';
import { PART_KIND, type HeartbeatPart } from './part.js';

/**
 * The layout of a test frame in each family. The source addresses belong to no host: they are the IPv4 dummy address
 * (RFC 7600) and an address in the IPv6 discard prefix (RFC 6666).
 */
export const PATH_TEST_IP = {
  4: { ...ECHO_LAYOUT[4], source: ipBytes('192.0.0.8') },
  6: { ...ECHO_LAYOUT[6], source: ipBytes('100::8') },
} as const;

/** The length of a frame's beginning, which contains everything but the padding. It is also that of a small packet. */
export const PATH_TEST_HEAD_BYTES = 80;
/** The largest packet that the drivers can send. */
export const PATH_TEST_MAX_BYTES = 9216;

const TOKEN_BYTES = 12;

/** The largest kind of test frame that has arrived. */
export const ARRIVAL = { none: 0, small: 1, full: 2 } as const;
export type Arrival = (typeof ARRIVAL)[keyof typeof ARRIVAL];

export interface PathEndpoint {
  mac: string;
  address: string;
}

export interface PathTestFrame {
  /** Identifies the test, in 24 hexadecimal digits. */
  token: string;
  arrival: Arrival;
}

/** Builds a frame whose IP packet is `length` bytes long. */
export function encodePathTestFrame(from: string, to: PathEndpoint, length: number, test: PathTestFrame): Uint8Array {
  const { headerBytes, source } = PATH_TEST_IP[ipFamily(to.address)];
  const data = new Uint8Array(length - headerBytes - ICMP_HEADER_BYTES);
  data.set([...test.token.match(/../g)!.map((digits) => parseInt(digits, 16)), test.arrival]);
  return encodeEchoFrame(
    { type: 'reply', from: { mac: from, address: formatIp(source) }, to, id: 0, sequence: 0 },
    data,
  );
}

/** Decodes a test frame, whose padding may be cut off. Returns null for any other frame. */
export function decodePathTestFrame(bytes: Uint8Array): PathTestFrame | null {
  const family = readEtherType(bytes) === ETHERTYPE_IPV6 ? 6 : 4;
  const { etherType, headerBytes, sourceAt, source } = PATH_TEST_IP[family];
  if (readEtherType(bytes) !== etherType) return null;
  if (source.some((byte, i) => bytes[ETHERNET_HEADER_LENGTH + sourceAt + i] !== byte)) return null;
  const tokenAt = ETHERNET_HEADER_LENGTH + headerBytes + ICMP_HEADER_BYTES;
  const arrival = bytes[tokenAt + TOKEN_BYTES];
  if (!isArrival(arrival)) return null;
  return { token: bytes.subarray(tokenAt, tokenAt + TOKEN_BYTES).toHex(), arrival };
}

/** What a move needs of the network between its two nodes. A drain needs both directions. */
export interface RelayPath {
  from: string;
  to: string;
  net: string;
  family: 4 | 6;
  drains: boolean;
}

/** Asks the destination node to listen for test frames and, with `back`, to send one of `length` bytes there. */
export interface PathTestRequest {
  is: 'request';
  token: string;
  round: number;
  net: string;
  family: 4 | 6;
  length: number;
  back?: PathEndpoint;
}

export interface PathTestReply {
  is: 'reply';
  token: string;
  round: number;
  endpoint: PathEndpoint;
  mtu: number;
  arrival: Arrival;
}

/** Tells all nodes why a test failed, or that it passed. */
export interface PathTestResult {
  is: 'result';
  path: RelayPath;
  length: number;
  failure: string | null;
}

export type PathTestMessage = PathTestRequest | PathTestReply | PathTestResult;

/** Encodes a message as JSON. It always fits, because the configuration limits the length of names. */
export function encodePathTestMessage(message: PathTestMessage): HeartbeatPart {
  return { kind: PART_KIND.pathTest, bytes: encodeJsonPart(message)! };
}

const isArrival = (value: unknown): value is Arrival => Object.values<unknown>(ARRIVAL).includes(value);
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;
const isFamily = (value: unknown): boolean => value === 4 || value === 6;
const isPrintable = (value: unknown): value is string => typeof value === 'string' && /^[ -~]+$/.test(value);

function isEndpoint(value: unknown): boolean {
  if (!isRecord(value)) return false;
  const { mac, address } = value;
  return isPrintable(mac) && parseMac(mac) !== null && isPrintable(address) && parseIp(address) !== null;
}

function isPath(value: unknown): boolean {
  if (!isRecord(value)) return false;
  const { from, to, net, family, drains } = value;
  return [from, to, net].every(isPrintable) && isFamily(family) && typeof drains === 'boolean';
}

function isMessage(value: Record<string, unknown>): boolean {
  const { is, token, round, net, family, length, back, endpoint, mtu, arrival, path, failure } = value;
  if (is === 'result') return isPath(path) && isCount(length) && (failure === null || isPrintable(failure));
  if (!isPrintable(token) || !/^[0-9a-f]{24}$/.test(token) || !isCount(round)) return false;
  if (is === 'reply') return isEndpoint(endpoint) && isCount(mtu) && isArrival(arrival);
  if (!isCount(length) || length < PATH_TEST_HEAD_BYTES || length > PATH_TEST_MAX_BYTES) return false;
  return is === 'request' && isPrintable(net) && isFamily(family) && (back === undefined || isEndpoint(back));
}

/** Decodes a message. Returns null if it is malformed. */
export function decodePathTestMessage(bytes: Uint8Array): PathTestMessage | null {
  const value = decodeJsonPart(bytes);
  return isRecord(value) && isMessage(value) ? (value as unknown as PathTestMessage) : null;
}
