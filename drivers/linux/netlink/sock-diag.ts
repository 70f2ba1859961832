/**
 * Lists and destroys TCP sockets through sock_diag(7). A native thread makes the system calls, because the kernel walks
 * its whole table of connections for each listing. The caller's event loop only decodes the replies, 64 KiB at a time.
 */

import { formatIp, ipBytes } from '../../../src/base/ip.js';
import { KEY_BYTES, type ConnectionKey } from '../connections/connection-key.js';
import { AF } from '../native/socket.js';
import { readU16, readU32, writeU16, writeU32 } from './host-order.js';
import {
  attribute,
  decodeMessages,
  decodeNetlinkError,
  encodeMessage,
  NetlinkError,
  NLM_F_ACK,
  NLM_F_DUMP,
  NLM_F_REQUEST,
} from './message.js';
import { withThreadedSession } from './threaded-session.js';

export const NETLINK_SOCK_DIAG = 4;
/** Unlike SOCK_DIAG_BY_FAMILY, this request returns the sockets of both families from one walk of the table. */
const TCPDIAG_GETSOCK = 18;
const SOCK_DESTROY = 21;
const IPPROTO_TCP = 6;
const INET_DIAG_REQ_BYTECODE = 1;
const INET_DIAG_BC_JMP = 1;
const INET_DIAG_BC_S_COND = 7;
const HEADER_BYTES = 16;
/** The offsets of the fields of struct inet_diag_msg, and its size. The socket's ID extends from `localPort` to `idEnd`. */
export const FIELD = {
  family: 0,
  state: 1,
  localPort: 4,
  remotePort: 6,
  localAddress: 8,
  remoteAddress: 24,
  cookie: 44,
  idEnd: 52,
  receiveQueue: 56,
  sendQueue: 60,
  inode: 68,
  end: 72,
} as const;
/** The filter for this many IPv6 addresses fits in one netlink attribute. */
const ADDRESSES_PER_REQUEST = 2000;
/** The acknowledgments of this many requests fit in the socket's receive buffer. */
const DESTROYS_PER_REQUEST = 64;

/** The states that are listed, by the kernel's number. LISTEN, TIME_WAIT and CLOSE are left out. */
export const STATES = {
  1: 'established',
  2: 'syn-sent',
  3: 'syn-recv',
  4: 'fin-wait-1',
  5: 'fin-wait-2',
  8: 'close-wait',
  9: 'last-ack',
  11: 'closing',
} as const;
const STATE_MASK = Object.keys(STATES).reduce((mask, state) => mask | (1 << Number(state)), 0);

export type TcpState = (typeof STATES)[keyof typeof STATES];

export interface TcpConnection {
  /** Both addresses are canonical text. An IPv6 socket with an IPv4 client has plain IPv4 addresses here. */
  localAddress: string;
  localPort: number;
  remoteAddress: string;
  remotePort: number;
  state: TcpState;
  /** The inode is 0 if no process has the socket, because it was closed (an orphan) or has not been accepted yet. */
  inode: number;
  /** The number of bytes that the application has not read. */
  receiveQueueBytes: number;
  /** The number of bytes that the peer has not acknowledged. A FIN counts as one. */
  sendQueueBytes: number;
  /** The kernel's unique number for the socket. A later connection with the same ports has a different one. */
  cookie: bigint;
  /** The kernel's struct inet_diag_msg, which identifies the socket to `destroyTcpConnections`. */
  record: Buffer;
}

/**
 * Lists the TCP connections whose local address is one of `addresses`, which have no prefix length. A connection that
 * opens or closes meanwhile may be missing or appear twice. Rejects with a `NetlinkError`.
 */
export async function listTcpConnections(addresses: readonly string[]): Promise<TcpConnection[]> {
  const connections: TcpConnection[] = [];
  await scanTcpSockets(addresses, (reply, at) => {
    // A socket can reach an unlisted state between the kernel's filter and its report.
    if (reply[at + FIELD.state]! in STATES) connections.push(decodeConnection(reply, at));
  });
  return connections;
}

