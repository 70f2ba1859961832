/** Lists the TCP flows that a drain keeps: this node's sockets, and the connections that it translates with NAT. */
import { ipBytes } from '../../../src/core/wire/ip.js';
import {
  IP_PROTOCOL,
  scanTrackedFlows,
  type FlowEnds,
  type TrackedFlow,
  type TrackedTcpState,
} from '../netlink/conntrack.js';
import { readU32 } from '../netlink/host-order.js';
import { FIELD, isIpv4Mapped, scanTcpSockets, STATES, type TcpState } from '../netlink/sock-diag.js';
import { AF } from '../socket.js';

/**
 * The key of a flow's incoming packets in the relay table, as a Latin-1 string: remote address, local address, remote
 * port and local port. Each port is padded to four bytes.
 */
export type FlowKey = string;

export const remoteAddressIn = (key: FlowKey): string => key.slice(0, key.length / 2 - 4);
export const localAddressIn = (key: FlowKey): string => key.slice(key.length / 2 - 4, key.length - 8);
export const localPortIn = (key: FlowKey): string => key.slice(-4);

/** Without a process, a socket in one of these states has not been accepted yet. In any other state, it was closed. */
const BEFORE_ACCEPT: readonly (TcpState | undefined)[] = ['syn-recv', 'established', 'close-wait'];
const TRACKED_AS_ENDED: readonly (TrackedTcpState | null)[] = ['last-ack', 'time-wait', 'close'];

const scratch = Buffer.alloc(40);

function keyOfSocket(reply: Buffer, at: number): FlowKey {
  const skip = isIpv4Mapped(reply, at) ? 12 : 0;
  const bytes = skip > 0 || reply[at + FIELD.family] === AF.inet ? 4 : 16;
  for (let i = 0; i < bytes; i++) {
    scratch[i] = reply[at + FIELD.remoteAddress + skip + i]!;
    scratch[bytes + i] = reply[at + FIELD.localAddress + skip + i]!;
  }
  scratch.writeUInt32LE(reply.readUInt16LE(at + FIELD.remotePort), 2 * bytes);
  scratch.writeUInt32LE(reply.readUInt16LE(at + FIELD.localPort), 2 * bytes + 4);
  return scratch.toString('latin1', 0, 2 * bytes + 8);
}

export function keyOfFlow({ remoteAddress, localAddress, remotePort, localPort }: FlowEnds): FlowKey {
  const ports = [remotePort, localPort].flatMap((port) => [port >> 8, port & 0xff, 0, 0]);
  return String.fromCharCode(...ipBytes(remoteAddress), ...ipBytes(localAddress), ...ports);
}

/** A connection from the virtual IP to itself has two sockets here, and the one with the higher port is the client's. */
const isLocalClient = (key: FlowKey): boolean =>
  remoteAddressIn(key) === localAddressIn(key) && localPortIn(key) > key.slice(-8, -4);

/**
 * Visits the flows on these addresses, some of them twice. `counts` is false for a flow that has nothing left to deliver,
 * and for one that is also visited under another key.
 */
export async function scanTcpFlows(
  addresses: readonly string[],
  visit: (key: FlowKey, counts: boolean) => void,
): Promise<void> {
  await scanTcpSockets(addresses, (reply, at) => {
    const key = keyOfSocket(reply, at);
    const state = STATES[reply[at + FIELD.state] as keyof typeof STATES];
    const isUsed = readU32(reply, at + FIELD.inode) !== 0 || readU32(reply, at + FIELD.sendQueue) > 0;
    visit(key, (isUsed || BEFORE_ACCEPT.includes(state)) && !isLocalClient(key));
  });
  const listed = new Set(addresses);
  const visitTracked = (flow: TrackedFlow): void => {
    if (flow.protocol !== IP_PROTOCOL.tcp) return;
    const hasSocket = listed.has(flow.isInbound ? flow.reply.source : flow.original.source);
    visit(keyOfFlow(flow), flow.isReplied && !hasSocket && !TRACKED_AS_ENDED.includes(flow.tcpState));
  };
  // Without NAT, an entry either belongs to a socket or is stale.
  await scanTrackedFlows(addresses, visitTracked, { onlyNat: true });
}
