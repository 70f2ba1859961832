/** Compares the cluster file with this host, for `baton check --host`. */
import type { Cluster } from '../config/cluster.js';
import { readKeys } from '../config/key.js';
import { arbiterAsked, type ArbiterFinding } from '../daemon/arbiter-readiness.js';
import { disksAsked, type DiskFinding } from '../daemon/disk-readiness.js';
import { lineFindings, type LineFinding } from '../daemon/line-readiness.js';
import { fenceReadiness, type FenceReadiness } from '../daemon/fence-readiness.js';
import { groupFindings, type GroupFinding } from '../daemon/group.js';
import { hostFindings } from '../daemon/host-findings.js';
import { macFindings, type MacFinding } from '../daemon/mac-readiness.js';
import { nameFindings, type NameFinding } from '../daemon/name-readiness.js';
import { heartbeatPortFindings, type PortFinding } from '../daemon/port-holder.js';
import { networkFileFindings, type NetworkFileFinding } from '../daemon/network-files.js';
import type { NicFinding } from '../daemon/nic-finding.js';
import { rootPrivilegeFindings, type PrivilegeFinding } from '../daemon/privileges.js';
import { observeHost } from '../daemon/host.js';
import { selfOf } from '../daemon/own-node.js';
import { programReadiness, type ProgramFinding } from '../daemon/program-readiness.js';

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

export async function checkHost(cluster: Cluster, node: string | undefined): Promise<HostChecked> {
  const self = selfOf(cluster, node);
  const arbiter = await arbiterAsked(cluster);
  const disks = await disksAsked(cluster, readKeys(cluster.key));
  const nics = await observeHost();
  return {
    arbiter,
    disks,
    line: lineFindings(self),
    group: await groupFindings(cluster),
    privileges: rootPrivilegeFindings(self),
    port: heartbeatPortFindings(cluster, self),
    host: hostFindings(cluster, self, nics),
    networkFiles: networkFileFindings(cluster, nics),
    macs: await macFindings(cluster, self, nics),
    names: await nameFindings(cluster),
    programs: await programReadiness(cluster, self),
    fencing: await fenceReadiness(cluster),
  };
}
