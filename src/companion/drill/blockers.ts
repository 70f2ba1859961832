/**
 * A drill requires a healthy cluster. This module lists the reasons why a cluster is not healthy, and finds where a
 * package runs.
 */

import type { NodeStatus, PackageStatus } from '../../core/status.js';

/** Returns the package's status, or undefined if it is no longer configured. */
export function findPackageStatus({ packages }: NodeStatus, name: string): PackageStatus | undefined {
  return packages.find((pkg) => pkg.name === name);
}

/** Returns the node that runs the package, or null if it is not running. */
export function nodeRunningPackage(status: NodeStatus, name: string): string | null {
  const pkg = findPackageStatus(status, name);
  return pkg?.state === 'running' ? pkg.node : null;
}

export function describePackageLocation(status: NodeStatus, name: string): string {
  const owner = nodeRunningPackage(status, name);
  if (owner !== null) return `${name} is running on ${owner}`;
  return `${name} is DOWN (${findPackageStatus(status, name)?.state ?? 'no longer configured'}); to find out why, run: baton why ${name}`;
}

/**
 * Returns the active alarms that block a failover drill. The `drill` and `companion` alarms are ignored, because they
 * report problems of the drill scheduler itself and must not prevent later drills.
 */
export function alarmsBlockingDrill({ alarms }: NodeStatus): string[] {
  return alarms.flatMap(({ what, text }) =>
    what === 'drill' || what === 'companion' ? [] : `the alarm "${what}" is active: ${text}`,
  );
}

/** Returns descriptions of everything that blocks a drill of the package. An empty list means that it may run. */
export function drillBlockers(status: NodeStatus, name: string): string[] {
  const pkg = findPackageStatus(status, name);
  if (pkg?.state !== 'running') return [`${name} is not running`];
  const { membership, maintenance, file, locks = [], nics, peers, packages, halted } = status;
  // A drill is a planned move, which needs no fencing.
  const unready = pkg.ready?.why.filter((_, i) => pkg.ready!.blockers[i]?.code !== 'no-fencing') ?? [];
  return [
    !membership?.quorum && 'the cluster has no quorum',
    maintenance === true && 'the cluster is in maintenance mode',
    file !== undefined &&
      file.state !== 'settled' &&
      `revision ${file.number} of the configuration is still being applied`,
    pkg.provider?.state === 'waiting' && `the provider has not verified the address of ${name}`,
    !pkg.enabled && `failover is disabled for ${name}`,
    unready.length > 0 && `no standby is ready: ${unready.join(', ')}`,
    ...locks.map((lock) => `${lock.what} ${lock.name} is locked by ${lock.owner}`),
    ...nics.map((nic) => nic.locked !== undefined && `interface ${nic.name} is locked by ${nic.locked.owner}`),
    ...alarmsBlockingDrill(status),
    ...peers.flatMap(({ node, health, isRestarting, nics: said = {} }) => {
      if (halted.includes(node)) return [];
      if (health !== 'alive' || isRestarting) return `node ${node} is ${isRestarting ? 'restarting' : 'not online'}`;
      // Another node's alarms are not known here, but its reported NIC states are.
      return Object.entries(said).map(
        ([nic, state]) => state.startsWith('down') && `interface ${nic} on ${node} is down`,
      );
    }),
    ...packages.map(
      (it) =>
        (it.state === 'starting' || it.state === 'halting') &&
        `${it.name} is ${it.state === 'halting' ? 'stopping' : 'starting'}`,
    ),
  ].filter((text) => text !== false);
}
