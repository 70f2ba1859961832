/** Finds out from /proc which other program holds the UDP port of heartbeats. */
import { readdirSync, readlinkSync } from 'node:fs';
import { heartbeatAddresses } from '../../drivers/linux/datagrams.js';
import type { Cluster, ClusterNode } from '../config/cluster.js';
import { formatIp } from '../frame/ip.js';
import { readIfAny } from './host-files.js';

export interface PortFinding {
  severity: 'error';
  text: string;
  fix: string;
}

interface UdpSocket {
  /** Canonical text. */
  address: string;
  uid: number;
  inode: number;
}

const EVERY_ADDRESS = ['0.0.0.0', '::'];

/** Sockets of that port in /proc/net/udp or udp6. The kernel writes addresses as words in the order of the host. */
export function readUdpSockets(table: string, port: number): UdpSocket[] {
  return table.split('\n').flatMap((line) => {
    const fields = line.trim().split(/\s+/);
    const [address, itsPort] = (fields[1] ?? '').split(':');
    if (address === undefined || itsPort === undefined || parseInt(itsPort, 16) !== port) return [];
    const words = new Uint32Array((address.match(/.{8}/g) ?? []).map((word) => parseInt(word, 16)));
    return [{ address: formatIp(new Uint8Array(words.buffer)), uid: Number(fields[7]), inode: Number(fields[9]) }];
  });
}

/** Other programs that hold the port on these addresses; `own` says whether a process is batond itself. */
export function portFindings(port: number, addresses: readonly string[], own: (pid: number) => boolean): PortFinding[] {
  const sockets = ['udp', 'udp6'].flatMap((name) => readUdpSockets(readIfAny(`/proc/net/${name}`) ?? '', port));
  const inTheWay = sockets.filter(({ address }) => EVERY_ADDRESS.includes(address) || addresses.includes(address));
  const holders = inTheWay.map((socket) => ({ ...socket, pid: pidOf(socket.inode) }));
  const foreign = holders.filter(({ pid }) => pid === undefined || !own(pid));
  const names = [...new Set(foreign.map(({ pid, uid }) => nameOf(pid, uid)))];
  if (names.length === 0) return [];
  return [
    {
      severity: 'error',
      text: `UDP port ${port} is taken by ${names.join(' and ')}: no heartbeat goes or comes there`,
      fix: 'end that program, or give the cluster another one with port: in the cluster file of every node',
    },
  ];
}

/** For commands, whether a batond runs or not. */
export function heartbeatPortFindings(cluster: Cluster, self: ClusterNode): PortFinding[] {
  const addresses = heartbeatAddresses(cluster, self).map(({ address }) => address);
  return addresses.length === 0 ? [] : portFindings(cluster.port, addresses, isBatond);
}

function isBatond(pid: number): boolean {
  const words = readIfAny(`/proc/${pid}/cmdline`)?.split('\0') ?? [];
  return words.includes('daemon') && words.some((word) => /(^|\/)baton(\.js)?$/.test(word));
}

/** Undefined where the process is not to be seen: another user's, for a daemon without all of root's capabilities. */
function pidOf(inode: number): number | undefined {
  const link = `socket:[${inode}]`;
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.find((pid) => {
    try {
      return readdirSync(`/proc/${pid}/fd`).some((fd) => linkOf(`/proc/${pid}/fd/${fd}`) === link);
    } catch {
      return false;
    }
  });
}

function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}

function nameOf(pid: number | undefined, uid: number): string {
  if (pid === undefined) return `a program of user ${uid} (ss -lunp names it)`;
  return `${readIfAny(`/proc/${pid}/comm`)?.trim() ?? ''} (process ${pid})`;
}
