/** Tests when a package counts as released, and what the coordinator reports while it waits. */

import { expect, test } from 'vitest';
import { isPackageFreeToMove, nodeLostAt } from '../../../../src/core/membership/moves/release.js';
import { buildCoordinatorViewOfNode, findFenceWait } from '../../../../src/core/membership/peers/node-view.js';
import type { CoordinatorState, MembershipPeer } from '../../../../src/core/membership/state.js';
import { makeVersion } from '../bench.js';
import {
  coordinatorIn,
  GONE,
  ON_BETA,
  PREPARED,
  RELAYED,
  STOPPING,
  type PeerSituation,
  type Situation,
} from './coordinator-situation.js';

const RELEASED: PeerSituation = { holds: false };
const SUSPECT: PeerSituation = { ...GONE, health: 'suspect' };
const UNHEARD: PeerSituation = { ...GONE, health: 'unheard' };
const STORAGE: Situation = { pkg: { exclusive: true }, beta: GONE, gamma: GONE };
const WATCHDOG: Situation = { ...STORAGE, placement: { ...ON_BETA, watchdogMs: 1000 } };

test.each<[string, Situation, string]>([
  ['a package without a placement is free', { placement: null }, 'free'],
  ['a package without a node is free', { placement: { ...ON_BETA, node: null } }, 'free'],
  ['a recorded release needs no answer', { placement: { ...STOPPING, isLetGo: true } }, 'free'],
  ['only the coordinator can tell', { beta: GONE, isFollower: true }, 'held'],
  ['a confirmed stop releases', { placement: STOPPING, beta: RELEASED }, 'free'],
  ['a stop must be complete', { placement: STOPPING }, 'held'],
  ['a node without a stop order may still start', { beta: RELEASED }, 'held'],
  ['the stop order must be on disk', { placement: STOPPING, beta: { holds: false, isBehind: true } }, 'held'],
  ['the coordinator confirms its own stop', { placement: { ...STOPPING, node: 'alpha' } }, 'free'],
  [
    'the coordinator waits for its own stop',
    { placement: { ...STOPPING, node: 'alpha' }, isHeldByAlpha: true },
    'held',
  ],
  ['a lost node releases when its lease ends', { beta: GONE }, 'free'],
  ['a lost node may still have a lease', { beta: { ...GONE, hasLease: true } }, 'held'],
  ['a node that answers is not lost', { beta: { hasLease: false } }, 'held'],
  ['fencing cuts the lease short', { betaFenced: {} }, 'free'],
  ['maintenance outlasts the lease', { beta: GONE, isInMaintenance: true }, 'served-without-lease'],
  ['an online node needs no confirmation', { isInMaintenance: true }, 'held'],
  ['fencing releases during maintenance', { beta: GONE, isInMaintenance: true, betaFenced: {} }, 'free'],
  ['a suspect node without agents releases', { beta: SUSPECT }, 'free'],
  ['a suspect node with agents must be lost first', { beta: SUSPECT, agents: 'optional' }, 'held'],
  ['the gate makes the agent optional', { beta: GONE, agents: 'optional' }, 'free'],
  ['without a gate, the agent must succeed', { beta: GONE, agents: 'required' }, 'awaits-fence'],
  ['the agent is named before the loss', { beta: SUSPECT, agents: 'required' }, 'awaits-fence'],
  ['no agent helps in maintenance', { beta: GONE, agents: 'required', isInMaintenance: true }, 'served-without-lease'],
  ['a quorum fences a node that it never saw', { beta: UNHEARD, agents: 'required' }, 'awaits-fence'],
  ['a lone node does not fence an unseen peer', { beta: UNHEARD, agents: 'required', kind: 'solo' }, 'never-seen'],
  ['a lone node fences a lost peer', { beta: GONE, agents: 'required', kind: 'solo' }, 'awaits-fence'],
  ['no lease protects storage', STORAGE, 'storage-in-use'],
  ['storage is named before the agent', { ...STORAGE, agents: 'required' }, 'storage-in-use'],
  ['fencing must cut the storage', { ...STORAGE, betaFenced: {} }, 'storage-in-use'],
  ['a power cut releases storage', { ...STORAGE, betaFenced: { cut: 'power' } }, 'free'],
  ['a watchdog releases storage', WATCHDOG, 'free'],
  ['a watchdog takes its time', { ...STORAGE, placement: { ...ON_BETA, watchdogMs: 9000 } }, 'storage-in-use'],
  ['maintenance may disarm it', { ...WATCHDOG, isInMaintenance: true, betaFenced: {} }, 'served-without-lease'],
  ['a third node may use the storage', { ...STORAGE, gamma: {}, placement: { ...STOPPING, isLetGo: true } }, 'held'],
  ['a prepared move waits for its source', { placement: PREPARED, beta: GONE }, 'held'],
  ['a destination that was not told has nothing', { placement: PREPARED, gamma: RELEASED }, 'free'],
  ['a destination that was told may serve', { placement: PREPARED, gamma: RELEASED, handover: 'released' }, 'held'],
  [
    'an earlier coordinator may have told it',
    { placement: { ...PREPARED, epoch: makeVersion(0, 5) }, gamma: GONE },
    'held',
  ],
  ['the destination of a relay needs no notice', { placement: RELAYED, gamma: RELEASED }, 'held'],
  ['a relay waits for its source', { placement: RELAYED, beta: GONE }, 'held'],
  ['both nodes of a relay have released', { placement: RELAYED, beta: GONE, gamma: RELEASED }, 'free'],
])('C6: %s', (_, situation, expected) => {
  const context = coordinatorIn(situation);
  const wait = findFenceWait(context.env, context.state, context.now, 'web');
  const isFree = isPackageFreeToMove(context, 'web');
  expect(isFree).toBe(expected === 'free');
  expect(wait?.code ?? (isFree ? 'free' : 'held')).toBe(expected);
});

