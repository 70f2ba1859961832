/** The result of checking a configuration against this host (host-check.ts). */

import type { HostFinding } from './finding.js';
import type { UnixGroupProblem } from './group.js';
import type { DnsServerFinding } from './network/dns-server.js';
import type { GateFinding } from './network/gate-readiness.js';
import type { MacChangeSupportFinding } from './network/mac-readiness.js';
import type { DnsNameFinding } from './network/name-readiness.js';
import type { NetworkFileFinding } from './network/network-files.js';
import type { NicFinding } from './network/nic-finding.js';
import type { UdpPortConflictFinding } from './network/port-holder.js';
import type { SerialLineFinding } from './network/serial-readiness.js';
import type { PlatformFinding } from './platform.js';
import type { PrivilegeFinding } from './privileges.js';
import type { CommandFinding } from './programs/command-readiness.js';
import type { ProgramFinding } from './programs/program-readiness.js';
import type { ArbiterFinding } from './quorum/arbiter-readiness.js';
import type { ArbiterDiskFinding } from './quorum/disk-readiness.js';
import type { FenceAgentCheckResult } from './quorum/fence-readiness.js';

/** The findings of a host check, grouped by topic. An empty list means that no problem was found. */
export interface HostCheckResult {
  /** The kernel and the system software, if they are too old. */
  platform: PlatformFinding[];
  /** Problems with the tie-breaker, or with the etcd arbiter's certificates or reachability. */
  arbiter: ArbiterFinding[];
  /** Problems with the arbiter's shared disks. */
  disks: ArbiterDiskFinding[];
  /** Problems with the serial line. */
  line: SerialLineFinding[];
  /** Problems with the group that may use the control socket. */
  group: UnixGroupProblem[];
  /** The privileges that batond needs but lacks. */
  privileges: PrivilegeFinding[];
  /** Other programs that use the heartbeat's UDP port. */
  port: UdpPortConflictFinding[];
  /** Problems with this node's NICs. */
  host: NicFinding[];
  /** The gate's rules that the kernel refuses. Only `check --host` tests them, because batond may not create a namespace. */
  gate: GateFinding[];
  /** Virtual IPs that appear in this host's own network configuration. */
  networkFiles: NetworkFileFinding[];
  /** NICs that do not accept a second MAC, which virtual IPs with their own MAC need. */
  macs: MacChangeSupportFinding[];
  /** DNS names of virtual IPs that do not resolve to those addresses. */
  names: DnsNameFinding[];
  /** Virtual IPs on which this host's DNS server would not answer. */
  dnsServer: DnsServerFinding[];
  /** Problems with the packages' commands and systemd units. */
  programs: ProgramFinding[];
  /** Problems with the users and privileges that commands run with. */
  commands: CommandFinding[];
  fencing: FenceAgentCheckResult;
}

/** Returns all findings as one list. */
export function allHostFindings(checked: HostCheckResult): HostFinding[] {
  const { arbiter, disks, line, group, privileges, port, host, networkFiles, macs, names, programs, fencing } = checked;
  const daemonFindings = [...line, ...group, ...privileges, ...port];
  return [
    ...checked.platform,
    ...arbiter,
    ...disks,
    ...daemonFindings,
    ...host,
    ...checked.gate,
    ...networkFiles,
    ...macs,
    ...names,
    ...checked.dnsServer,
    ...programs,
    ...checked.commands,
    ...fencing.findings,
  ];
}
