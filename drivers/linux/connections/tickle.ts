/**
 * Sends tickle ACKs, which are bare TCP segments for connections that this host does not have. The client answers with
 * an ACK that shows the sequence number it expects, and this host's kernel answers that with a valid reset (RFC 9293
 * section 3.5.1). The segments leave through a raw IP socket, so the gate drops them unless this node holds the address.
 */

import { checksumAdd } from '../../../src/core/wire/checksum.js';
import { AF, assembleBpf, internetAddress, openSocket, SOCK, type NativeSocket } from '../native/socket.js';
import { isTranslated, trackAsClosed } from '../netlink/conntrack.js';
import { localAddressKey, type ConnectionKey } from './connection-key.js';

const IPPROTO_TCP = 6;
const HEADER_BYTES = 20;
const FLAG_ACK = 0x10;
const WINDOW = 1024;
const HALF = 2 ** 31;
/** A raw TCP socket would otherwise get a copy of every segment for its address. */
const RECEIVE_NOTHING = assembleBpf([[0x06, 0, 0, 0]]);

/**
 * A stateful firewall drops a segment whose numbers lie ahead of the connection's, and passes one whose numbers look
 * old. Whatever the real numbers are, both look old in one of these four combinations.
 */
const NUMBERS: readonly (readonly [sequence: number, acknowledgment: number])[] = [
  [0, 0],
  [0, HALF],
  [HALF, 0],
  [HALF, HALF],
];

/** A connection is in neither list if it continues through this host. */
export interface TickleResult {
  /** The connections whose tickle has left this host, or that this host has already reset. */
  sent: ConnectionKey[];
  /** The connections for which the kernel accepted no segment. */
  unsent: ConnectionKey[];
}

/**
 * Tickles the connections. A stateful firewall on this host would drop segments of a connection that it does not know,
 * so each gets a tracking entry first. If that fails, `onError` is called, and the segments are still sent.
 */
export async function tickle(keys: readonly ConnectionKey[], onError: (error: unknown) => void): Promise<TickleResult> {
  const existing = await trackAsClosed(keys).catch((error: unknown) => (onError(error), []));
  // This host already translates these, for example because conntrackd has replicated them.
  const translated = new Map(existing.filter(isTranslated).map((flow) => [flow.key, flow.tcpState]));
  const unsent = new Set(sendTickles(keys.filter((key) => !translated.has(key))));
  const sent = keys.filter((key) => (translated.has(key) ? translated.get(key) === 'close' : !unsent.has(key)));
  return { sent, unsent: [...unsent] };
}

/** Returns the TCP segments that tickle one connection, with their checksums. */
function encodeTickles(key: ConnectionKey): Buffer[] {
  const bytes = Buffer.from(key, 'latin1');
  const pseudoHeaderSum = checksumAdd(IPPROTO_TCP + HEADER_BYTES, bytes.subarray(0, -4));
  return NUMBERS.map(([sequence, acknowledgment]) => {
    const segment = Buffer.allocUnsafe(HEADER_BYTES).fill(0);
    bytes.copy(segment, 0, bytes.length - 4);
    segment.writeUInt32BE(sequence, 4);
    segment.writeUInt32BE(acknowledgment, 8);
    segment[12] = (HEADER_BYTES / 4) << 4;
    segment[13] = FLAG_ACK;
    segment.writeUInt16BE(WINDOW, 14);
    segment.writeUInt16BE(0xffff & ~checksumAdd(pseudoHeaderSum, segment), 16);
    return segment;
  });
}

/** Returns the connections for which the kernel accepted no segment. */
function sendTickles(keys: readonly ConnectionKey[]): ConnectionKey[] {
  const sockets = new Map<string, NativeSocket | null>();
  const unsent = keys.filter((key) => {
    const local = localAddressKey(key);
    if (!sockets.has(local)) sockets.set(local, openBoundSocket(Buffer.from(local, 'latin1')));
    const socket = sockets.get(local);
    if (!socket) return true;
    const client = internetAddress(Buffer.from(key.slice(local.length, -4), 'latin1'));
    const results = encodeTickles(key).map((segment) => socket.send(segment, client));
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
