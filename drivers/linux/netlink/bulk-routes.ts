/**
 * Recognizes bulk routes without decoding them. They are a routing daemon's routes other than default routes, of which
 * there can be millions. baton needs only a sample, which shows whether a node still has routes to its clients.
 */

import { DAEMON_ROUTES_PER_LENGTH, routingDaemonOf } from '../../../src/core/takeover/nic-config/routing-daemons.js';
import { assembleBpf, IS_LITTLE_ENDIAN, type BpfInstruction } from '../native/socket.js';
import { attributeMap, HEADER_BYTES, readU32Attribute, type NetlinkMessage } from './message.js';
import { RTA_OIF, RTM_DELROUTE, RTM_NEWROUTE } from './route.js';

/** The offsets of the fields of struct rtmsg, and its size. */
const FIELD = { prefixLength: 1, protocol: 5, end: 12 } as const;
const PROTOCOLS = new Set([...Array(256).keys()].filter((protocol) => routingDaemonOf(protocol) !== undefined));

const isBulkRoute = (route: Buffer): boolean =>
  route[FIELD.prefixLength] !== 0 && PROTOCOLS.has(route[FIELD.protocol]!);

export function isBulkRouteChange({ type, payload }: NetlinkMessage): boolean {
  return (type === RTM_NEWROUTE || type === RTM_DELROUTE) && isBulkRoute(payload);
}

/** Returns a function that selects the routes to decode in one dump of a NIC, or of all NICs if `ifindex` is 0. */
export function sampleBulkRoutes(ifindex: number): (route: Buffer) => boolean {
  const counts = new Map<number, number>();
  return (route) => {
    if (!isBulkRoute(route)) return true;
    const nic = ifindex || (readU32Attribute(attributeMap(route, FIELD.end).get(RTA_OIF)) ?? 0);
    const key = 256 * nic + route[FIELD.prefixLength]!;
    const count = counts.get(key) ?? 0;
    counts.set(key, count + 1);
    return count < DAEMON_ROUTES_PER_LENGTH;
  };
}

const BPF = { loadByte: 0x30, jumpIfEqual: 0x15, return: 0x06 } as const;
const ACCEPT: BpfInstruction = [BPF.return, 0, 0, 0xffffffff];
/** The low byte of nlmsg_type, which is enough for every type of rtnetlink. */
const TYPE_OFFSET = IS_LITTLE_ENDIAN ? 4 : 5;

export const ALL_NOTIFICATIONS: Uint8Array = assembleBpf([ACCEPT]);

/** A socket filter that drops the notifications for which `isBulkRouteChange` is true. */
export const NO_BULK_ROUTES: Uint8Array = assembleBpf([
  [BPF.loadByte, 0, 0, TYPE_OFFSET],
  [BPF.jumpIfEqual, 1, 0, RTM_NEWROUTE],
  [BPF.jumpIfEqual, 0, PROTOCOLS.size + 3, RTM_DELROUTE],
  [BPF.loadByte, 0, 0, HEADER_BYTES + FIELD.prefixLength],
  [BPF.jumpIfEqual, PROTOCOLS.size + 1, 0, 0],
  [BPF.loadByte, 0, 0, HEADER_BYTES + FIELD.protocol],
  ...[...PROTOCOLS].map((protocol, i): BpfInstruction => [BPF.jumpIfEqual, PROTOCOLS.size - i, 0, protocol]),
  ACCEPT,
  [BPF.return, 0, 0, 0],
]);
