/** A drill is for a cluster that is well. This says why it is not, and where a package is. */
import type { NodeStatus, PackageStatus } from '../status.js';

/** Undefined: the cluster file has lost it. */
export function packageIn({ packages }: NodeStatus, name: string): PackageStatus | undefined {
  return packages.find((one) => one.name === name);
}

/** Null: it runs nowhere. */
export function holderOf(status: NodeStatus, name: string): string | null {
  const one = packageIn(status, name);
  return one?.state === 'running' ? one.node : null;
}

export function whereabouts(status: NodeStatus, name: string): string {
  const holder = holderOf(status, name);
  if (holder !== null) return `${name} is served by ${holder}`;
  return `${name} is NOT served (${packageIn(status, name)?.state ?? 'gone'}); see: baton why ${name}`;
}

/** The alarms of the schedule and of its process are left out: they say that it has stumbled, and must not keep it from going on. */
export function alarmsIn({ alarms }: NodeStatus): string[] {
  return alarms.flatMap(({ what, text }) => (what === 'drill' || what === 'companion' ? [] : `alarm ${what}: ${text}`));
}

/** In words; empty: nothing speaks against a drill of that package. */
export function hindrancesOf(status: NodeStatus, name: string): string[] {
  const one = packageIn(status, name);
  if (one?.state !== 'running') return [`${name} does not run`];
  const { membership, maintenance, file, locks = [], nics, peers, packages, halted } = status;
  return [
    !membership?.quorum && 'there is no quorum',
    maintenance === true && 'the cluster is in maintenance',
    file !== undefined && file.state !== 'settled' && `revision ${file.number} of the cluster file is not settled`,
    !one.enabled && `${name} is disabled`,
    one.ready?.ok === false && `no standby is ready: ${one.ready.why.join(', ')}`,
    ...locks.map((lock) => `${lock.what} ${lock.name} is locked by ${lock.owner}`),
    ...nics.map((nic) => nic.locked !== undefined && `NIC ${nic.name} is locked by ${nic.locked.owner}`),
    ...alarmsIn(status),
    ...peers.flatMap(({ node, health, isRestarting, nics: said = {} }) => {
      if (halted.includes(node)) return [];
      if (health !== 'alive' || isRestarting) return `${node} ${isRestarting ? 'restarts' : `is ${health}`}`;
      // The alarms of another node are not known here, but what it says of its NICs is.
      return Object.entries(said).map(([nic, state]) => state.startsWith('down') && `${nic} of ${node} is ${state}`);
    }),
    ...packages.map((it) => (it.state === 'starting' || it.state === 'halting') && `${it.name} is ${it.state}`),
  ].filter((text) => text !== false);
}
