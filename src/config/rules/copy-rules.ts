/** Rules between the copy jobs of packages and the rest of the cluster file. */
import type { Cluster, Package } from './cluster.js';
import { unknownWord, type Finding } from './problem.js';

/** Also true of the folder itself. */
export function liesIn(path: string, folder: string): boolean {
  return `${path}/`.startsWith(folder.replace(/\/*$/, '/'));
}

/** Undefined: the cluster file gives the node none there. */
export function addressOn({ nodes }: Cluster, node: string, net: string): string | undefined {
  return nodes.find(({ name }) => name === node)?.nets.find((it) => it.net === net)?.addresses[0]?.address;
}

export function copyFindings(cluster: Cluster): Finding[] {
  const jobs = cluster.packages.flatMap((one) => (one.copy ?? []).map((job, i) => ({ one, job, i })));
  return jobs.flatMap(({ one, job, i }, k) => {
    const found: Finding[] = [];
    const add = (key: string, text: string | null): void => {
      if (text !== null) found.push({ path: ['packages', one.name, 'copy', i, key], text });
    };
    // Two jobs over the same files would not wait for each other, and may copy in opposite directions.
    const rival = jobs
      .slice(0, k)
      .filter((other) => other.one.nodes.some((node) => one.nodes.includes(node)))
      .find((other) => liesIn(job.path, other.job.path) || liesIn(other.job.path, job.path));
    if (rival) add('path', `${rival.one.name} copies ${rival.job.path} already; expected a folder beside it`);
    add('path', onSharedStorage(cluster, job.path));
    if (job.net !== undefined) add('net', unreached(cluster, one, job.net));
    return found;
  });
}

function onSharedStorage({ packages }: Cluster, path: string): string | null {
  for (const { name, resources } of packages)
    for (const it of resources)
      if (it.kind !== 'address' && it.mountPoint !== undefined && liesIn(path, it.mountPoint))
        return `${name} mounts ${it.mountPoint} on its holder alone; expected a folder on each node's own disk`;
  return null;
}

function unreached(cluster: Cluster, one: Package, net: string): string | null {
  const nets = cluster.nets.map(({ name }) => name);
  if (!nets.includes(net)) return unknownWord('net', net, nets);
  const without = one.nodes.filter((node) => addressOn(cluster, node, net) === undefined);
  return without.length === 0 ? null : `the file has no address on ${net} for ${without.join(', ')}`;
}
