/** `baton daemon --gate-only`: sets up the closed gate before the host gets its first address, and ends. No daemon is started. */
import { Gatekeeper } from '../../drivers/linux/gate/gatekeeper.js';
import type { Cluster, ClusterNode } from '../config/cluster.js';
import { readClusterFile } from '../config/parse.js';
import { ClusterFileError } from '../config/problem.js';
import { floatingTexts } from '../takeover/floating-address.js';
import { placesOf } from '../takeover/places.js';
import { selfOf } from './own-node.js';
import { Unready } from './unready.js';

/** A line for the operator. A gate that is there already stays as it is, be it open. Throws Unready. */
export async function makeGate(config: string, node?: string): Promise<string> {
  const cluster = readFile(config);
  const { fence } = cluster;
  if (fence !== 'gate') return `fence: ${fence} has no gate; nothing done`;
  const addresses = floatingTexts(cluster);
  if (addresses.length === 0) return 'no package has a floating address; nothing done';
  const nics = selvesOf(cluster, node).flatMap((self) => placesOf({ cluster, self }));
  const count = `${addresses.length} floating address${addresses.length === 1 ? '' : 'es'}`;
  try {
    const keeper = new Gatekeeper({ addresses, nics, renewLateMaxMs: cluster.timing.renewLateMaxMs });
    try {
      if ((await keeper.check()) === null) return `the gate of ${count} is there already`;
      await keeper.establish();
      return `the gate of ${count} is there, closed`;
    } finally {
      keeper.close();
    }
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    throw new Unready(
      `the gate cannot be made: ${text}\nit needs root, nf_tables in the kernel, and no batond of another cluster file`,
      1,
    );
  }
}

/** Nodes that this host may be: all, where it does not have its name yet. The daemon leaves the NICs of its own. */
function selvesOf(cluster: Cluster, node: string | undefined): readonly ClusterNode[] {
  try {
    return [selfOf(cluster, node)];
  } catch (error) {
    if (node !== undefined) throw error;
    return cluster.nodes;
  }
}

function readFile(config: string): Cluster {
  try {
    return readClusterFile(config).cluster;
  } catch (error) {
    if (error instanceof ClusterFileError) throw new Unready(error.message, 2);
    throw error;
  }
}
