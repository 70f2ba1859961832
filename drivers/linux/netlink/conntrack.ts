/**
 * Lists, adds and deletes the kernel's connection tracking entries. A native thread makes the system calls, and the
 * caller's event loop only decodes the replies, 64 KiB at a time. No request is sent on a host without entries, because
 * the kernel would load its connection tracking modules to answer it.
 */

import { readFileSync } from 'node:fs';
import { formatIp, ipBytes, ipFamily } from '../../../src/base/ip.js';
import { localAddressKey, type ConnectionKey } from '../connections/connection-key.js';
import { AF } from '../native/socket.js';
import { readU16, readU32 } from './host-order.js';
import {
  attribute,
  attributeBe32,
  attributeMap,
  attributeU8,
  decodeMessages,
  decodeNetlinkError,
  encodeMessage,
  nest,
  NLA_F_NESTED,
  NLM_F_ACK,
  NLM_F_CREATE,
  NLM_F_DUMP,
  NLM_F_EXCL,
  NLM_F_REQUEST,
} from './message.js';
import { withThreadedSession } from './threaded-session.js';

const NETLINK_NETFILTER = 12;
const MESSAGE = { entry: 0x100, get: 0x101, delete: 0x102 } as const;
const CTA = { original: 1, reply: 2, status: 3, protocolInfo: 4, timeout: 7, id: 12, zone: 18 } as const;
const CTA_TUPLE = { ip: 1, protocol: 2, zone: 3 } as const;
const CTA_PROTO = { number: 1, sourcePort: 2, destinationPort: 3 } as const;
/** The attribute of the source address. That of the destination address has the next number. */
const CTA_IP_SOURCE = { ipv4: 1, ipv6: 3 } as const;
const CTA_PROTOINFO_TCP = 1;
const CTA_TCP = { state: 1, originalFlags: 4, replyFlags: 5 } as const;
/** IP_CT_TCP_FLAG_CLOSE_INIT lets a SYN replace the entry, and IP_CT_TCP_FLAG_BE_LIBERAL accepts any sequence number. */
const CLOSED_TCP_FLAGS = 0x04 | 0x08;
/** This is the kernel's default for the state `close`. */
const CLOSED_TIMEOUT_SECONDS = 10;
const STATUS = { replied: 0x2, assured: 0x4, confirmed: 0x8, sourceNat: 0x10, destinationNat: 0x20 } as const;
const HEADER_BYTES = 16;
/** The size of struct nfgenmsg, which precedes the attributes. */
const FIXED_BYTES = 4;
/** The acknowledgments of this many requests fit in the socket's receive buffer. */
const DELETES_PER_REQUEST = 64;
/** So do the replies to this many requests for an entry. */
const ADDITIONS_PER_REQUEST = 32;

export const IP_PROTOCOL = { tcp: 6, udp: 17 } as const;

/** The states of a tracked TCP connection, in the kernel's order. */
const TCP_STATES = [
  'none',
  'syn-sent',
  'syn-recv',
  'established',
  'fin-wait',
  'close-wait',
  'last-ack',
  'time-wait',
  'close',
  'syn-sent2',
] as const;

export type TrackedTcpState = (typeof TCP_STATES)[number];

/** The addresses, as canonical text, and the ports of one direction. The ports are 0 if the protocol has none. */
export interface Tuple {
  source: string;
  sourcePort: number;
  destination: string;
  destinationPort: number;
}

/** A flow as it appears on the network, where one of its ends is a listed address. */
export interface FlowEnds {
  localAddress: string;
  localPort: number;
  remoteAddress: string;
  remotePort: number;
}

export interface TrackedFlow extends FlowEnds {
  /** The key that a socket with the same ends has. */
  key: ConnectionKey;
  /** The IP protocol number. */
  protocol: number;
  /** Whether the remote end opened the flow. Otherwise it was opened from the local address, or translated to it. */
  isInbound: boolean;
  /** The first packet, before any translation. */
  original: Tuple;
  /** The expected answer, before any translation. */
  reply: Tuple;
  /** The state is null for other protocols. */
  tcpState: TrackedTcpState | null;
  isReplied: boolean;
  isAssured: boolean;
  isSourceNat: boolean;
  isDestinationNat: boolean;
  /** The time until the entry expires. Each packet restarts it. */
  timeoutSeconds: number;
  zone: number;
  /** The kernel's message, which identifies the entry to `deleteTrackedFlows`. */
  record: Buffer;
}

export interface ListingOptions {
  /** Skips the entries without any translation, at little cost. */
  onlyNat?: boolean;
  /** Skips nearly all entries, at little cost, other than the inbound ones whose answers go to one of these addresses. */
  onlyAnsweredTo?: readonly string[];
}

