/** Tests rule C7, a prepared move of addresses. Beta serves web, which moves to gamma or to the coordinator alpha. */
import { describe, expect, test } from 'vitest';
import type { Cluster } from '../../../../src/config/cluster.js';
import { encodeCapabilities } from '../../../../src/core/wire/capabilities.js';
import type { HeartbeatPart } from '../../../../src/core/wire/part.js';
import { encodeHeartbeatHeader, type HeartbeatHeader } from '../../../../src/core/wire/heartbeat-header.js';
import type { Placement, StateVersion } from '../../../../src/core/membership/replication/cluster-state.js';
import * as member from '../../../../src/core/membership/member.js';
import { makeClusterState, STORAGE_IDS, webPlacedOn, MembershipBench, makeVersion } from '../bench.js';

const E0 = makeVersion(1, 2);
const E1 = makeVersion(1, 3);

const propose = (stand: MembershipBench, change: member.ClusterStateChange): StateVersion | null =>
  member.proposeStateChange(stand.env, stand.state, stand.now, change, 'operator', []);
const move = (stand: MembershipBench, node: string, giver = 'beta'): StateVersion | null =>
  propose(stand, { placements: { web: { node, state: 'run', giver: { node: giver } } } });
const placed = (stand: MembershipBench): Placement => stand.state.record.document!.placements['web']!;
const served = (stand: MembershipBench): string[] =>
  Object.keys(member.packagesAllowedToServe(stand.env, stand.state, stand.now));
const announcedCommit = (stand: MembershipBench, node: string): StateVersion => stand.last(node, 'append').committed;

/** Returns a cluster in which alpha is the coordinator and beta serves web. */
function coordinator(): MembershipBench {
  const stand = MembershipBench.coordinator();
  propose(stand, { placements: { web: { node: 'beta', state: 'run' } } });
  stand.receiveAnswer('gamma', 2, E0);
  stand.receiveAnswer('beta', 2, E0, ['web']);
  return stand;
}

