/** Finds this host among the nodes in the configuration. */

import { hostname } from 'node:os';
import type { Cluster, ClusterNode } from '../base/cluster.js';
import { unknownNameMessage } from '../config/problem.js';
import { resolvePathOption } from './default-paths.js';
import { readFileOrNull } from './host-files.js';
import { readLastNodeName } from './last-name.js';
import { StartupError } from './startup-error.js';

/**
 * Returns this host's node: the one that is explicitly named, or else the one that matches the host name or its first
 * label, or else the one that this machine last ran as.
 */
export function findOwnNode(
  cluster: Cluster,
  named: string | undefined,
  stateDir: string = resolvePathOption('state-dir', undefined),
): ClusterNode {
  const host = permanentHostname(cluster);
  const names = cluster.nodes.map(({ name }) => name);
  const wanted = named === undefined ? [host, host.split('.')[0] ?? host] : [named];
  const self = cluster.nodes.find(({ name }) => wanted.includes(name));
  if (self) return self;
  if (named !== undefined) throw new StartupError(unknownNameMessage('node', named, names), 2);
  const lastName = readLastNodeName(stateDir);
  const renamed = cluster.nodes.find(({ name }) => name === lastName);
  if (renamed) return renamed;
  throw new StartupError(
    `the host name ${host} does not match any node in the configuration file\nselect this host's node with: --node ${names.join('|')}`,
    2,
    // This error may be temporary, because the host may get its name late during boot.
    true,
  );
}

/** Returns the host's own name, even if a package has temporarily changed the hostname. */
function permanentHostname({ packages }: Cluster): string {
  const isPackageHostname = packages.some(({ resources }) =>
    resources.some((it) => 'hostname' in it && it.hostname === hostname()),
  );
  return (isPackageHostname && readFileOrNull('/etc/hostname')?.trim()) || hostname();
}
