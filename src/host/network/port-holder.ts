/** Uses /proc to find any other program that has bound the heartbeat's UDP port. */

import { readdirSync, readlinkSync } from 'node:fs';
import { heartbeatAddresses } from '../../../drivers/linux/sockets/heartbeat-sockets.js';
import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { formatIp } from '../../base/ip.js';
import type { HostFinding } from '../finding.js';
import { readFileOrNull } from '../host-files.js';

export type UdpPortConflictFinding = HostFinding<'error'>;

export interface UdpSocket {
  /** The local address, in canonical text form. */
  address: string;
  uid: number;
  inode: number;
}

const EVERY_ADDRESS = ['0.0.0.0', '::'];

/**
 * Returns the sockets with this port from the text of /proc/net/udp or udp6. The kernel prints addresses as 32-bit
 * integers in host byte order.
 */
export function parseUdpSockets(table: string, port: number): UdpSocket[] {
  return table.split('\n').flatMap((line) => {
    const fields = line.trim().split(/\s+/);
    const [address, itsPort] = (fields[1] ?? '').split(':');
    if (address === undefined || itsPort === undefined || parseInt(itsPort, 16) !== port) return [];
    const words = new Uint32Array((address.match(/.{8}/g) ?? []).map((word) => parseInt(word, 16)));
    return [{ address: formatIp(new Uint8Array(words.buffer)), uid: Number(fields[7]), inode: Number(fields[9]) }];
  });
}

export function listUdpSockets(port: number): UdpSocket[] {
  return ['udp', 'udp6'].flatMap((name) => parseUdpSockets(readFileOrNull(`/proc/net/${name}`) ?? '', port));
}

/** Reports other programs that use the port on these addresses. `own` returns whether a process is batond itself. */
export function checkUdpPort(
  port: number,
  addresses: readonly string[],
  own: (pid: number) => boolean,
): UdpPortConflictFinding[] {
  const sockets = listUdpSockets(port);
  const inTheWay = sockets.filter(({ address }) => EVERY_ADDRESS.includes(address) || addresses.includes(address));
  const holders = inTheWay.map((socket) => ({ ...socket, pid: findSocketOwner(socket.inode) }));
  const foreign = holders.filter(({ pid }) => pid === undefined || !own(pid));
  const names = [...new Set(foreign.map(({ pid, uid }) => describeProcess(pid, uid)))];
  if (names.length === 0) return [];
  return [
    {
      severity: 'error',
      text: `UDP port ${port} is in use by ${names.join(' and ')}, so baton cannot send or receive heartbeats on it`,
      fix: 'stop that program, or change the port key in the configuration file on every node',
    },
  ];
}

/** Checks the heartbeat port for a CLI command, ignoring any running batond. */
export function checkHeartbeatPort(cluster: Cluster, self: ClusterNode): UdpPortConflictFinding[] {
  const addresses = heartbeatAddresses(cluster, self).map(({ address }) => address);
  return addresses.length === 0 ? [] : checkUdpPort(cluster.port, addresses, isBatond);
}

function isBatond(pid: number): boolean {
  const words = readFileOrNull(`/proc/${pid}/cmdline`)?.split('\0') ?? [];
  return words.includes('daemon') && words.some((word) => /(^|\/)baton(\.js)?$/.test(word));
}

/**
 * Returns the PID that owns a socket, or undefined if it is not visible, such as another user's process for a daemon
 * without all of root's capabilities.
 */
export function findSocketOwner(inode: number): number | undefined {
  const link = `socket:[${inode}]`;
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.find((pid) => {
    try {
      return readdirSync(`/proc/${pid}/fd`).some((fd) => readLinkOrEmpty(`/proc/${pid}/fd/${fd}`) === link);
    } catch {
      return false;
    }
  });
}

function readLinkOrEmpty(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}

function describeProcess(pid: number | undefined, uid: number): string {
  if (pid === undefined) return `a program of user ${uid} (ss -lunp shows which)`;
  return `${readFileOrNull(`/proc/${pid}/comm`)?.trim() ?? ''} (process ${pid})`;
}