/** Returns the number of entries in this network namespace, which is 0 if the host does not track connections. */
export function countTrackedFlows(): number {
  try {
    return Number(readFileSync('/proc/sys/net/netfilter/nf_conntrack_count', 'utf8'));
  } catch {
    return 0;
  }
}

let isUnreadable = false;

/** Returns whether the last listing found that the kernel lacks the module nf_conntrack_netlink, and so was empty. */
export const isTrackingUnreadable = (): boolean => isUnreadable;

/**
 * Lists the entries whose original destination, reply destination or original source is one of `addresses`, which are
 * canonical text without a prefix length. The first of these that matches is the local end. An entry that is added or
 * removed meanwhile may be missing or appear twice. Rejects with a `NetlinkError`.
 */
export async function listTrackedFlows(
  addresses: readonly string[],
  options: ListingOptions = {},
): Promise<TrackedFlow[]> {
  const flows: TrackedFlow[] = [];
  await scanTrackedFlows(addresses, (flow) => flows.push(flow), options);
  return flows;
}

/** Works like `listTrackedFlows`, but passes each entry to `visit` as it arrives. */
export async function scanTrackedFlows(
  addresses: readonly string[],
  visit: (flow: TrackedFlow) => void,
  { onlyNat = false, onlyAnsweredTo }: ListingOptions = {},
): Promise<void> {
  if (addresses.length === 0 || countTrackedFlows() === 0) return;
  const wanted = new Set(addresses);
  const endings = endingsOf(addresses);
  const answered = onlyAnsweredTo && endingsOf(onlyAnsweredTo);
  const families = new Set(addresses.map((address) => (ipFamily(address) === 4 ? AF.inet : AF.inet6)));
  // The kernel could filter by one address, but it would walk its whole table again for each address and direction.
  const fixed = Uint8Array.of(families.size === 1 ? [...families][0]! : 0, 0, 0, 0);
  await withThreadedSession(NETLINK_NETFILTER, async (ask) => {
    let request: Uint8Array = encodeMessage(MESSAGE.get, NLM_F_REQUEST | NLM_F_DUMP, 0, [fixed]);
    for (; ; request = new Uint8Array(0)) {
      const reply = await ask(request);
      for (let at = 0; at + HEADER_BYTES <= reply.length; at += (readU32(reply, at) + 3) & ~3) {
        if (readU16(reply, at + 4) !== MESSAGE.entry) {
          const error = decodeNetlinkError(decodeMessages(reply.subarray(at))[0]!);
          isUnreadable = error?.code === 'EINVAL';
          if (error && !isUnreadable) throw error;
          return;
        }
        const [start, end] = [at + HEADER_BYTES, at + readU32(reply, at)];
        if (onlyNat && !hasNat(reply, start + FIXED_BYTES, end)) continue;
        if (!mayMatch(reply, start + FIXED_BYTES, end, endings, answered)) continue;
        // The copy lets the rest of the reply be freed.
        const flow = decodeFlow(Buffer.from(reply.subarray(start, end)), wanted);
        if (flow !== null) visit(flow);
      }
    }
  });
}

/** Deletes the entries, and returns how many still existed. Rejects with a `NetlinkError`. */
export async function deleteTrackedFlows(flows: readonly TrackedFlow[]): Promise<number> {
  if (flows.length === 0) return 0;
  return withThreadedSession(NETLINK_NETFILTER, async (ask) => {
    let deleted = 0;
    for (let from = 0; from < flows.length; from += DELETES_PER_REQUEST) {
      const requests = flows.slice(from, from + DELETES_PER_REQUEST).map(encodeDeleteRequest);
      for (const message of decodeMessages(await ask(Buffer.concat(requests)))) {
        const error = decodeNetlinkError(message);
        if (error === null) deleted++;
        else if (error.code !== 'ENOENT') throw error;
      }
    }
    return deleted;
  });
}

/**
 * Adds an entry for each TCP connection that has none, as if the remote end had opened it and it had just been closed.
 * Its segments then count as established and are not translated, while a new SYN is filtered and translated as usual.
 * Returns the entries that already existed. Rejects with a `NetlinkError`.
 */
export async function trackAsClosed(keys: readonly ConnectionKey[]): Promise<TrackedFlow[]> {
  if (keys.length === 0 || countTrackedFlows() === 0) return [];
  return withThreadedSession(NETLINK_NETFILTER, async (ask) => {
    const existing: TrackedFlow[] = [];
    for (let from = 0; from < keys.length; from += ADDITIONS_PER_REQUEST) {
      const batch = keys.slice(from, from + ADDITIONS_PER_REQUEST);
      const taken: ConnectionKey[] = [];
      for (const message of decodeMessages(await ask(Buffer.concat(batch.map(encodeClosedEntry))))) {
        const error = decodeNetlinkError(message);
        if (error?.code === 'EEXIST') taken.push(batch[message.sequence]!);
        else if (error) throw error;
      }
      if (taken.length === 0) continue;
      const replies = decodeMessages(await ask(Buffer.concat(taken.map(encodeGetRequest))));
      for (const { type, sequence, payload } of replies) {
        if (type !== MESSAGE.entry) continue;
        const flow = decodeFlow(payload, new Set([formatIp(Buffer.from(localAddressKey(taken[sequence]!), 'latin1'))]));
        if (flow !== null) existing.push(flow);
      }
    }
    return existing;
  });
}