describe('the coordinator in a prepared move', () => {
  test('the coordinator notifies the source node once the destination has stored the move, and the destination once the source has released the package', () => {
    const stand = coordinator();
    expect(move(stand, 'gamma')).toEqual(E1);
    expect(placed(stand)).toEqual({ node: 'gamma', epoch: E1, state: 'run', giver: { node: 'beta', epoch: E0 } });
    stand.receiveAnswer('beta', 3, E1, ['web']);
    expect([announcedCommit(stand, 'beta'), announcedCommit(stand, 'gamma')]).toEqual([E0, E0]);
    stand.receiveAnswer('gamma', 3, E1);
    expect([announcedCommit(stand, 'beta'), announcedCommit(stand, 'gamma')]).toEqual([E1, E0]);
    stand.receiveAnswer('beta', 4, E1);
    expect([announcedCommit(stand, 'beta'), announcedCommit(stand, 'gamma')]).toEqual([E1, E1]);
  });

  test('during a two-phase package move, the coordinator first contacts only the node that must act next, and all nodes when it retries', () => {
    const stand = coordinator();
    const rounds = () => ['beta', 'gamma'].map((node) => stand.last(node, 'append').sequence);
    move(stand, 'gamma');
    stand.receiveAnswer('beta', 3, E1, ['web']);
    const [before = 0] = rounds();
    expect(rounds()).toEqual([before, before]);
    stand.receiveAnswer('gamma', 3, E1);
    expect(rounds()).toEqual([before + 1, before]);
    const first = stand.last('beta', 'append');
    stand.wakeUntil(stand.now + stand.env.cluster.timing.heartbeatMs / 4);
    expect(rounds()).toEqual([before + 1, before + 1]);
    expect(stand.last('beta', 'append')).not.toBe(first);
  });

  test('a stop order that arrives during a two-phase package move is announced to all nodes immediately', () => {
    const stand = coordinator();
    move(stand, 'gamma');
    stand.receiveAnswer('gamma', 3, E1);
    const halt = propose(stand, { placements: { web: { node: 'gamma', state: 'halt' } } })!;
    stand.receiveAnswer('gamma', 4, halt);
    expect(announcedCommit(stand, 'beta')).toEqual(halt);
  });

  test('a coordinator that is the destination of a move starts the package only after the source node has released it', () => {
    const stand = coordinator();
    move(stand, 'alpha');
    stand.receiveAnswer('gamma', 3, E1);
    stand.receiveAnswer('beta', 3, E1, ['web']);
    expect(served(stand)).toEqual([]);
    stand.receiveAnswer('beta', 4, E1);
    expect(served(stand)).toEqual(['web']);
  });

  test('a coordinator that is the source of a move keeps serving until the destination has stored the move', () => {
    const stand = MembershipBench.coordinator();
    propose(stand, { placements: { web: { node: 'alpha', state: 'run' } } });
    stand.receiveAnswer('beta', 2, E0);
    stand.job('web', true, 'running', E0);
    move(stand, 'gamma', 'alpha');
    stand.receiveAnswer('beta', 3, E1);
    expect(served(stand)).toEqual(['web']);
    stand.receiveAnswer('gamma', 3, E1);
    expect(served(stand)).toEqual([]);
    expect(announcedCommit(stand, 'gamma')).toEqual(E0);
    stand.job('web', false);
    stand.wakeUntil(stand.now);
    expect(announcedCommit(stand, 'gamma')).toEqual(E1);
  });

  test('the coordinator can cancel a move before the destination is notified, and the destination never sees it as committed', () => {
    const stand = coordinator();
    move(stand, 'gamma');
    stand.receiveAnswer('beta', 3, E1, ['web']);
    expect(member.sourceNodeOfRevertibleMove(stand.state, 'web')).toBe('beta');
    expect(propose(stand, { placements: { web: { node: 'beta', state: 'run' } } })).toEqual(makeVersion(1, 4));
    // Beta was not notified either, so it continues in its epoch and clients notice nothing.
    expect(placed(stand)).toEqual({ node: 'beta', epoch: E0, state: 'run' });
    stand.receiveAnswer('beta', 4, makeVersion(1, 4), ['web']);
    stand.wakeUntil(stand.now + 100);
    expect(announcedCommit(stand, 'beta')).toEqual(makeVersion(1, 4));
    expect(announcedCommit(stand, 'gamma')).toEqual(E0);
    stand.receiveAnswer('gamma', 4, makeVersion(1, 4));
    stand.wakeUntil(stand.now + 100);
    expect(announcedCommit(stand, 'gamma')).toEqual(makeVersion(1, 4));
  });

  test('the coordinator cannot redirect a move once the destination has been notified', () => {
    const stand = coordinator();
    move(stand, 'gamma');
    stand.receiveAnswer('gamma', 3, E1);
    stand.receiveAnswer('beta', 4, E1);
    expect(member.sourceNodeOfRevertibleMove(stand.state, 'web')).toBe(null);
    expect(propose(stand, { placements: { web: { node: 'beta', state: 'run' } } })).toBe(null);
    expect(member.isPackageReleasedByOwner(stand.env, stand.state, stand.now, 'web')).toBe(false);
  });

  test('a move that was stopped halfway resumes only after the source node has released the package', () => {
    const stand = coordinator();
    const resume = () => propose(stand, { placements: { web: { node: 'gamma', state: 'run' } } });
    move(stand, 'gamma');
    stand.receiveAnswer('gamma', 3, E1);
    const halt = propose(stand, { placements: { web: { node: 'gamma', state: 'halt' } } })!;
    stand.receiveAnswer('gamma', 4, halt);
    expect(resume()).toBeNull();
    stand.receiveAnswer('beta', 4, halt);
    expect(resume()).not.toBeNull();
    expect(placed(stand)).toEqual({ node: 'gamma', epoch: makeVersion(1, 5), state: 'run' });
  });

  test('the source node is removed from the placement once the destination runs the package', () => {
    const stand = coordinator();
    move(stand, 'gamma');
    stand.receiveAnswer('gamma', 3, E1);
    stand.receiveAnswer('beta', 4, E1);
    expect(placed(stand)).toHaveProperty('giver');
    stand.receiveHeader('gamma', { jobs: { web: { state: 'running', epoch: E1, held: true } } });
    expect(placed(stand)).toEqual({ node: 'gamma', epoch: E1, state: 'run' });
  });

  test('a new coordinator gets its own confirmation from the source node before it completes a move in progress', () => {
    const web: Placement = {
      node: 'gamma',
      epoch: makeVersion(0, 5),
      state: 'run',
      giver: { node: 'beta', epoch: makeVersion(0, 4) },
    };
    const stand = MembershipBench.coordinator({ record: { document: makeClusterState(makeVersion(0, 5), { web }) } });
    stand.receiveAnswer('gamma', 2, makeVersion(1, 6));
    stand.receiveAnswer('beta', 2, makeVersion(1, 6), ['web']);
    expect(announcedCommit(stand, 'gamma').term).toBe(0);
    expect(member.sourceNodeOfRevertibleMove(stand.state, 'web')).toBe(null);
    stand.receiveAnswer('beta', 3, makeVersion(1, 6));
    expect(announcedCommit(stand, 'gamma')).toEqual(makeVersion(1, 6));
  });
});

