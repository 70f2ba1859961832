/** Finds the state that a node must discard when it switches to a new configuration file. */

import type { Cluster } from '../cluster.js';
import { withZone } from '../ip.js';

/**
 * Returns the names of the nodes, networks, packages, virtual IPs and own NICs that the new configuration no
 * longer has.
 */
export function namesRemovedFromConfig(before: Cluster, after: Cluster, self: string): Set<string> {
  const staying = namesIn(after, self);
  return new Set([...namesIn(before, self)].filter((name) => !staying.has(name)));
}

function namesIn({ nodes, nets, packages }: Cluster, self: string): Set<string> {
  const names = [...nodes, ...nets, ...packages].map(({ name }) => name);
  for (const { primary, standby } of nodes.find(({ name }) => name === self)?.nets ?? []) {
    names.push(primary, ...standby);
  }
  for (const resource of packages.flatMap(({ resources }) => resources)) {
    if (resource.kind === 'address') names.push(withZone(resource.address.address, resource.net));
  }
  return new Set(names);
}

/** Deletes the entries for which `stays` returns false. */
export function retainEntries<T>(record: Record<string, T>, stays: (key: string, value: T) => boolean): void {
  for (const [key, value] of Object.entries(record)) if (!stays(key, value)) delete record[key];
}