/** Returns whether the local end stands for another address or port, so that no socket has the flow's ends. */
export function isTranslated({ isInbound, isDestinationNat, isSourceNat }: TrackedFlow): boolean {
  return isInbound ? isDestinationNat : isSourceNat;
}

/** Returns the key that a socket with the same ends has. */
export function flowKey({ localAddress, localPort, remoteAddress, remotePort }: FlowEnds): ConnectionKey {
  const ports = [localPort >> 8, localPort & 0xff, remotePort >> 8, remotePort & 0xff];
  return String.fromCharCode(...ipBytes(localAddress), ...ipBytes(remoteAddress), ...ports);
}

function hasNat(reply: Buffer, start: number, end: number): boolean {
  const status = findAttribute(reply, start, end, CTA.status);
  return status >= 0 && (reply.readUInt32BE(status + 4) & (STATUS.sourceNat | STATUS.destinationNat)) !== 0;
}

/** The last four bytes of each of several addresses. */
type Endings = ReadonlySet<number>;

const endingsOf = (addresses: readonly string[]): Endings =>
  new Set(addresses.map((address) => Buffer.from(ipBytes(address).slice(-4)).readInt32BE()));

/** Compares the endings of an entry's addresses, which rules out unrelated entries without allocating. */
function mayMatch(bytes: Buffer, start: number, end: number, wanted: Endings, answered: Endings | undefined): boolean {
  const original = findAddresses(bytes, start, end, CTA.original);
  const reply = findAddresses(bytes, start, end, CTA.reply);
  if (original < 0 || reply < 0) return false;
  // Each attribute holds a source and a destination of the same length.
  const length = readU16(bytes, original);
  const source = (length - 4) / 2;
  const destination = length - 4;
  const isInbound = wanted.has(bytes.readInt32BE(original + destination));
  const answersTo = bytes.readInt32BE(reply + destination);
  if (answered !== undefined) return isInbound && answered.has(answersTo);
  return isInbound || wanted.has(answersTo) || wanted.has(bytes.readInt32BE(original + source));
}

/** Returns the offset of the attribute with the two addresses of one direction, or -1. */
function findAddresses(bytes: Buffer, start: number, end: number, direction: number): number {
  const tuple = findAttribute(bytes, start, end, direction);
  return tuple < 0 ? -1 : findAttribute(bytes, tuple + 4, tuple + readU16(bytes, tuple), CTA_TUPLE.ip);
}

/** Returns the offset of an attribute's header, or -1. */
function findAttribute(bytes: Buffer, start: number, end: number, type: number): number {
  for (let at = start; at + 4 <= end; at += Math.max(4, (readU16(bytes, at) + 3) & ~3)) {
    if ((readU16(bytes, at + 2) & ~NLA_F_NESTED) === type) return at;
  }
  return -1;
}

function decodeFlow(record: Buffer, wanted: ReadonlySet<string>): TrackedFlow | null {
  const attributes = attributeMap(record, FIXED_BYTES);
  const { tuple: original, protocol, zone } = decodeTuple(attributes.get(CTA.original)!);
  const { tuple: reply } = decodeTuple(attributes.get(CTA.reply)!);
  const arriving = [original, reply, reversed(original)].find(({ destination }) => wanted.has(destination));
  if (arriving === undefined) return null;
  const status = attributes.get(CTA.status)?.readUInt32BE() ?? 0;
  const tcp = nested(attributes.get(CTA.protocolInfo)).get(CTA_PROTOINFO_TCP);
  const ends = {
    localAddress: arriving.destination,
    localPort: arriving.destinationPort,
    remoteAddress: arriving.source,
    remotePort: arriving.sourcePort,
  };
  return {
    ...ends,
    key: flowKey(ends),
    protocol,
    isInbound: arriving === original,
    original,
    reply,
    tcpState: tcp ? (TCP_STATES[nested(tcp).get(CTA_TCP.state)?.[0] ?? 0] ?? 'none') : null,
    isReplied: (status & STATUS.replied) !== 0,
    isAssured: (status & STATUS.assured) !== 0,
    isSourceNat: (status & STATUS.sourceNat) !== 0,
    isDestinationNat: (status & STATUS.destinationNat) !== 0,
    timeoutSeconds: attributes.get(CTA.timeout)?.readUInt32BE() ?? 0,
    zone: attributes.get(CTA.zone)?.readUInt16BE() ?? zone,
    record,
  };
}

