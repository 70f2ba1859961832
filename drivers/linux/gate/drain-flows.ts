/** Lists the TCP flows that a drain keeps: this node's sockets, and the connections that it translates with NAT. */

import type { ConnectionKey } from '../connections/connection-key.js';
import { IP_PROTOCOL, scanTrackedFlows, type TrackedFlow, type TrackedTcpState } from '../netlink/conntrack.js';
import { readU32 } from '../netlink/host-order.js';
import { FIELD, readConnectionKey, scanTcpSockets, STATES, type TcpState } from '../netlink/sock-diag.js';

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

export function toFlowKey(key: ConnectionKey): FlowKey {
  const addressBytes = key.length / 2 - 2;
  const [localAddress, remoteAddress] = [key.slice(0, addressBytes), key.slice(addressBytes, -4)];
  const [localPort, remotePort] = [key.slice(-4, -2), key.slice(-2)];
  // Unlike concatenation, `join` returns a flat string, which needs less memory in a large set.
  return [remoteAddress, localAddress, remotePort, '\0\0', localPort, '\0\0'].join('');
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
    const key = toFlowKey(readConnectionKey(reply, at));
    const state = STATES[reply[at + FIELD.state] as keyof typeof STATES];
    const isUsed = readU32(reply, at + FIELD.inode) !== 0 || readU32(reply, at + FIELD.sendQueue) > 0;
    visit(key, (isUsed || BEFORE_ACCEPT.includes(state)) && !isLocalClient(key));
  });
  const listed = new Set(addresses);
  const visitTracked = (flow: TrackedFlow): void => {
    if (flow.protocol !== IP_PROTOCOL.tcp) return;
    const hasSocket = listed.has(flow.isInbound ? flow.reply.source : flow.original.source);
    visit(toFlowKey(flow.key), flow.isReplied && !hasSocket && !TRACKED_AS_ENDED.includes(flow.tcpState));
  };
  // Without NAT, an entry either belongs to a socket or is stale.
  await scanTrackedFlows(addresses, visitTracked, { onlyNat: true });
}