test('C6: the coordinator never counts itself as lost', () => {
  const context = coordinatorIn({ placement: { ...ON_BETA, node: 'alpha' } });
  expect(isPackageFreeToMove({ ...context, now: context.now + 60_000 }, 'web')).toBe(false);
});

test.each<[string, Situation, boolean]>([
  ['is possible if only the lease is left to wait for', {}, true],
  ['needs a suspect node', { beta: {} }, false],
  ['is planned only by the coordinator', { isFollower: true }, false],
  ['is impossible during maintenance', { isInMaintenance: true }, false],
  ['would keep the node from being fenced', { agents: 'optional' }, false],
])('C6b: an early placement %s', (_, situation, isPossible) => {
  const { env, state, now } = coordinatorIn({ beta: SUSPECT, ...situation });
  expect('leaseEndsAt' in buildCoordinatorViewOfNode(env, state, now, 'beta')).toBe(isPossible);
});

interface Silence {
  health: MembershipPeer['health'];
  repliedAt?: number;
  aliveAt?: number;
  heardAt?: number;
  kind?: 'solo';
}

test.each<[string, Silence, number]>([
  ['a node that has left needs no wait', { health: 'left', repliedAt: 5200 }, 5000],
  ['the timeout runs from the last reply', { health: 'alive', repliedAt: 5200 }, 6200],
  ['an online node has a whole timeout for its first reply', { health: 'alive' }, 6000],
  ['a return restarts the timeout', { health: 'alive', repliedAt: 5200, aliveAt: 5300 }, 6300],
  ['a return counts only while the node is online', { health: 'lost', repliedAt: 5200, aliveAt: 5300 }, 6200],
  ['a silent node gets half a heartbeat', { health: 'lost', heardAt: 4000 }, 5100],
  ['a term that its timeout began adds nothing', { health: 'lost', heardAt: 4000, kind: 'solo' }, 5000],
  ['a later term of a lone node does', { health: 'lost', kind: 'solo' }, 5100],
])('C6b: after an election at 5000 ms, %s', (_, { repliedAt, kind, ...peer }, lostAt) => {
  const { env, state } = coordinatorIn(kind ? { kind } : {});
  const coordinator = state.election as CoordinatorState;
  const answered = repliedAt === undefined ? {} : { beta: { ...coordinator.answered['beta']!, at: repliedAt } };
  const election = { ...coordinator, since: 5000, answered };
  Object.assign(state.peers['beta']!, peer);
  expect(nodeLostAt(env, state, election, 'beta')).toBe(lostAt);
});
