/** Gives the other parts of the health stage the result of the loss measurement. */

import type { PeerState } from '../heartbeats/peer-state.js';
import type { NicState } from '../interfaces/nic-state.js';
import type { HealthState } from '../state.js';
import { ongoingAvoidance, isBlamed } from './access.js';
import { impairmentOf } from './impairment.js';

/** Returns the qualifier for a NIC that is up, if it is blamed for loss or impaired. */
export function caveatForLoss(
  { quality }: HealthState,
  { net, nic }: NicState,
): 'lossy' | 'small-frames' | 'impaired' | undefined {
  const own = quality?.nets[net]?.nics[nic];
  if (own === undefined) return undefined;
  if (!isBlamed(own.findings)) return impairmentOf(own) ? 'impaired' : undefined;
  return ongoingAvoidance(own)?.fault === 'mtu' ? 'small-frames' : 'lossy';
}

/** Returns whether every dedicated heartbeat link from the peer loses frames. */
export function arePrivatePathsLossy(state: HealthState, peer: PeerState): boolean {
  return (
    peer.paths.every((key) => {
      const { kind, nic, state: health } = state.paths[key]!;
      if (kind !== 'private' || health === 'down') return true;
      const pairs = state.quality?.nets[state.nics[nic]?.net ?? '']?.nics[nic]?.pairs ?? {};
      return Object.entries(pairs).some(([from, pair]) => from.startsWith(`${peer.node}/`) && pair.reception?.lossy);
    }) && peer.paths.some((key) => state.paths[key]!.kind === 'private' && state.paths[key]!.state === 'up')
  );
}
