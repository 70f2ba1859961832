/**
 * Reads which multicast groups each NIC has joined, and joins groups on the host's behalf so that receivers not bound
 * to a NIC get their traffic.
 */

import { readFileSync } from 'node:fs';
import { endianness } from 'node:os';
import { AF, openSocket, SOCK, SOL, type NativeSocket } from '../native/socket.js';
import { ipBytesToText } from '../netlink/address-text.js';
import { requireIpBytes } from '../netlink/address.js';
import { writeU32 } from '../netlink/host-order.js';

const IP_ADD_MEMBERSHIP = 35;
const IP_DROP_MEMBERSHIP = 36;
const IPV6_JOIN_GROUP = 20;
const IPV6_LEAVE_GROUP = 21;

/**
 * The groups that the kernel joins automatically: all-hosts, all-snoopers, all-nodes in two scopes, all-routers in
 * three scopes, and the solicited-node groups (RFC 4291 section 2.7.1, RFC 4286 section 2).
 */
const KERNEL_GROUPS = new Set([
  '224.0.0.1',
  '224.0.0.106',
  'ff01::1',
  'ff02::1',
  'ff01::2',
  'ff02::2',
  'ff05::2',
  'ff02::6a',
]);
const isKernelGroup = (group: string) => KERNEL_GROUPS.has(group) || /^ff02::1:ff[0-9a-f]{2}:/.test(group);

/** Parses /proc/net/igmp and /proc/net/igmp6 into a sorted list of groups for each ifindex. */
export function parseMulticastGroups(igmp: string, igmp6: string): Map<number, string[]> {
  const groups = new Map<number, string[]>();
  const add = (ifindex: number, bytes: Buffer) => {
    const group = ipBytesToText(bytes);
    if (group === null || isKernelGroup(group)) return;
    const known = groups.get(ifindex);
    if (known) known.push(group);
    else groups.set(ifindex, [group]);
  };
  let ifindex = 0;
  for (const line of igmp.split('\n')) {
    const nic = /^(\d+)\s/.exec(line);
    const group = /^\s+([0-9A-F]{8})\s/.exec(line);
    if (nic) ifindex = Number(nic[1]);
    else if (group?.[1]) add(ifindex, parseIgmpAddress(group[1]));
  }
  for (const line of igmp6.split('\n')) {
    const [index, , group] = line.trim().split(/\s+/);
    if (group !== undefined && /^[0-9a-f]{32}$/.test(group)) add(Number(index), Buffer.from(group, 'hex'));
  }
  for (const list of groups.values()) list.sort();
  return groups;
}

/** The kernel prints the address as one integer in the byte order of the host. */
function parseIgmpAddress(hex: string): Buffer {
  const bytes = Buffer.from(hex, 'hex');
  return endianness() === 'LE' ? bytes.reverse() : bytes;
}

export function readMulticastGroups(): Map<number, string[]> {
  return parseMulticastGroups(readOrEmpty('/proc/net/igmp'), readOrEmpty('/proc/net/igmp6'));
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

/**
 * Holds multicast group memberships, which last as long as this object. It may use several sockets, because one socket
 * holds only 20 memberships (net.ipv4.igmp_max_memberships).
 */
export class MulticastMemberships {
  readonly #sockets: Record<4 | 6, NativeSocket[]> = { 4: [], 6: [] };

  /** Joins a group, unless it is already joined. Throws `NetlinkError` or `ErrnoException`. */
  join(ifindex: number, group: string): void {
    const { family, level, option, value } = membershipOption(ifindex, group, true);
    for (const socket of this.#sockets[family]) {
      try {
        socket.setOption(level, option, value);
        return;
      } catch (error) {
        const code = (error as NodeJS.ErrnoException).code;
        if (code === 'EADDRINUSE') return;
        if (code !== 'ENOBUFS' && code !== 'ENOMEM') throw error;
      }
    }
    const socket = openSocket(family === 4 ? AF.inet : AF.inet6, SOCK.datagram, 0);
    try {
      socket.setOption(level, option, value);
      this.#sockets[family].push(socket);
    } catch (error) {
      socket.close();
      throw error;
    }
  }

  /** Leaves a group. It does nothing if this object did not join the group. */
  leave(ifindex: number, group: string): void {
    const { family, level, option, value } = membershipOption(ifindex, group, false);
    for (const socket of this.#sockets[family]) {
      try {
        socket.setOption(level, option, value);
        return;
      } catch {
        continue;
      }
    }
  }

  close(): void {
    for (const socket of [...this.#sockets[4], ...this.#sockets[6]]) socket.close();
  }
}

/**
 * Builds the socket option for joining or leaving a group: struct ip_mreqn (group, local address, ifindex) or struct
 * ipv6_mreq (group, ifindex).
 */
function membershipOption(ifindex: number, group: string, join: boolean) {
  const bytes = requireIpBytes(group);
  const family: 4 | 6 = bytes.length === 4 ? 4 : 6;
  const value = Buffer.alloc(family === 4 ? 12 : 20);
  value.set(bytes);
  writeU32(value, ifindex, value.length - 4);
  return family === 4
    ? { family, level: SOL.ip, option: join ? IP_ADD_MEMBERSHIP : IP_DROP_MEMBERSHIP, value }
    : { family, level: SOL.ipv6, option: join ? IPV6_JOIN_GROUP : IPV6_LEAVE_GROUP, value };
}
