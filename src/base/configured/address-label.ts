/** Adapts the label of a virtual IP to the interface that holds the address. */

import type { Cluster } from '../cluster.js';
import { memoizeByObject } from '../computed-once.js';

/** The kernel's limit for an address label, which is IFNAMSIZ without the terminating NUL. */
export const ADDRESS_LABEL_MAX = 15;

const configuredInterfaces = memoizeByObject(
  ({ nodes }: Cluster): ReadonlySet<string> =>
    new Set(nodes.flatMap(({ nets }) => nets.flatMap(({ primary, standby }) => [primary, ...standby]))),
);

/**
 * Returns the label that the address gets on `nic`. Programs such as ifconfig take the part before the colon for the
 * interface, so that part is replaced with `nic` if it names an interface of any node. Other labels stay as they are.
 */
export function labelOnInterface(cluster: Cluster, label: string, nic: string): string {
  const [owner = '', ...rest] = label.split(':');
  return configuredInterfaces(cluster).has(owner) ? [nic, ...rest].join(':') : label;
}
