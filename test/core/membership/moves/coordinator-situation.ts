/** Builds the state of the coordinator alpha from a row of a table, without the messages that would lead to it. */

import assert from 'node:assert/strict';
import type { Cluster, Package } from '../../../../src/base/cluster.js';
import { abandonRole } from '../../../../src/core/membership/elections/role.js';
import type { FenceOperation } from '../../../../src/core/membership/fencing/fence-state.js';
import type { Placement } from '../../../../src/core/membership/replication/cluster-state.js';
import type { MembershipContext, MembershipPeer } from '../../../../src/core/membership/state.js';
import { makeVersion, MembershipBench } from '../bench.js';
import { ADDRESS_RESOURCE, FIRST_AGENT } from '../fencing-fixture.js';

export const SOURCE_EPOCH = makeVersion(1, 0);
export const EPOCH = makeVersion(1, 1);
export const ON_BETA: Placement = { node: 'beta', epoch: EPOCH, state: 'run' };
export const STOPPING: Placement = { ...ON_BETA, state: 'halt' };
export const FROM_GAMMA = { node: 'gamma', epoch: SOURCE_EPOCH };
export const PREPARED: Placement = { ...ON_BETA, giver: FROM_GAMMA };
export const RELAYED: Placement = { ...ON_BETA, giver: { ...FROM_GAMMA, relay: 'run' } };

/** By default, a peer is alive, has a lease, and has just answered that it holds the package. */
export interface PeerSituation {
  health?: MembershipPeer['health'];
  isSilent?: boolean;
  hasLease?: boolean;
  holds?: boolean;
  isBehind?: boolean;
}
export const GONE: PeerSituation = { health: 'lost', isSilent: true, hasLease: false };

export interface Situation {
  placement?: Placement | null;
  beta?: PeerSituation;
  gamma?: PeerSituation;
  isHeldByAlpha?: boolean;
  pkg?: Partial<Package>;
  /** Fence agents are `required` if no gate blocks the addresses of a lost node. */
  agents?: 'optional' | 'required';
  betaFenced?: Pick<FenceOperation, 'cut'>;
  isInMaintenance?: boolean;
  handover?: 'prepared' | 'released';
  isFollower?: boolean;
  kind?: 'solo';
}

export function coordinatorIn(situation: Situation): MembershipContext {
  const { placement = ON_BETA, agents, betaFenced, handover } = situation;
  const bench = MembershipBench.coordinator().receiveAnswer('gamma', 1, EPOCH);
  const { env, state, now } = bench;
  const { election } = state;
  assert(election.role === 'coordinator');
  for (const node of ['beta', 'gamma'] as const) {
    const { health = 'alive', isSilent, hasLease = true, holds = true, isBehind } = situation[node] ?? {};
    state.peers[node]!.health = health;
    Object.assign(election.leaseBounds, { [node]: hasLease ? now + 1 : now - 5000 });
    Object.assign(election.answered[node]!, {
      at: isSilent ? now - 5000 : now,
      held: holds ? ['web'] : [],
      version: isBehind ? SOURCE_EPOCH : EPOCH,
    });
  }
  const clusterState = {
    ...structuredClone(state.record.document!),
    placements: placement === null ? {} : { web: placement },
  };
  if (situation.isInMaintenance) clusterState.orders.kept = { phase: 'on', nodes: ['beta'] };
  Object.assign(state.record, { document: clusterState });
  if (betaFenced) {
    state.fencing.nodes['beta'] = {
      does: 'fence',
      phase: 'done',
      by: null,
      isGranted: false,
      ...betaFenced,
    } as FenceOperation;
  }
  if (handover) election[handover] = ['web 1.1'];
  if (situation.isFollower) abandonRole(state);
  if (situation.kind) Object.assign(state, { kind: situation.kind });
  bench.job('web', situation.isHeldByAlpha ?? false);
  const cluster: Cluster = {
    ...env.cluster,
    fence: agents === 'required' ? 'none' : 'gate',
    fenceAgents: agents ? [FIRST_AGENT] : [],
    packages: [{ ...env.cluster.packages[0]!, resources: [ADDRESS_RESOURCE], ...situation.pkg }],
  };
  return { env: { ...env, cluster }, state, now, out: [] };
}
