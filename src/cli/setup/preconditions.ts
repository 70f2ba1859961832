/** The checks that `baton init` and `baton join` make before they start batond. Each throws `CommandFailure`. */

import type { Cluster } from '../../base/cluster.js';
import { shellWord } from '../../config/shell-quote.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import { holdsClusterState } from '../../daemon/revisions/stored-config.js';
import { allHostFindings } from '../../host/host-check-result.js';
import { checkHostAndFiles } from '../../host/host-check.js';
import { listHostNics } from '../../host/host.js';
import { findAddressOwner } from '../../host/network/address-probe.js';
import { CommandFailure } from '../command.js';
import { readStatus } from '../cutover/context.js';
import { findAddressesClaimedAtBoot } from '../cutover/keepalived.js';
import { diagnoseEnabledKeepalived } from '../doctor/keepalived.js';
import { isSameAddress, type PlacedAddress } from './init-addresses.js';
import type { LocalNode } from './local-daemon.js';

/** batond would prefer the configuration in its state directory to a new file (rule F8). */
export async function assertNoEarlierCluster(self: LocalNode, otherNode = 'another node'): Promise<void> {
  const status = await readStatus(self);
  const revision = status?.alarms.find(({ what }) => what === 'node-removed')?.details['revision'];
  if (typeof revision === 'number') {
    throw new CommandFailure(
      `${self.name} was removed from cluster ${status!.cluster} by revision ${revision}, and batond is still running here\nIf that is the latest revision, you can undo it. Run on ${otherNode}: baton rollback`,
    );
  }
  if (status !== null) {
    throw new CommandFailure(`batond is already running on this host, as a node of cluster ${status.cluster}`);
  }
  if (await holdsClusterState(self.stateDir)) {
    throw new CommandFailure(
      `${self.stateDir} holds the state of an earlier cluster\nIf that cluster no longer needs this host, run: rm -r ${shellWord(self.stateDir)}`,
    );
  }
}

/** Returns the virtual IPs on the node's networks, each with the node's primary interface. */
export function virtualIpsOn(cluster: Cluster, node: string): PlacedAddress[] {
  const nets = cluster.nodes.find(({ name }) => name === node)?.nets ?? [];
  return floatingAddresses(cluster).flatMap(({ net, prefix }) =>
    nets.filter((own) => own.net === net).map(({ primary }) => ({ ...prefix, nic: primary })),
  );
}

/** Returns a sentence about a virtual IP that is configured on this host, or null. */
export async function findLocalUse(virtualIps: readonly PlacedAddress[]): Promise<string | null> {
  for (const { nic, addresses } of await listHostNics()) {
    const used = addresses.find(({ address }) => virtualIps.some((it) => isSameAddress(it, { address, nic })));
    if (used) return `${used.address} is already in use on this host's interface ${nic}`;
  }
  return null;
}

/** Returns a sentence about a virtual IP for which another machine answers, or null. */
export async function findRemoteUse(virtualIps: readonly PlacedAddress[]): Promise<string | null> {
  const host = await listHostNics();
  const uses = virtualIps.map(async ({ address, nic: name }) => {
    const nic = host.find((it) => it.nic === name);
    const mac = nic && (await findAddressOwner(nic, address));
    return mac ? `${address} is already in use: the machine with the MAC address ${mac} answers on ${name}` : null;
  });
  return (await Promise.all(uses)).find((use) => use !== null) ?? null;
}

/** Makes the checks of `baton check --host`, and logs their warnings. */
export async function assertHostIsReady(cluster: Cluster, self: LocalNode, log: (line: string) => void): Promise<void> {
  const findings = allHostFindings(await checkHostAndFiles(self.config, cluster, self.name));
  const linesOf = (wanted: string): string[] =>
    findings.filter(({ severity }) => severity === wanted).map(({ text, fix }) => `${text}; ${fix}`);
  await warnAboutEnabledKeepalived(cluster, log);
  for (const line of linesOf('warning')) log(`warning: ${line}`);
  if (linesOf('error').length > 0) throw new CommandFailure(linesOf('error').join('\n'));
}

export async function warnAboutEnabledKeepalived(cluster: Cluster, log: (line: string) => void): Promise<void> {
  const claimedAtBoot = await findAddressesClaimedAtBoot(cluster);
  for (const { text, fix } of diagnoseEnabledKeepalived({ claimedAtBoot })) log(`warning: ${text}; ${fix}`);
}
