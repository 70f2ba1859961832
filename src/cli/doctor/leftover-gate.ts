/** Diagnoses the gate that a stopped batond has left, for `baton doctor` and `baton status`. */

import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { withZone } from '../../base/ip.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import { readFileOrStoredCluster } from '../../daemon/revisions/active-cluster.js';
import { listHostNics, type HostNic } from '../../host/host.js';
import { listKeepalivedProcesses, runsVrrp } from '../../host/keepalived-processes.js';
import { DELETE_GATE, readGatedAddresses } from '../../host/network/host-gate.js';
import { virtualIpsAddedOutsideBaton } from '../../host/network/inherited-addresses.js';
import { findOwnNode } from '../../host/own-node.js';
import type { Diagnosis } from './diagnosis.js';

export interface GateFacts {
  /** The virtual IPs that the gate blocks, if batond is not running. */
  closedGate: readonly string[];
  /** The main process of a keepalived that moves addresses, or null if there is none. */
  vrrpPid: number | null;
}

export async function collectGateFacts(daemon: DaemonStatus | null): Promise<GateFacts> {
  return {
    closedGate: daemon === null ? await readGatedAddresses('blocked') : [],
    vrrpPid: listKeepalivedProcesses().find(runsVrrp)?.pid ?? null,
  };
}

/** Diagnoses only the gate, on a host where batond is not running. */
export async function findLeftoverGate(config: string, stateDir: string): Promise<Diagnosis[]> {
  const facts = await collectGateFacts(null);
  if (facts.closedGate.length === 0) return [];
  const { cluster } = await readFileOrStoredCluster(config, stateDir);
  const self = findOwnNode(cluster, undefined, stateDir);
  return diagnoseLeftoverGate({ ...facts, daemon: null, cluster, self, host: await listHostNics() });
}

/** Reports a gate that a stopped batond has left, and that blocks an address which other software has added or may add. */
export function diagnoseLeftoverGate({
  daemon,
  closedGate,
  vrrpPid,
  cluster,
  self,
  host,
}: GateFacts & {
  daemon: DaemonStatus | null;
  cluster: Cluster;
  self: ClusterNode;
  host: readonly HostNic[];
}): Diagnosis[] {
  const present = virtualIpsAddedOutsideBaton({ cluster, self }, host).map(({ nic, address }) =>
    withZone(address.address, nic.nic),
  );
  const blocked = closedGate.filter((address) => present.includes(address));
  if (daemon !== null || closedGate.length === 0 || (blocked.length === 0 && vrrpPid === null)) return [];
  const gate = "the closed gate (baton's nftables tables) that batond left when it stopped";
  return [
    {
      what: 'gate-closed',
      severity: 'error',
      text:
        blocked.length > 0
          ? `${blocked.join(', ')} is on this host but does not answer, because ${gate} blocks it`
          : `keepalived cannot serve ${closedGate.join(', ')} on this host, because ${gate} would block it`,
      fix: `To return to keepalived, run "baton cutover --back". To delete only the gate, make sure that no other node is serving the address, and run: ${DELETE_GATE}`,
    },
  ];
}
