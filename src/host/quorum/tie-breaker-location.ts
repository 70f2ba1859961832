/** Finds a tie-breaker that runs on this node, even under an address or a name that the file does not give the node. */

import type { Cluster } from '../../base/cluster.js';
import { hasVotingArbiter } from '../../base/configured/arbiter-location.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import { listHostNics } from '../host.js';
import { lookUp, type DnsNameFinding } from '../network/name-readiness.js';

/** Returns whether the tie-breaker runs on this host, in a cluster that has enough nodes to do without it. */
export async function isSurplusTieBreakerHere(cluster: Cluster): Promise<boolean> {
  const arbiter = configuredArbiter(cluster);
  if (arbiter?.kind !== 'baton' || cluster.nodes.length < 3) return false;
  const own = (await listHostNics()).flatMap(({ addresses }) => addresses.map(({ address }) => address));
  const resolved = await lookUp(arbiter.host).catch(() => []);
  // Debian resolves a host's own name to 127.0.1.1.
  return resolved.some((address) => own.includes(address) || address.startsWith('127.'));
}

/** Warns of the case that rule V1 cannot recognize from the file. */
export async function checkTieBreakerLocation(cluster: Cluster): Promise<DnsNameFinding[]> {
  if (!hasVotingArbiter(cluster) || !(await isSurplusTieBreakerHere(cluster))) return [];
  const text = 'the tie-breaker runs on this node, which can therefore get two votes';
  return [{ severity: 'warning', text, fix: 'remove the quorum section, or move the tie-breaker to another host' }];
}
