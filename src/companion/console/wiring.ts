/** Arranges what batond knows about the switches and paths, so that the diagram and the matrix can draw it. */

import type { Cluster } from '../../base/cluster.js';
import { nicsByNetwork } from '../../client/full-polling.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import type { Attachment } from '../../core/reporting/link-status.js';
import type { NodeStatus } from '../../core/status.js';
import { connectivityByNetwork } from '../../render/text/connectivity.js';
import { inferWiring, type ConnectivityEntry, type InferredWiring } from '../../simulation/what-if/wiring.js';
import type { ConsoleSnapshot } from './snapshot.js';

export function networkSnapshot(
  cluster: Cluster,
  daemon: DaemonStatus,
): Pick<ConsoleSnapshot, 'wiring' | 'attachments' | 'matrices'> {
  return {
    wiring: drawnWiring(cluster, daemon.status),
    attachments: attachmentsByNic(daemon.status),
    matrices: connectivityByNetwork(daemon, nicsByNetwork(cluster)),
  };
}

/** Returns the switch ports of each NIC, by `node/nic`. */
export function attachmentsByNic({ nets }: Pick<NodeStatus, 'nets'>): Map<string, Attachment[]> {
  const all = nets.flatMap(({ quality }) => Object.entries(quality?.attachments ?? {}));
  return new Map(all.filter(([, attachments]) => attachments.length > 0));
}

/**
 * Returns the switch of every NIC. A bond counts for the switch of its first port. The NICs whose switch is unknown share
 * one for each network, or two while a faulty trunk separates them.
 */
function drawnWiring(cluster: Cluster, status: NodeStatus): InferredWiring {
  const homes = new Map<string, string>();
  for (const [name, nics] of Object.entries(cluster.switches ?? {})) for (const nic of nics) homes.set(nic, name);
  for (const [nic, [first]] of attachmentsByNic(status)) homes.set(nic.replace('/', '.'), first!.switch);
  const switches = new Map<string, string[]>();
  for (const [nic, name] of homes) switches.getOrInsert(name, []).push(nic);
  const together = status.nets.flatMap(({ quality }): ConnectivityEntry[] => {
    const sides = quality?.faults.find((fault) => fault.kind === 'trunk')?.sides ?? [];
    return sides.flatMap((side) => side.map((to) => ({ from: side[0]!, to })));
  });
  return inferWiring({ ...cluster, switches: Object.fromEntries(switches) }, together);
}

const collator = new Intl.Collator('en', { numeric: true });

/** Orders names as people do, with `Gi1/0/2` before `Gi1/0/10`. */
export const compareNames = (a: string, b: string): number => collator.compare(a, b);
