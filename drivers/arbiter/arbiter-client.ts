/**
 * Sends requests to the arbiter, which is a tie-breaker, etcd or shared disks, from batond's main thread. Disk I/O can
 * hang, so a separate process performs it.
 */

import type { Cluster } from '../../src/base/cluster.js';
import { configuredArbiter } from '../../src/base/model/arbiter.js';
import type { ArbiterAnswer } from '../../src/core/membership/arbiter/arbiter-record.js';
import type { ArbiterAction } from './arbiter-port.js';

export interface ArbiterClient {
  ask(action: ArbiterAction): Promise<ArbiterAnswer>;
  close(): void;
}

interface ArbiterClientOptions {
  cluster: Cluster;
  node: string;
  /** Returns the current cluster keys, with the newest last. */
  keys: () => readonly Uint8Array[];
}

/**
 * Creates the arbiter client, or returns null if the cluster has no arbiter. Only the module for the configured kind is
 * loaded, because HTTP and TLS use memory.
 */
export async function createArbiterClient({
  cluster,
  node,
  keys,
}: ArbiterClientOptions): Promise<ArbiterClient | null> {
  const arbiter = configuredArbiter(cluster);
  if (arbiter === undefined) return null;
  if (arbiter.kind === 'baton') {
    const { TieBreakerArbiter } = await import('./tie-breaker/client.js');
    const client = new TieBreakerArbiter({ cluster: cluster.name, address: arbiter, keys });
    return { ask: ({ request, withinMs }) => client.ask(request, withinMs), close: () => client.close() };
  }
  if (arbiter.kind === 'etcd') {
    const etcd = new (await import('./etcd.js')).EtcdArbiter({ cluster: cluster.name, arbiter });
    return { ask: ({ request, withinMs }) => etcd.ask(request, withinMs), close: () => etcd.close() };
  }
  const { DiskArbiterClient: DiskLine } = await import('./disk/disk-client.js');
  const inHex = keys().map((key) => Buffer.from(key).toString('hex'));
  const client = new DiskLine({ paths: arbiter.paths, cluster: cluster.name, node, keys: inHex, keyFile: cluster.key });
  return {
    ask: async ({ request, withinMs }) =>
      request.ask === 'look' || request.ask === 'put'
        ? client.ask(request, withinMs)
        : { outcome: 'unknown', text: 'a disk arbiter does not support etcd requests' },
    close: () => client.close(),
  };
}