/**
 * Works like `listTcpConnections`, but allocates nothing for each socket. `visit` gets the buffer and offset of each
 * struct inet_diag_msg.
 */
export async function scanTcpSockets(
  addresses: readonly string[],
  visit: (reply: Buffer, at: number) => void,
): Promise<void> {
  if (addresses.length === 0) return;
  await withThreadedSession(NETLINK_SOCK_DIAG, async (ask) => {
    for (let from = 0; from < addresses.length; from += ADDRESSES_PER_REQUEST) {
      let reply = await ask(encodeListRequest(addresses.slice(from, from + ADDRESSES_PER_REQUEST)));
      while (!visitReply(reply, visit)) reply = await ask(new Uint8Array(0));
    }
  });
}

/**
 * Destroys the sockets, and returns how many still existed. Their owners get ECONNABORTED, and the kernel sends each
 * peer a reset. Rejects with a `NetlinkError`, whose code is EOPNOTSUPP if the kernel cannot destroy sockets.
 */
export async function destroyTcpConnections(connections: readonly TcpConnection[]): Promise<number> {
  if (connections.length === 0) return 0;
  return withThreadedSession(NETLINK_SOCK_DIAG, async (ask) => {
    let destroyed = 0;
    for (let from = 0; from < connections.length; from += DESTROYS_PER_REQUEST) {
      const batch = connections.slice(from, from + DESTROYS_PER_REQUEST);
      for (const message of decodeMessages(await ask(Buffer.concat(batch.map(encodeDestroyRequest))))) {
        const error = decodeNetlinkError(message);
        if (error === null) destroyed++;
        else throwUnlessGone(error, batch[message.sequence]);
      }
    }
    return destroyed;
  });
}

function throwUnlessGone(error: NetlinkError, connection: TcpConnection | undefined): void {
  if (error.code === 'ENOENT' || error.code === 'ESTALE') return;
  if (error.code !== 'ENOTSUP' && error.code !== 'EOPNOTSUPP') throw error;
  // Older kernels also give this answer for a socket that has been closed and only waits for its timer.
  if (connection?.state !== 'established') return;
  throw new NetlinkError('EOPNOTSUPP', 'the kernel cannot destroy sockets, because it lacks CONFIG_INET_DIAG_DESTROY');
}

/** Visits the sockets in a part of a dump, and returns whether the dump is complete. */
function visitReply(reply: Buffer, visit: (reply: Buffer, at: number) => void): boolean {
  for (let at = 0; at + HEADER_BYTES <= reply.length;) {
    const length = readU32(reply, at);
    if (readU16(reply, at + 4) !== TCPDIAG_GETSOCK || length < HEADER_BYTES + FIELD.end) {
      const [last] = decodeMessages(reply.subarray(at));
      const error = last && decodeNetlinkError(last);
      if (error) throw error;
      return true;
    }
    visit(reply, at + HEADER_BYTES);
    at += (length + 3) & ~3;
  }
  return false;
}

/** Encodes struct inet_diag_req. */
function encodeListRequest(addresses: readonly string[]): Buffer {
  const request = Buffer.alloc(60);
  writeU32(request, STATE_MASK, 52);
  const filter = encodeSocketFilter(addresses.map((address) => ({ ip: ipBytes(address) })));
  return encodeMessage(TCPDIAG_GETSOCK, NLM_F_REQUEST | NLM_F_DUMP, 0, [request, filter]);
}

