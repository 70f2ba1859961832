/** Recognizes a package whose active node is offline only in the view of this node. */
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
  const health = snapshot.nodes[node]?.health;
  if ((health !== 'lost' && health !== 'unheard') || snapshot.awaited?.[name] != null) return false;
  if ([null, env.self.name, node].includes(knownCoordinator(membership)) || now >= membership.lease.end) return false;
  const verdict = verdictOf();
  return verdict?.to === 'node' && verdict.node !== node;
}