const nested = (value: Buffer | undefined): Map<number, Buffer> => attributeMap(value ?? Buffer.alloc(0));

function decodeTuple(value: Buffer): { tuple: Tuple; protocol: number; zone: number } {
  const parts = attributeMap(value);
  const ip = nested(parts.get(CTA_TUPLE.ip));
  const transport = nested(parts.get(CTA_TUPLE.protocol));
  const source = ip.has(CTA_IP_SOURCE.ipv4) ? CTA_IP_SOURCE.ipv4 : CTA_IP_SOURCE.ipv6;
  return {
    tuple: {
      source: formatIp(ip.get(source)!),
      sourcePort: transport.get(CTA_PROTO.sourcePort)?.readUInt16BE() ?? 0,
      destination: formatIp(ip.get(source + 1)!),
      destinationPort: transport.get(CTA_PROTO.destinationPort)?.readUInt16BE() ?? 0,
    },
    protocol: transport.get(CTA_PROTO.number)?.[0] ?? 0,
    zone: parts.get(CTA_TUPLE.zone)?.readUInt16BE() ?? 0,
  };
}

function reversed({ source, sourcePort, destination, destinationPort }: Tuple): Tuple {
  return { source: destination, sourcePort: destinationPort, destination: source, destinationPort: sourcePort };
}

const encodeFamily = (key: ConnectionKey): Uint8Array =>
  Uint8Array.of(localAddressKey(key).length === 4 ? AF.inet : AF.inet6, 0, 0, 0);

/** Encodes one direction of a TCP connection that the remote end has opened. */
function encodeTuple(key: ConnectionKey, direction: 'original' | 'reply'): Buffer {
  const bytes = Buffer.from(key, 'latin1');
  const { length } = localAddressKey(key);
  const local = { ip: bytes.subarray(0, length), port: bytes.subarray(-4, -2) };
  const remote = { ip: bytes.subarray(length, -4), port: bytes.subarray(-2) };
  const [from, to] = direction === 'original' ? [remote, local] : [local, remote];
  const source = length === 4 ? CTA_IP_SOURCE.ipv4 : CTA_IP_SOURCE.ipv6;
  return nest(CTA[direction], [
    nest(CTA_TUPLE.ip, [attribute(source, from.ip), attribute(source + 1, to.ip)]),
    nest(CTA_TUPLE.protocol, [
      attributeU8(CTA_PROTO.number, IP_PROTOCOL.tcp),
      attribute(CTA_PROTO.sourcePort, from.port),
      attribute(CTA_PROTO.destinationPort, to.port),
    ]),
  ]);
}

const CLOSED_ATTRIBUTES = Buffer.concat([
  attributeBe32(CTA.status, STATUS.replied | STATUS.confirmed),
  attributeBe32(CTA.timeout, CLOSED_TIMEOUT_SECONDS),
  nest(CTA.protocolInfo, [
    nest(CTA_PROTOINFO_TCP, [
      attributeU8(CTA_TCP.state, TCP_STATES.indexOf('close')),
      // Each value consists of the flags and their mask.
      attribute(CTA_TCP.originalFlags, Uint8Array.of(CLOSED_TCP_FLAGS, CLOSED_TCP_FLAGS)),
      attribute(CTA_TCP.replyFlags, Uint8Array.of(CLOSED_TCP_FLAGS, CLOSED_TCP_FLAGS)),
    ]),
  ]),
]);

function encodeClosedEntry(key: ConnectionKey, sequence: number): Buffer {
  return encodeMessage(MESSAGE.entry, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL, sequence, [
    encodeFamily(key),
    encodeTuple(key, 'original'),
    encodeTuple(key, 'reply'),
    CLOSED_ATTRIBUTES,
  ]);
}

/** The kernel finds an entry that has the tuple in either direction. */
function encodeGetRequest(key: ConnectionKey, sequence: number): Buffer {
  return encodeMessage(MESSAGE.get, NLM_F_REQUEST, sequence, [encodeFamily(key), encodeTuple(key, 'original')]);
}

/** The request always has a tuple, because the kernel would otherwise delete every entry. */
function encodeDeleteRequest({ record }: TrackedFlow, sequence: number): Buffer {
  const attributes = attributeMap(record, FIXED_BYTES);
  return encodeMessage(MESSAGE.delete, NLM_F_REQUEST | NLM_F_ACK, sequence, [
    Uint8Array.of(record[0]!, 0, 0, 0),
    attribute(CTA.original | NLA_F_NESTED, attributes.get(CTA.original)!),
    ...[CTA.zone, CTA.id].flatMap((type) => (attributes.has(type) ? [attribute(type, attributes.get(type)!)] : [])),
  ]);
}
