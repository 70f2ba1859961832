/**
 * Shares which networks are stranded: their clients are cut off although an interface works. Such a network stays on a
 * failed interface, for example because of a lock, or its virtual IPs wait for the host's network scripts. This only
 * informs the status. Packages leave such a network only if it is also stuck (`health/interfaces/stuck-nets.ts`).
 */

import { isDeepEqual } from '../../../base/equality.js';
import type { NodeEnvironment } from '../../environment.js';
import type { HealthPort } from '../../health/membership-port.js';
import type { MembershipContextWithoutActions, MembershipState } from '../state.js';
import { reportStrandedNets } from './fitness-state.js';
import { publishHeartbeatHeader } from './heartbeat-header.js';

/** Records this node's stranded networks, as indexes into its list of networks, and puts them into its heartbeats. */
export function setStrandedNets(context: MembershipContextWithoutActions, health: HealthPort, nets: number[]): void {
  const { state } = context;
  if (isDeepEqual(nets, state.fitness.strandedNets ?? [])) return;
  reportStrandedNets(state.fitness, nets);
  publishHeartbeatHeader(context, health);
}

export function isNetStranded(env: NodeEnvironment, state: MembershipState, node: string, net: string): boolean {
  const { strandedNets } = node === env.self.name ? state.fitness : (state.peers[node]?.healthFlags ?? {});
  if (strandedNets === undefined) return false;
  const nets = env.cluster.nodes.find(({ name }) => name === node)?.nets;
  return strandedNets.some((index) => nets?.[index]?.net === net);
}
