/** Translates the other ways to name a subject of `baton why` to the name that the status uses. */

import type { Cluster } from '../base/cluster.js';
import { nodeWithAddress } from '../base/configured/arbiter-location.js';
import { configuredArbiter } from '../base/model/arbiter.js';
import type { Control } from '../client/control.js';
import { parseAddress } from '../config/values/address.js';
import type { NodeStatus } from '../core/status.js';
import { resolveVirtualIpToPackageName, splitNodeAndNicInStatus } from '../render/text/subject.js';

/** The status lacks the addresses of the nodes. The parser is loaded only if they are needed. */
async function readActiveCluster(control: Control): Promise<Cluster | null> {
  const { parseCluster } = await import('../config/parse.js');
  return control
    .clusterFile()
    .then(({ text }) => parseCluster(text))
    .catch(() => null);
}

/** Returns the node for one of its addresses, NODE/NIC for NODE.NIC, and otherwise the word itself. */
export async function normalizeSubject(word: string, status: NodeStatus, control: Control): Promise<string> {
  const address = parseAddress(word.replace(/\/\d+$/, ''))?.address;
  if (address === undefined) {
    const { node, nic } = splitNodeAndNicInStatus(word, status);
    return node === undefined ? word : `${node}/${nic}`;
  }
  if (resolveVirtualIpToPackageName(word, status) !== word) return word;
  const cluster = await readActiveCluster(control);
  return (cluster && nodeWithAddress(cluster, address)?.name) ?? word;
}

/** Returns null unless the cluster is known to have no arbiter. Only a pair with packages needs one. */
export async function describeMissingArbiter(status: NodeStatus, control: Control): Promise<string | null> {
  const cluster = await readActiveCluster(control);
  if (cluster === null || configuredArbiter(cluster) !== undefined) return null;
  if (cluster.packages.length === 0 || cluster.nodes.length !== 2) return 'this cluster has no arbiter';
  const host = cluster.nodes.find(({ name }) => name === status.node)?.nets[0]?.addresses[0]?.address ?? status.node;
  return `this cluster has no tie-breaker\nTo add one, run on a third host: baton join ${host} --tie-breaker`;
}