/** Encodes an attribute that accepts a socket as soon as its local end matches one of `ends`. An empty `ip` matches any. */
export function encodeSocketFilter(ends: readonly { ip: Uint8Array; port?: number }[]): Buffer {
  const filter = Buffer.alloc(ends.reduce((bytes, { ip }) => bytes + 16 + ip.length, 4));
  // An instruction has a code, and the distances to jump on a match and otherwise. A jump never matches.
  const instruction = (at: number, code: number, onMatch: number, otherwise: number): void => {
    filter[at] = code;
    filter[at + 1] = onMatch;
    writeU16(filter, otherwise, at + 2);
  };
  let at = 0;
  for (const { ip, port = -1 } of ends) {
    const length = 12 + ip.length;
    instruction(at, INET_DIAG_BC_S_COND, length, length + 4);
    // This is struct inet_diag_hostcond. An IPv4 condition also matches IPv4-mapped addresses.
    if (ip.length > 0) filter[at + 4] = ip.length === 4 ? AF.inet : AF.inet6;
    filter[at + 5] = 8 * ip.length;
    writeU32(filter, port, at + 8);
    filter.set(ip, at + 12);
    at += length;
    instruction(at, INET_DIAG_BC_JMP, 4, filter.length - at);
    at += 4;
  }
  // Jumping to the end of the filter accepts the socket, and jumping past the end rejects it.
  instruction(at, INET_DIAG_BC_JMP, 4, 8);
  return attribute(INET_DIAG_REQ_BYTECODE, filter);
}

/** Encodes struct inet_diag_req_v2. The ID includes the cookie, so a newer socket with the same ports is safe. */
function encodeDestroyRequest({ record }: TcpConnection, sequence: number): Buffer {
  return encodeMessage(SOCK_DESTROY, NLM_F_REQUEST | NLM_F_ACK, sequence, [
    Uint8Array.of(record[FIELD.family]!, IPPROTO_TCP, 0, 0, 0, 0, 0, 0),
    record.subarray(FIELD.localPort, FIELD.idEnd),
  ]);
}

function decodeConnection(reply: Buffer, at: number): TcpConnection {
  const record = reply.subarray(at, at + FIELD.end);
  const isMapped = isIpv4Mapped(reply, at);
  const length = isMapped || record[FIELD.family] === AF.inet ? 4 : 16;
  const address = (field: number): string => {
    const start = isMapped ? field + 12 : field;
    return formatIp(record.subarray(start, start + length));
  };
  return {
    localAddress: address(FIELD.localAddress),
    localPort: record.readUInt16BE(FIELD.localPort),
    remoteAddress: address(FIELD.remoteAddress),
    remotePort: record.readUInt16BE(FIELD.remotePort),
    state: STATES[record[FIELD.state] as keyof typeof STATES],
    inode: readU32(record, FIELD.inode),
    receiveQueueBytes: readU32(record, FIELD.receiveQueue),
    sendQueueBytes: readU32(record, FIELD.sendQueue),
    cookie: (BigInt(readU32(record, FIELD.cookie + 4)) << 32n) | BigInt(readU32(record, FIELD.cookie)),
    record,
  };
}

const keyBuffer = Buffer.alloc(KEY_BYTES.ipv6);

/** Returns the addresses and ports of the struct inet_diag_msg at offset `at`. */
export function readConnectionKey(reply: Buffer, at: number): ConnectionKey {
  const skipped = isIpv4Mapped(reply, at) ? 12 : 0;
  const length = skipped > 0 || reply[at + FIELD.family] === AF.inet ? 4 : 16;
  for (let i = 0; i < length; i++) {
    keyBuffer[i] = reply[at + FIELD.localAddress + skipped + i]!;
    keyBuffer[length + i] = reply[at + FIELD.remoteAddress + skipped + i]!;
  }
  for (let i = 0; i < 4; i++) keyBuffer[2 * length + i] = reply[at + FIELD.localPort + i]!;
  return keyBuffer.toString('latin1', 0, 2 * length + 4);
}

export function isIpv4Mapped(reply: Buffer, at: number): boolean {
  const local = at + FIELD.localAddress;
  return (
    reply[at + FIELD.family] === AF.inet6 &&
    reply.readInt32BE(local) === 0 &&
    reply.readInt32BE(local + 4) === 0 &&
    reply.readInt32BE(local + 8) === 0xffff
  );
}
