/** Asks the arbiter, an etcd or shared disks, in batond's main thread. Disks may hang, so a process of their own reads them. */
import { arbiterOf } from '../../src/config/arbiter.js';
import type { Cluster } from '../../src/config/cluster.js';
import type { ArbiterAnswer } from '../../src/membership/arbiter-record.js';
import type { ArbiterAction } from './arbiter-port.js';

export interface Asker {
  ask(action: ArbiterAction): Promise<ArbiterAnswer>;
  close(): void;
}

interface Voter {
  cluster: Cluster;
  node: string;
  /** The newest last. */
  keys: readonly Uint8Array[];
}

/** Null: the cluster has no arbiter. Only the kind that is used is loaded, since HTTP and TLS take memory. */
export async function askerOf({ cluster, node, keys }: Voter): Promise<Asker | null> {
  const arbiter = arbiterOf(cluster);
  if (arbiter === undefined) return null;
  if (arbiter.kind === 'etcd') {
    const etcd = new (await import('./etcd.js')).Etcd({ cluster: cluster.name, arbiter });
    return { ask: ({ request, withinMs }) => etcd.ask(request, withinMs), close: () => etcd.close() };
  }
  const { DiskLine } = await import('./disk/disk-line.js');
  const inHex = keys.map((key) => Buffer.from(key).toString('hex'));
  const line = new DiskLine({ paths: arbiter.paths, cluster: cluster.name, node, keys: inHex, keyFile: cluster.key });
  return {
    ask: async ({ request, withinMs }) =>
      request.ask === 'look' || request.ask === 'put'
        ? line.ask(request, withinMs)
        : { outcome: 'unknown', text: 'a disk is no register' },
    close: () => line.close(),
  };
}
