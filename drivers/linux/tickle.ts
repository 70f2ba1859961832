/**
 * Sends tickle ACKs, which are bare TCP segments for connections that this host does not have. The client answers with
 * an ACK that shows the sequence number it expects, and this host's kernel answers that with a valid reset (RFC 9293
 * section 3.5.1). The segments leave through a raw IP socket, so the gate drops them unless this node holds the address.
 */
import { readFileSync } from 'node:fs';
import { checksumAdd } from '../../src/core/wire/checksum.js';
import { localAddressKey, type ConnectionKey } from './connection-key.js';
import { AF, assembleBpf, internetAddress, openSocket, SOCK, type NativeSocket } from './socket.js';

const IPPROTO_TCP = 6;
const HEADER_BYTES = 20;
const FLAG = { syn: 0x02, ack: 0x10 } as const;
const WINDOW = 1024;
const HALF = 2 ** 31;
/** A raw TCP socket would otherwise get a copy of every segment for its address. */
const RECEIVE_NOTHING = assembleBpf([[0x06, 0, 0, 0]]);

type Segment = readonly [flags: number, sequence: number, acknowledgment: number];

/**
 * A stateful firewall drops a segment whose numbers lie ahead of the connection's, and passes one whose numbers look
 * old. Whatever the real numbers are, both look old in one of these four combinations.
 */
const ACKS: readonly Segment[] = [
  [FLAG.ack, 0, 0],
  [FLAG.ack, 0, HALF],
  [FLAG.ack, HALF, 0],
  [FLAG.ack, HALF, HALF],
];
/** A SYN makes this host's own connection tracking expect the client's answer. Clients answer it like an ACK. */
const SYN_AND_ACKS: readonly Segment[] = [[FLAG.syn, 0, 0], ...ACKS];

/** Returns whether this host's connection tracking treats every connection whose SYN it has not seen as invalid. */
export function isConnectionTrackingStrict(): boolean {
  try {
    return readFileSync('/proc/sys/net/netfilter/nf_conntrack_tcp_loose', 'latin1').trim() === '0';
  } catch {
    return false;
  }
}

/** Returns the TCP segments that tickle one connection, with their checksums. */
export function encodeTickles(key: ConnectionKey, withSyn: boolean): Buffer[] {
  const bytes = Buffer.from(key, 'latin1');
  const pseudoHeaderSum = checksumAdd(IPPROTO_TCP + HEADER_BYTES, bytes.subarray(0, -4));
  return (withSyn ? SYN_AND_ACKS : ACKS).map(([flags, sequence, acknowledgment]) => {
    const segment = Buffer.allocUnsafe(HEADER_BYTES).fill(0);
    bytes.copy(segment, 0, bytes.length - 4);
    segment.writeUInt32BE(sequence, 4);
    segment.writeUInt32BE(acknowledgment, 8);
    segment[12] = (HEADER_BYTES / 4) << 4;
    segment[13] = flags;
    segment.writeUInt16BE(WINDOW, 14);
    segment.writeUInt16BE(0xffff & ~checksumAdd(pseudoHeaderSum, segment), 16);
    return segment;
  });
}

/** Tickles the connections, and returns those for which the kernel accepted no segment. */
export function sendTickles(keys: readonly ConnectionKey[], withSyn: boolean): ConnectionKey[] {
  const sockets = new Map<string, NativeSocket | null>();
  const unsent = keys.filter((key) => {
    const local = localAddressKey(key);
    if (!sockets.has(local)) sockets.set(local, openBoundSocket(Buffer.from(local, 'latin1')));
    const socket = sockets.get(local);
    if (!socket) return true;
    const client = internetAddress(Buffer.from(key.slice(local.length, -4), 'latin1'));
    const results = encodeTickles(key, withSyn).map((segment) => socket.send(segment, client));
    return results.every((result) => result < 0);
  });
  for (const socket of sockets.values()) socket?.close();
  return unsent;
}

/** Returns null if the address has left this host. Binding makes routing rules for that source address apply. */
function openBoundSocket(address: Uint8Array): NativeSocket | null {
  let socket: NativeSocket | undefined;
  try {
    socket = openSocket(address.length === 4 ? AF.inet : AF.inet6, SOCK.raw, IPPROTO_TCP);
    socket.setFilter(RECEIVE_NOTHING);
    socket.bind(internetAddress(address));
    return socket;
  } catch {
    socket?.close();
    return null;
  }
}
