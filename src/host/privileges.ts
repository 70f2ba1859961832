/**
 * What the kernel lets this process do: a container, or a service with few capabilities, may do less than root of the host. With
 * an error batond does not start; without the rest it serves, less well.
 */
import { accessSync, constants, readFileSync } from 'node:fs';
import { mayAskForRealTime } from '../../drivers/linux/priority.js';
import { AF, openSocket, SOCK, type NativeSocket } from '../../drivers/linux/socket.js';
import { sizeBuffer } from '../../drivers/linux/socket-buffer.js';
import { readSettings } from '../../drivers/linux/sysctl.js';
import type { ClusterNode } from '../config/cluster.js';
import { SETTINGS } from '../takeover/settings.js';

export interface PrivilegeFinding {
  what: 'capabilities' | 'sockets' | 'buffers' | 'real-time' | 'settings';
  severity: 'error' | 'warning';
  text: string;
  fix: string;
}

/** Bits of capability(7). */
const CAPABILITIES = { CAP_NET_ADMIN: 12, CAP_NET_RAW: 13 };
/** Far more than any host allows without being forced. */
const BUFFER_BYTES = 1 << 26;

export function privilegeFindings(self: ClusterNode): PrivilegeFinding[] {
  const lacking = lackingCapabilities();
  if (lacking.length > 0) {
    const text = `batond needs ${lacking.join(' and ')}`;
    return [
      { what: 'capabilities', severity: 'error', text, fix: 'run it as root, or give the service those capabilities' },
    ];
  }
  return [...socketFindings(), ...priorityFindings(), ...settingFindings(self)];
}

/** For commands: what an ordinary user may do says nothing of batond. */
export function rootPrivilegeFindings(self: ClusterNode): PrivilegeFinding[] {
  return process.getuid?.() === 0 ? privilegeFindings(self) : [];
}

function lackingCapabilities(): string[] {
  const effective = /^CapEff:\s*([0-9a-f]+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
  const held = BigInt(`0x${effective}`);
  return Object.entries(CAPABILITIES).flatMap(([name, bit]) => (((held >> BigInt(bit)) & 1n) === 0n ? [name] : []));
}

/** A capability may be there, and a filter of system calls (seccomp) refuse all the same. */
function socketFindings(): PrivilegeFinding[] {
  let socket: NativeSocket;
  try {
    socket = openSocket(AF.packet, SOCK.raw, 0);
  } catch (error) {
    const text = `the kernel gives batond no packet socket: ${(error as Error).message}`;
    const fix = 'let the service or container have them (RestrictAddressFamilies=, seccomp)';
    return [{ what: 'sockets', severity: 'error', text, fix }];
  }
  const isForced = sizeBuffer(socket, 'send', BUFFER_BYTES);
  socket.close();
  if (isForced) return [];
  const text =
    'socket buffers stay within the limits of the host, as in any unprivileged container: a burst may cost frames';
  const fix = 'on the host: sysctl -w net.core.rmem_max=8388608 net.core.wmem_max=16777216';
  return [{ what: 'buffers', severity: 'warning', text, fix }];
}

function priorityFindings(): PrivilegeFinding[] {
  if (mayAskForRealTime()) return [];
  const text = 'batond gets no real-time priority: on a busy host its lease may end';
  const fix = 'give it CAP_SYS_NICE, or LimitRTPRIO=50; an unprivileged container has neither';
  return [{ what: 'real-time', severity: 'warning', text, fix }];
}

/** Settings that batond needs and cannot write here. One that has the right value already does not matter. */
function settingFindings({ nets }: ClusterNode): PrivilegeFinding[] {
  const nics = [...new Set(nets.flatMap(({ primary, standby }) => [primary, ...standby]))];
  const wanted = nics.flatMap((nic) => {
    const present = readSettings(
      nic,
      WANTED.map(({ name }) => name),
    );
    return WANTED.flatMap(({ name, value }) =>
      (present[name] ?? value) === value ? [] : [{ path: `net/${name.replace('{nic}', nic)}`, value }],
    );
  });
  const locked = wanted.filter(({ path }) => !isWritable(`/proc/sys/${path}`));
  if (locked.length === 0) return [];
  const text = 'kernel settings of the NICs cannot be written here: one may answer ARP for the addresses of another';
  const fix = `let the container write below /proc/sys/net, or do on the host, for it: sysctl -w ${locked.map(({ path, value }) => `${path}=${value}`).join(' ')}`;
  return [{ what: 'settings', severity: 'warning', text, fix }];
}

const WANTED = SETTINGS.filter(({ role }) => role === 'both');

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
