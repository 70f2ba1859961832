/** What comes of comparing a cluster file with this host (host-check.ts). */
import type { ArbiterFinding } from './arbiter-readiness.js';
import type { DiskFinding } from './disk-readiness.js';
import type { LineFinding } from './line-readiness.js';
import type { FenceReadiness } from './fence-readiness.js';
import type { GroupFinding } from './group.js';
import type { MacFinding } from './mac-readiness.js';
import type { NameFinding } from './name-readiness.js';
import type { PortFinding } from './port-holder.js';
import type { NetworkFileFinding } from './network-files.js';
import type { NicFinding } from './nic-finding.js';
import type { PrivilegeFinding } from './privileges.js';
import type { ProgramFinding } from './program-readiness.js';

/** Findings by what they are about; each list is empty where all is well. */
export interface HostChecked {
  /** An etcd as arbiter: its certificates, and whether it answers. */
  arbiter: ArbiterFinding[];
  /** Shared disks as arbiter. */
  disks: DiskFinding[];
  /** The serial line. */
  line: LineFinding[];
  /** The group that may use the control socket. */
  group: GroupFinding[];
  /** What the kernel does not let batond do. */
  privileges: PrivilegeFinding[];
  /** Programs that hold the UDP port of heartbeats. */
  port: PortFinding[];
  /** NICs of this node. */
  host: NicFinding[];
  /** Floating addresses in this host's network configuration. */
  networkFiles: NetworkFileFinding[];
  /** Whether NICs take a second MAC, where addresses move with theirs. */
  macs: MacFinding[];
  /** Whether the names of floating addresses in DNS lead to them. */
  names: NameFinding[];
  /** Commands and units of packages. */
  programs: ProgramFinding[];
  fencing: FenceReadiness;
}

/** All of them in one list. */
export function findingsIn(checked: HostChecked): { severity: 'error' | 'warning'; text: string; fix: string }[] {
  const { arbiter, disks, line, group, privileges, port, host, networkFiles, macs, names, programs, fencing } = checked;
  const ofDaemon = [...line, ...group, ...privileges, ...port];
  return [
    ...arbiter,
    ...disks,
    ...ofDaemon,
    ...host,
    ...networkFiles,
    ...macs,
    ...names,
    ...programs,
    ...fencing.findings,
  ];
}
