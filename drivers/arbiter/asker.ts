/** Asks the arbiter, an etcd or shared disks, in batond's main thread. Nothing here blocks: disks are read by a process of their own. */
import type { Cluster } from '../../src/config/cluster.js';
import type { ArbiterAction, ArbiterInput } from './arbiter-port.js';

export type Asker = (action: ArbiterAction) => Promise<ArbiterInput>;

interface Voter {
  cluster: Cluster;
  node: string;
  /** The newest last. */
  keys: readonly Uint8Array[];
}

/** Null: the cluster has no arbiter. Only the kind that is used is loaded, since HTTP and TLS take memory. */
export async function askerOf({ cluster, node, keys }: Voter): Promise<Asker | null> {
  const arbiter = typeof cluster.quorum === 'object' ? cluster.quorum.arbiter : undefined;
  if (arbiter === undefined) return null;
  if (arbiter.kind === 'etcd') {
    const etcd = new (await import('./etcd.js')).Etcd({ cluster: cluster.name, arbiter });
    return async ({ id, request, withinMs }) => ({
      kind: 'arbiter-answered',
      id,
      answer: await etcd.ask(request, withinMs),
    });
  }
  const { DiskLine } = await import('./disk/disk-line.js');
  const inHex = keys.map((key) => Buffer.from(key).toString('hex'));
  const line = new DiskLine({ paths: arbiter.paths, cluster: cluster.name, node, keys: inHex, keyFile: cluster.key });
  return async ({ id, request, withinMs }) => ({
    kind: 'arbiter-answered',
    id,
    answer:
      request.ask === 'look' || request.ask === 'put'
        ? await line.ask(request, withinMs)
        : { outcome: 'unknown', text: 'a disk is no register' },
  });
}
