/** Recognizes a package whose active node may be offline only in the view of this node. */
import { knownCoordinator } from '../membership/member.js';
import type { ClusterSnapshot, PlacementStageContext } from './state.js';
import type { PlacementVerdict } from './verdict.js';

/**
 * Returns whether a working coordinator leaves the package on a node that this node does not hear, although nothing
 * prevents a failover. The coordinator probably hears that node. If it does not, it reports the outage itself.
 */
export function isLeftOnUnheardNode(
  { env, membership, now }: PlacementStageContext,
  snapshot: ClusterSnapshot,
  name: string,
  verdictOf: () => PlacementVerdict | undefined,
): boolean {
  const node = snapshot.document.placements[name]?.node ?? '';
  if (!isSilent(snapshot, node) || snapshot.awaited?.[name] != null) return false;
  if ([null, env.self.name, node].includes(knownCoordinator(membership)) || now >= membership.lease.end) return false;
  const verdict = verdictOf();
  return verdict?.to === 'node' && verdict.node !== node;
}

/** With `quorum: none`, a silent node needs no lease from this one, so its silence does not prove that it has stopped. */
export function mayBeServedAlone({ env }: PlacementStageContext, snapshot: ClusterSnapshot, name: string): boolean {
  const placement = snapshot.document.placements[name];
  return env.cluster.quorum === 'none' && placement?.state === 'run' && isSilent(snapshot, placement.node ?? '');
}

function isSilent({ nodes }: ClusterSnapshot, node: string): boolean {
  return nodes[node]?.health === 'lost' || nodes[node]?.health === 'unheard';
}