test('the source node keeps serving until it learns that the move is committed, and does not restart the package afterward', () => {
  const stand = new MembershipBench();
  stand.setTime(2000).receiveAppend('beta', 1, 1, makeClusterState(E0, webPlacedOn('alpha', E0)));
  stand.receiveGrant('beta', 900, { need: E0, committed: E0 });
  stand.job('web', true, 'running', E0);
  const web: Placement = { node: 'gamma', epoch: E1, state: 'run', giver: { node: 'alpha', epoch: E0 } };
  stand.receiveAppend('beta', 1, 2, makeClusterState(E1, { web }), E0);
  expect(served(stand)).toEqual(['web']);
  stand.receiveAppend('beta', 1, 3, undefined, E1);
  expect(served(stand)).toEqual([]);
  stand.job('web', false, 'suspended', E0);
  expect(served(stand)).toEqual([]);
});

describe('conditions for a prepared move', () => {
  const speak = (stand: MembershipBench, node: string, abilities: HeartbeatPart[]): void => {
    const words: HeartbeatHeader = {
      storageId: STORAGE_IDS[node]!,
      term: 1,
      role: 'follower',
      version: E0,
      leaving: false,
      jobs: {},
    };
    stand.receiveParts(node, [encodeHeartbeatHeader(words, stand.packages), ...abilities]);
  };
  const mayPrepare = (stand: MembershipBench): boolean =>
    member.mayServeUntilNewNodeIsReady(stand.env, stand.state, stand.now, 'web');

  test('a package move uses the two-phase protocol only if every online node supports it', () => {
    const stand = coordinator();
    speak(stand, 'beta', [encodeCapabilities('0.2.0')]);
    speak(stand, 'gamma', []);
    expect(mayPrepare(stand)).toBe(false);
    speak(stand, 'gamma', [encodeCapabilities('0.2.0')]);
    expect(mayPrepare(stand)).toBe(true);
  });

  test.each<[string, (cluster: Cluster) => Cluster]>([
    ['fence: lifetime', (cluster) => ({ ...cluster, fence: 'lifetime' })],
    ['an address with a MAC', withMac],
  ])(
    'a package move does not use the two-phase protocol with %s, because the firewall alone cannot prevent a split brain',
    (_, change) => {
      const stand = MembershipBench.coordinator({ change });
      for (const node of ['beta', 'gamma']) speak(stand, node, [encodeCapabilities('0.2.0')]);
      expect(mayPrepare(stand)).toBe(false);
    },
  );
});

function withMac(cluster: Cluster): Cluster {
  const [web, ...others] = cluster.packages;
  const resources = web!.resources.map((one) => ({ ...one, mac: '02:00:00:00:00:01' }));
  return { ...cluster, packages: [{ ...web!, resources }, ...others] };
}
