/** What a node forgets when it goes from one cluster file to the next. */
import type { Cluster } from './config/cluster.js';

/** Names of the nodes, nets, packages and floating addresses that the next file lacks; of NICs as `alpha/eth0`, of own ones as `eth0` too. */
export function goneFrom(before: Cluster, after: Cluster, self: string): Set<string> {
  const staying = namesIn(after, self);
  return new Set([...namesIn(before, self)].filter((name) => !staying.has(name)));
}

function namesIn({ nodes, nets, packages }: Cluster, self: string): Set<string> {
  const names = [...nodes, ...nets, ...packages].map(({ name }) => name);
  for (const node of nodes)
    for (const nic of node.nets.flatMap(({ primary, standby }) => [primary, ...standby]))
      names.push(`${node.name}/${nic}`, ...(node.name === self ? [nic] : []));
  for (const resource of packages.flatMap(({ resources }) => resources))
    if (resource.kind === 'address') names.push(resource.address.address);
  return new Set(names);
}

/** Deletes the entries for which `stays` does not hold. */
export function keepOnly<T>(record: Record<string, T>, stays: (key: string, value: T) => boolean): void {
  for (const [key, value] of Object.entries(record)) if (!stays(key, value)) delete record[key];
}
