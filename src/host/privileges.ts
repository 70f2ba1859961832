/**
 * Checks what the kernel allows this process to do, because a container or a service with few capabilities can do less
 * than the host's root. An error prevents batond from starting. With a warning it runs, but less reliably.
 */

import { accessSync, constants, readFileSync } from 'node:fs';
import { readNicSysctls } from '../../drivers/linux/host-network/sysctl.js';
import { AF, openSocket, SOCK, type NativeSocket } from '../../drivers/linux/native/socket.js';
import { canUseRealTimeScheduling } from '../../drivers/linux/runtime/priority.js';
import { setSocketBufferSize } from '../../drivers/linux/sockets/socket-buffer.js';
import type { Cluster, ClusterNode } from '../base/cluster.js';
import { TIMING_PROFILES } from '../config/timing.js';
import { needsSysctls } from '../core/takeover/host/involvement.js';
import { NIC_SYSCTLS } from '../core/takeover/host/settings.js';
import { detectConfinement, type Confinement } from './container.js';
import type { HostFinding } from './finding.js';

export interface PrivilegeFinding extends HostFinding<'error' | 'warning'> {
  what: 'capabilities' | 'sockets' | 'buffers' | 'real-time' | 'settings';
}

/** The capabilities' bit numbers (capabilities(7)). */
const CAPABILITIES = { CAP_NET_ADMIN: 12, CAP_NET_RAW: 13 };
const CAP_SYS_NICE = 23;
/** A socket buffer size that is far above what any host allows without the privileged FORCE socket options. */
const BUFFER_BYTES = 1 << 26;

export function checkProcessPrivileges(cluster: Cluster, self: ClusterNode): PrivilegeFinding[] {
  const confinement = detectConfinement();
  const lacking = lackingCapabilities();
  if (lacking.length > 0) {
    const text = `batond needs ${lacking.join(' and ')}`;
    const fix =
      confinement === 'container'
        ? `start the container as root with: ${lacking.map((name) => `--cap-add ${name.slice('CAP_'.length)}`).join(' ')}`
        : 'run batond as root, or grant those capabilities to its service';
    return [{ what: 'capabilities', severity: 'error', text, fix }];
  }
  return [
    ...socketFindings(),
    ...priorityFindings(cluster, confinement),
    ...(needsSysctls({ cluster, self }) ? settingFindings(self, confinement) : []),
  ];
}

/**
 * Checks privileges for a CLI command, but only if it runs as root, because an ordinary user's privileges say nothing
 * about batond's.
 */
export function checkPrivilegesIfRoot(cluster: Cluster, self: ClusterNode): PrivilegeFinding[] {
  return process.getuid?.() === 0 ? checkProcessPrivileges(cluster, self) : [];
}

function hasCapability(bit: number): boolean {
  const effective = /^CapEff:\s*([0-9a-f]+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
  return ((BigInt(`0x${effective}`) >> BigInt(bit)) & 1n) === 1n;
}

function lackingCapabilities(): string[] {
  return Object.entries(CAPABILITIES).flatMap(([name, bit]) => (hasCapability(bit) ? [] : [name]));
}

/** Tries to open a packet socket, because a seccomp filter may deny it even if the capability is present. */
function socketFindings(): PrivilegeFinding[] {
  let socket: NativeSocket;
  try {
    socket = openSocket(AF.packet, SOCK.raw, 0);
  } catch (error) {
    const text = `batond cannot open a packet socket: ${(error as Error).message}`;
    const fix = 'allow AF_PACKET sockets for the service or container (RestrictAddressFamilies=, seccomp)';
    return [{ what: 'sockets', severity: 'error', text, fix }];
  }
  const isForced = setSocketBufferSize(socket, 'send', BUFFER_BYTES);
  socket.close();
  if (isForced) return [];
  const text =
    "batond cannot enlarge its socket buffers beyond the host's limits (usual in an unprivileged container), so it may lose frames during a traffic burst";
  const fix = 'on the host, run: sysctl -w net.core.rmem_max=8388608 net.core.wmem_max=16777216';
  return [{ what: 'buffers', severity: 'warning', text, fix }];
}

const CALM = 'set "timing: calm" in the configuration file';
const PRIORITY_FIXES: Record<Confinement, string> = {
  none: `grant CAP_SYS_NICE, or set LimitRTPRIO=50. If neither is possible, ${CALM}`,
  container: `start the container with --cap-add SYS_NICE. If that is not possible or does not help, ${CALM}`,
  'user-namespace': `${CALM}, because CAP_SYS_NICE has no effect in an unprivileged container`,
};

function priorityFindings({ timing }: Cluster, confinement: Confinement): PrivilegeFinding[] {
  if (timing.nodeTimeoutMs >= TIMING_PROFILES.calm.nodeTimeoutMs || canUseRealTimeScheduling()) return [];
  const text =
    'batond cannot get real-time priority, so on a busy host it may renew its lease too late and briefly stop serving';
  const isDeniedByGroup = confinement === 'container' && hasCapability(CAP_SYS_NICE);
  const fix = isDeniedByGroup
    ? `${CALM}. The container has SYS_NICE, but its control group may allow no real-time priority`
    : PRIORITY_FIXES[confinement];
  return [{ what: 'real-time', severity: 'warning', text, fix }];
}

/** Finds the sysctls that batond needs to change but cannot write. A sysctl that already has the right value is ignored. */
function settingFindings({ nets }: ClusterNode, confinement: Confinement): PrivilegeFinding[] {
  const standbys = nets.flatMap(({ standby }) => standby);
  const nics = [...new Set([...nets.map(({ primary }) => primary), ...standbys])];
  const wanted = nics.flatMap((nic) => {
    const sysctls = NIC_SYSCTLS.filter(({ role }) => role === 'both' || standbys.includes(nic));
    const present = readNicSysctls(
      nic,
      sysctls.map(({ name }) => name),
    );
    return sysctls.flatMap(({ name, value }) =>
      (present[name] ?? value) === value ? [] : [{ path: `net/${name.replace('{nic}', nic)}`, value }],
    );
  });
  const locked = wanted.filter(({ path }) => !isSysctlWritable(path));
  if (locked.length === 0) return [];
  const text =
    "batond cannot change the interfaces' kernel settings, so one interface may answer ARP requests for another's addresses";
  const where = confinement === 'none' ? 'make /proc/sys/net writable, or run' : 'on the host, run';
  const command = `sysctl -w ${locked.map(({ path, value }) => `${path}=${value}`).join(' ')}`;
  const fix = `${where} this in the network namespace of batond at every boot: ${command}`;
  return [{ what: 'settings', severity: 'warning', text, fix }];
}

/** `path` is relative to /proc/sys, which most containers mount read-only. */
export function isSysctlWritable(path: string): boolean {
  try {
    accessSync(`/proc/sys/${path}`, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
