/** Finds this host among the nodes of the cluster file. */
import { hostname } from 'node:os';
import type { Cluster, ClusterNode } from '../config/cluster.js';
import { unknownWord } from '../config/problem.js';
import { readIfAny } from './host-files.js';
import { Unready } from './unready.js';

/** Which node of the file this host is: the one named, else the one called like the host (its first label will do). */
export function selfOf(cluster: Cluster, named: string | undefined, host: string = ownName(cluster)): ClusterNode {
  const names = cluster.nodes.map(({ name }) => name);
  const wanted = named === undefined ? [host, host.split('.')[0] ?? host] : [named];
  const self = cluster.nodes.find(({ name }) => wanted.includes(name));
  if (self) return self;
  if (named !== undefined) throw new Unready(unknownWord('node', named, names), 2);
  throw new Unready(
    `this host is called ${host}, which is no node of the cluster file\nsay which one it is: --node ${names.join('|')}`,
    2,
    // The host may get its name late in the boot.
    true,
  );
}

/** A package may have given the host another name. */
function ownName({ packages }: Cluster): string {
  const isLent = packages.some(({ resources }) =>
    resources.some((it) => 'hostname' in it && it.hostname === hostname()),
  );
  return (isLent && readIfAny('/etc/hostname')?.trim()) || hostname();
}
