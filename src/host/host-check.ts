/** Compares the cluster file with this host, for `baton check --host` and before a file is applied. */
import type { Cluster } from '../config/cluster.js';
import { readKeys } from '../config/key.js';
import { arbiterAsked } from './arbiter-readiness.js';
import { disksAsked } from './disk-readiness.js';
import { lineFindings } from './line-readiness.js';
import { fenceReadiness } from './fence-readiness.js';
import { groupFindings } from './group.js';
import { hostFindings } from './host-findings.js';
import { macFindings } from './mac-readiness.js';
import { nameFindings } from './name-readiness.js';
import { heartbeatPortFindings } from './port-holder.js';
import { networkFileFindings } from './network-files.js';
import type { HostChecked } from './host-checked.js';
import { rootPrivilegeFindings } from './privileges.js';
import { observeHost } from './host.js';
import { selfOf } from './own-node.js';
import { programReadiness } from './program-readiness.js';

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
