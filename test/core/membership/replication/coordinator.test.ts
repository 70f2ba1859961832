/** Tests the quorum, coordinator and lease holder rules (Q1 to Q3, C1 to C9, N1 to N8), with one test per rule. */

import { describe, expect, test } from 'vitest';
import { leaseMs, safeWaitForLeaseExpiryMs } from '../../../../src/base/lease-duration.js';
import { NEVER } from '../../../../src/base/time.js';
import type { Action } from '../../../../src/core/action.js';
import * as member from '../../../../src/core/membership/membership.js';
import type { StateVersion } from '../../../../src/core/membership/replication/cluster-state.js';
import { voterKey } from '../../../../src/core/membership/state.js';
import { isQuorum, quorumTime } from '../../../../src/core/membership/voters/quorum.js';
import { makeClusterState, STORAGE_IDS, webPlacedOn, MembershipBench, makeVersion, voter } from '../bench.js';

function propose(bench: MembershipBench, change: member.ClusterStateChange): StateVersion | null {
  const out: Action[] = [];
  const version = member.proposeStateChange(bench.env, bench.state, bench.now, change, 'operator', out);
  bench.actions.push(...out);
  bench.sync();
  return version;
}

const place = (node: string | null, state: 'run' | 'halt' = 'run'): member.ClusterStateChange => ({
  placements: { web: { node, state } },
});
const changeable = (bench: MembershipBench): boolean =>
  member.changeableClusterState(bench.env, bench.state, bench.now) !== null;
const released = (bench: MembershipBench): boolean =>
  member.isPackageReleasedByOwner(bench.env, bench.state, bench.now, 'web');
const served = (bench: MembershipBench): string[] =>
  Object.keys(member.packagesAllowedToServe(bench.env, bench.state, bench.now));
const leaseEnd = (bench: MembershipBench): number | null => member.leaseEnd(bench.env, bench.state, bench.now);

/** Returns a coordinator that has placed web on beta, committed as version 1.2. */
function placedOnBeta(): MembershipBench {
  const bench = MembershipBench.coordinator();
  expect(propose(bench, place('beta'))).toEqual(makeVersion(1, 2));
  bench.receiveAnswer('beta', 2, makeVersion(1, 2));
  expect(changeable(bench)).toBe(true);
  return bench;
}

describe('quorum', () => {
  const [a, b, c, d] = ['alpha', 'beta', 'gamma', 'delta'].map(voter) as [never, never, never, never];
  const among = (...voters: { name: string; storageId: string }[]) => {
    const keys = voters.map(voterKey);
    return (key: string): boolean => keys.includes(key);
  };

  test('Q1: a quorum is a strict majority of the next voters and, during a joint configuration, also of the previous voters', () => {
    expect(isQuorum({ next: [a, b, c] }, among(a, b))).toBe(true);
    expect(isQuorum({ next: [a, b, c, d] }, among(a, b))).toBe(false);
    expect(isQuorum({ next: [a, b], previous: [c, d] }, among(a, b, c))).toBe(false);
    expect(isQuorum({ next: [a, b], previous: [c, d] }, among(a, b, c, d))).toBe(true);
  });

  test('Q1: a voter counts toward a quorum only if both its name and its storage ID match', () => {
    expect(isQuorum({ next: [a, b, c] }, among(a, { name: 'beta', storageId: '9'.repeat(32) }))).toBe(false);
  });

  test('Q2: a quorum counts as confirmed up to the latest time that a majority of the voters have all acknowledged', () => {
    const times: Record<string, number> = { [voterKey(a)]: 50, [voterKey(b)]: 30, [voterKey(c)]: 10 };
    expect(quorumTime({ next: [a, b, c] }, (key) => times[key])).toBe(30);
    expect(quorumTime({ next: [a, b, c], previous: [a, c] }, (key) => times[key])).toBe(10);
    expect(quorumTime({ next: [a, d, c] }, (key) => times[key])).toBe(10);
    expect(quorumTime({ next: [a, d] }, (key) => times[key])).toBe(NEVER);
  });
});

describe('the coordinator', () => {
  test("Q2, C8: the coordinator's lease starts when it sent the newest append that a quorum answered", () => {
    const bench = MembershipBench.coordinator();
    const sentAt = bench.state.election.role === 'coordinator' ? bench.state.election.roundAt : 0;
    bench.setTime(1650).receiveAnswer('beta', 2, makeVersion(1, 1));
    expect(leaseEnd(bench)).toBe(sentAt + leaseMs(bench.env.cluster.timing));
  });

  test('Q2: the coordinator counts itself as having answered each append at the time it sends it', () => {
    const bench = MembershipBench.coordinator();
    bench.wakeUntil(1810);
    expect(bench.state.contact.answeredAt).toBe(
      bench.state.election.role === 'coordinator' && bench.state.election.roundAt,
    );
    expect(bench.state.contact.answeredAt).toBeGreaterThanOrEqual(1800);
  });

  test('Q3: a coordinator resigns when its lease expires, and a newly elected one waits 0.7 s before it resigns', () => {
    const bench = MembershipBench.coordinator();
    const end = leaseEnd(bench)!;
    bench.wakeUntil(end - 1);
    expect(bench.role).toBe('coordinator');
    bench.wakeUntil(end + 1);
    expect(bench.role).not.toBe('coordinator');
    const lonely = new MembershipBench().wakeUntil(1600);
    lonely.receiveVoteReply('beta', { pre: true, term: 0 });
    lonely.receiveVoteReply('beta');
    lonely.wakeUntil(1600 + 699);
    expect(lonely.role).toBe('coordinator');
    lonely.wakeUntil(1600 + 701);
    expect(lonely.role).not.toBe('coordinator');
  });

  test('C1: a proposal is committed when a quorum has stored it, and the commit is announced immediately', () => {
    const bench = MembershipBench.coordinator();
    propose(bench, place('beta'));
    bench.receiveAnswer('beta', 2, makeVersion(1, 1));
    expect(changeable(bench)).toBe(false);
    const before = bench.messages('gamma', 'append').length;
    bench.receiveAnswer('beta', 3, makeVersion(1, 2));
    expect(changeable(bench)).toBe(true);
    expect(bench.messages('gamma', 'append').length).toBeGreaterThan(before);
    expect(bench.last('gamma', 'append').committed).toEqual(makeVersion(1, 2));
    expect(bench.journal.at(-1)).toMatchObject({ event: 'committed', evidence: { version: '1.2' } });
  });

  test('C2: the coordinator ignores answers with a different term or sequence number, or meant for another run of its daemon', () => {
    const bench = MembershipBench.coordinator();
    propose(bench, place('beta'));
    bench.receiveAnswer('beta', 2, makeVersion(1, 2), [], { incarnation: '00000000000000bb' });
    bench.receiveAnswer('beta', 3, makeVersion(1, 2), [], { echo: 999 });
    bench.receiveAnswer('beta', 4, makeVersion(1, 2), [], { term: 0 });
    expect(changeable(bench)).toBe(false);
    expect(bench.state.dropped).toEqual({ 'answer-unasked': 2, 'answer-other-term': 1 });
  });

  test('C3: the coordinator accepts only one uncommitted proposal at a time', () => {
    const bench = MembershipBench.coordinator();
    expect(propose(bench, place('beta'))).toEqual(makeVersion(1, 2));
    expect(propose(bench, place('gamma'))).toBeNull();
    expect(bench.state.dropped['proposal-untimely']).toBe(1);
  });

  test('C3: code that writes a second uncommitted cluster state stops the daemon, and stores nothing', () => {
    const bench = MembershipBench.coordinator();
    propose(bench, place('beta'));
    const { env, state, now } = bench;
    const out: Action[] = [];
    expect(() => member.proposeClusterState(env, state, now, state.record.document!, 'operator', out)).toThrow(/C3/);
    expect(out).toEqual([]);
  });

  test("C4: a lease granted to a node never outlasts the coordinator's own lease, and requires the newest proposed cluster state", () => {
    const bench = MembershipBench.coordinator();
    propose(bench, place('beta'));
    bench.setTime(1700).receiveAnswer('beta', 2, makeVersion(1, 1));
    const grant = bench.last('beta', 'grant');
    expect(grant.need).toEqual(makeVersion(1, 2));
    expect(grant.committed).toEqual(makeVersion(1, 1));
    expect(bench.now + grant.durationMs).toBeLessThanOrEqual(leaseEnd(bench)!);
  });

  test('C4: the coordinator does not grant a lease shorter than half a heartbeat interval', () => {
    const bench = MembershipBench.coordinator();
    const { sequence } = bench.last('beta', 'append');
    const end = leaseEnd(bench)!;
    const before = bench.messages('gamma', 'grant').length;
    bench.setTime(end - 99).receiveAnswer('gamma', 1, makeVersion(1, 1), [], { echo: sequence - 1 });
    expect(bench.messages('gamma', 'grant').length).toBe(before);
  });

  test('C5: the lease bound that the coordinator records for a node covers every lease granted to that node', () => {
    const bench = MembershipBench.coordinator();
    const { timing } = bench.env.cluster;
    const grant = bench.last('beta', 'grant');
    const { election } = bench.state;
    const bound = election.role === 'coordinator' ? election.leaseBounds['beta']! : 0;
    expect(bound).toBeGreaterThanOrEqual(bench.now + safeWaitForLeaseExpiryMs(grant.durationMs, timing) - 0.01);
  });

  test('the coordinator resends an append at four times the rate, but only to online nodes that have not answered', () => {
    const bench = MembershipBench.coordinator().receiveHeader('gamma');
    bench.wakeUntil(1800);
    const rounds = (node: string): number[] => bench.messages(node, 'append').map(({ sequence }) => sequence);
    const round = rounds('gamma').at(-1)!;
    bench.receiveAnswer('beta', 2, makeVersion(1, 1));
    const before = rounds('gamma').length;
    const answered = rounds('beta').length;
    bench.wakeUntil(bench.now + 120);
    expect(rounds('gamma').slice(before)).toEqual([round, round]);
    expect(rounds('beta')).toHaveLength(answered);
    bench.receiveAnswer('gamma', 1, makeVersion(1, 1));
    bench.wakeUntil(bench.now + 60);
    expect(rounds('gamma')).toHaveLength(before + 2);
  });

  test('C6: a running package is not placed elsewhere while its node still answers', () => {
    const bench = placedOnBeta();
    bench.receiveAnswer('beta', 3, makeVersion(1, 2));
    expect(released(bench)).toBe(false);
    expect(propose(bench, place('gamma'))).toBeNull();
    expect(bench.state.dropped['placement-not-free']).toBe(1);
    expect(propose(bench, place(null))).toBeNull();
  });

  test('C6a: a package may start elsewhere once its stop is committed, its node has stored that, and its addresses are gone', () => {
    const bench = placedOnBeta();
    expect(propose(bench, place('beta', 'halt'))).toEqual(makeVersion(1, 3));
    expect(bench.state.record.document?.placements['web']).toEqual({
      node: 'beta',
      epoch: makeVersion(1, 2),
      state: 'halt',
    });
    bench.receiveAnswer('gamma', 1, makeVersion(1, 3));
    expect(changeable(bench)).toBe(true);
    // Beta does not hold the package, but it does not know about the stop yet.
    bench.receiveAnswer('beta', 3, makeVersion(1, 2));
    expect(released(bench)).toBe(false);
    bench.receiveAnswer('beta', 4, makeVersion(1, 3), ['web']);
    expect(released(bench)).toBe(false);
    bench.receiveAnswer('beta', 6, makeVersion(1, 3));
    expect(released(bench)).toBe(true);
    // An older answer that arrives late is ignored.
    bench.receiveAnswer('beta', 5, makeVersion(1, 3), ['web']);
    expect(released(bench)).toBe(true);
    expect(propose(bench, place('gamma'))).toEqual(makeVersion(1, 4));
    expect(bench.state.record.document?.placements['web']).toEqual({
      node: 'gamma',
      epoch: makeVersion(1, 4),
      state: 'run',
    });
  });

  test('C6b: a package may start elsewhere when its node is offline and every lease granted to that node has expired', () => {
    const bench = placedOnBeta();
    const from = bench.now;
    for (let t = from + 100; t < from + 1100; t += 100) {
      bench.wakeUntil(t);
      bench.receiveAnswer('gamma', t, makeVersion(1, 2));
      if (t < from + 900) expect(released(bench)).toBe(false);
    }
    expect(released(bench)).toBe(true);
    expect(propose(bench, place('gamma'))).not.toBeNull();
  });

  test("C6b: the coordinator reevaluates as soon as a node goes offline, even if that node's leases expired earlier", () => {
    const bench = placedOnBeta();
    for (let t = bench.now + 100; t < 2800; t += 100) bench.wakeUntil(t).receiveAnswer('gamma', t, makeVersion(1, 2));
    expect(member.deadline(bench.env, bench.state)).toBeGreaterThan(bench.now + 1);
    const woke = (): boolean =>
      member.handleInput(
        { env: bench.env, state: bench.state, now: bench.now, health: bench.health, out: [] },
        { kind: 'woke' },
      );
    bench.setTime(bench.now + 1);
    expect(woke()).toBe(false);
    bench.health.peers['beta']!.health = 'lost';
    expect(woke()).toBe(true);
    expect(bench.state.peers['beta']!.health).toBe('lost');
    expect(woke()).toBe(false);
  });

  test('C6b: a new coordinator lets a package start elsewhere only after every lease of its predecessors has expired', () => {
    const placed = makeClusterState(makeVersion(0, 0), webPlacedOn('gamma', makeVersion(0, 0)));
    const bench = MembershipBench.coordinator({ record: { document: placed } }, 100);
    const { timing } = bench.env.cluster;
    const over = 1600 - 100 + safeWaitForLeaseExpiryMs(leaseMs(timing), timing);
    for (let t = 1700; t < over; t += 100) {
      bench.wakeUntil(t);
      bench.receiveAnswer('beta', t, makeVersion(1, 1));
      expect(released(bench)).toBe(false);
    }
    expect(member.deadline(bench.env, bench.state)).toBeLessThanOrEqual(over);
    bench.setTime(over + 0.01);
    expect(released(bench)).toBe(true);
  });

  test("C6, C8: the coordinator lets its own package start elsewhere under the same conditions as any other node's", () => {
    const bench = MembershipBench.coordinator();
    propose(bench, place('alpha'));
    bench.receiveAnswer('beta', 2, makeVersion(1, 2));
    expect(served(bench)).toEqual(['web']);
    bench.job('web', true, 'running', makeVersion(1, 2));
    expect(propose(bench, place('beta'))).toBeNull();
    propose(bench, place('alpha', 'halt'));
    bench.receiveAnswer('beta', 3, makeVersion(1, 3));
    expect(served(bench)).toEqual([]);
    expect(released(bench)).toBe(false);
    bench.job('web', false);
    expect(released(bench)).toBe(true);
  });

  test('C7: stopping a package keeps its assignment number (epoch), and restarting it on the same node creates a new one', () => {
    const bench = placedOnBeta();
    propose(bench, place('beta', 'halt'));
    bench.receiveAnswer('beta', 3, makeVersion(1, 3), ['web']);
    propose(bench, place('beta', 'run'));
    expect(bench.state.record.document?.placements['web']).toEqual({
      node: 'beta',
      epoch: makeVersion(1, 4),
      state: 'run',
    });
  });

  test('C9: a deposed coordinator grants no more leases but keeps its own', () => {
    const bench = MembershipBench.coordinator();
    const end = leaseEnd(bench);
    const before = bench.messages('beta', 'grant').length;
    bench.receiveAppend('gamma', 2, 1);
    expect(bench.role).toBe('follower');
    expect(leaseEnd(bench)).toBe(end);
    bench.receiveAnswer('beta', 9, makeVersion(1, 1));
    expect(bench.messages('beta', 'grant').length).toBe(before);
  });
});

describe('the lease holder', () => {
  /** Returns a follower of beta in term 1, whose cluster state 1.2 places web on this node. */
  function holder(): MembershipBench {
    const bench = new MembershipBench();
    bench
      .setTime(2000)
      .receiveAppend('beta', 1, 1, makeClusterState(makeVersion(1, 2), webPlacedOn('alpha', makeVersion(1, 2))));
    return bench;
  }

  test("N1: a node counts its lease from when it sent the acknowledgment that the coordinator's lease grant refers to", () => {
    const bench = holder();
    bench.setTime(2100).receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
    expect(leaseEnd(bench)).toBe(2900);
    bench.setTime(2900);
    expect(leaseEnd(bench)).toBeNull();
  });

  test.each([
    ['from another term', { term: 2 }],
    ['for another incarnation of this daemon', { incarnation: '00000000000000bb' }],
    ['for an answer that was never sent', { echo: 999 }],
  ])('N1: a grant %s is dropped', (_, change) => {
    const bench = holder();
    bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2), ...change });
    expect(leaseEnd(bench)).toBeNull();
  });

  test('a follower resends an acknowledgment that brought no lease grant, until the next lease renewal is due', () => {
    const bench = new MembershipBench({ record: { term: 1, document: makeClusterState(makeVersion(1, 1)) } });
    bench.setTime(2000).receiveAppend('beta', 1, 5);
    const answers = (): number => bench.messages('beta', 'answer').length;
    expect(answers()).toBe(1);
    bench.wakeUntil(2060);
    expect(answers()).toBe(2);
    bench.receiveGrant('beta', 900);
    bench.wakeUntil(2190);
    expect(answers()).toBe(2);
    bench.setTime(2200).receiveAppend('beta', 1, 6);
    bench.wakeUntil(2390);
    expect(answers()).toBe(6);
    bench.wakeUntil(2500);
    expect(answers()).toBe(6);
  });

  test('N2: a lease takes effect only when the required cluster state arrives, and the wait does not extend it', () => {
    const bench = holder();
    bench.setTime(2100).receiveGrant('beta', 900, { need: makeVersion(1, 3), committed: makeVersion(1, 2) });
    expect(leaseEnd(bench)).toBeNull();
    bench
      .setTime(2200)
      .receiveAppend('beta', 1, 2, makeClusterState(makeVersion(1, 3), webPlacedOn('alpha', makeVersion(1, 2))));
    expect(leaseEnd(bench)).toBe(2900);
  });

  test("N2: a lease grant from the coordinator can extend a node's lease but never shorten it", () => {
    const bench = holder();
    bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
    bench.receiveGrant('beta', 300, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
    expect(leaseEnd(bench)).toBe(2900);
  });

  test('N3: a node serves a package only while it has a lease and the grant shows that the placement on this node is committed', () => {
    const bench = holder();
    expect(served(bench)).toEqual([]);
    bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 1) });
    expect(served(bench)).toEqual([]);
    bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
    expect(member.packagesAllowedToServe(bench.env, bench.state, bench.now)).toEqual({ web: makeVersion(1, 2) });
    bench.setTime(2900);
    expect(served(bench)).toEqual([]);
  });

  test('N3: a node stops serving a package as soon as a newer cluster state places it elsewhere, even before that state is on disk', () => {
    const bench = holder();
    bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
    bench.job('web', true, 'running', makeVersion(1, 2));
    bench.syncs = false;
    bench.receiveAppend('beta', 1, 2, makeClusterState(makeVersion(1, 3), webPlacedOn('beta', makeVersion(1, 3))));
    expect(served(bench)).toEqual([]);
  });

  test.each(['running', 'starting', 'suspended', 'halted'] as const)(
    'C7: after a stop order, a %s package is served only if it was active, and only until the order is known to be committed',
    (state) => {
      const bench = holder();
      bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
      bench.job('web', true, state, makeVersion(1, 2));
      bench.receiveAppend(
        'beta',
        1,
        2,
        makeClusterState(makeVersion(1, 3), webPlacedOn('alpha', makeVersion(1, 2), 'halt')),
      );
      expect(served(bench)).toEqual(state === 'running' || state === 'starting' ? ['web'] : []);
      bench.receiveAppend('beta', 1, 3, undefined, makeVersion(1, 3));
      expect(served(bench)).toEqual([]);
    },
  );

  test('N5: a node keeps serving after a committed stop order until the order is on its own disk, because it cannot report the release earlier', () => {
    const bench = holder();
    bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
    bench.job('web', true, 'running', makeVersion(1, 2));
    bench.syncs = false;
    bench.receiveAppend(
      'beta',
      1,
      2,
      makeClusterState(makeVersion(1, 3), webPlacedOn('alpha', makeVersion(1, 2), 'halt')),
      makeVersion(1, 3),
    );
    expect(served(bench)).toEqual(['web']);
    bench.sync();
    expect(served(bench)).toEqual([]);
  });

  test('N3: when the cluster state and the lease are from different terms, running packages continue but none is started', () => {
    const bench = holder();
    bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
    bench.receiveAppend('gamma', 2, 1, makeClusterState(makeVersion(2, 3), webPlacedOn('alpha', makeVersion(1, 2))));
    expect(served(bench)).toEqual([]);
    for (const state of ['starting', 'running', 'suspended'] as const) {
      bench.job('web', true, state, makeVersion(1, 2));
      expect(served(bench)).toEqual(['web']);
    }
    bench.job('web', true, 'running', makeVersion(1, 1));
    expect(served(bench)).toEqual([]);
  });

  test("N5: a node's reply to the coordinator lists the packages whose addresses are still in its kernel, including any that it has not inspected yet", () => {
    const bench = holder();
    bench.job('web', true, 'halting');
    bench.receiveAppend('beta', 1, 2);
    expect(bench.last('beta', 'answer').held).toEqual(['web']);
    delete bench.env.jobs['web'];
    bench.receiveAppend('beta', 1, 3);
    expect(bench.last('beta', 'answer').held).toEqual(['web']);
  });

  test('N5: a node reports a released package to the coordinator immediately', () => {
    const bench = holder();
    bench.job('web', true, 'halting');
    bench.receiveAppend('beta', 1, 2);
    const before = bench.messages('beta', 'answer').length;
    bench.job('web', false);
    expect(member.deadline(bench.env, bench.state)).toBeLessThanOrEqual(bench.now);
    bench.handleInput({ kind: 'woke' });
    expect(bench.messages('beta', 'answer')).toHaveLength(before + 1);
    expect(bench.last('beta', 'answer')).toMatchObject({ held: [], echo: { sequence: 2 } });
    expect(member.deadline(bench.env, bench.state)).toBeGreaterThan(bench.now);
  });

  test('N7: after a restart, a node serves a package only once the coordinator has granted it a new lease', () => {
    const bench = new MembershipBench({
      record: { term: 1, document: makeClusterState(makeVersion(1, 2), webPlacedOn('alpha', makeVersion(1, 2))) },
    });
    bench.job('web', true, 'halted');
    expect(served(bench)).toEqual([]);
    bench.setTime(1100).receiveAppend('beta', 1, 7);
    bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
    expect(served(bench)).toEqual(['web']);
  });

  test('N8: a lease from an older term stays valid until it expires', () => {
    const bench = holder();
    bench.receiveGrant('beta', 900, { need: makeVersion(1, 2), committed: makeVersion(1, 2) });
    bench.receiveAppend('gamma', 2, 1);
    expect(leaseEnd(bench)).toBe(2900);
  });

  test('a cluster state sent in chunks is accepted and acknowledged only when all chunks have arrived', () => {
    const packages = Array.from({ length: 30 }, (_, i) => `package${i}`);
    const coordinator = MembershipBench.coordinator({ packages });
    const placements = Object.fromEntries(packages.map((name) => [name, { node: 'beta', state: 'run' as const }]));
    propose(coordinator, { placements });
    const pieces = coordinator.messages('beta', 'piece').filter(({ version }) => version.revision === 2);
    expect(pieces.length).toBeGreaterThan(1);
    expect(coordinator.last('beta', 'append').document).toEqual({ how: 'pieces' });
    const follower = new MembershipBench({ name: 'beta', packages });
    follower.receive('alpha', coordinator.last('beta', 'append'));
    for (const piece of pieces.slice(1)) follower.receive('alpha', piece);
    expect(follower.last('alpha', 'answer').version).toEqual(makeVersion(0, 0));
    follower.receive('alpha', pieces[0]!);
    expect(follower.last('alpha', 'answer').version).toEqual(makeVersion(1, 2));
    expect(follower.state.record.document).toEqual(coordinator.state.record.document);
  });

  test('malformed consensus messages are counted and do not change the durable record', () => {
    const bench = holder();
    const before = JSON.stringify(bench.state.record);
    for (const kind of [16, 17, 18, 19, 20, 21, 22]) bench.receiveParts('gamma', [{ kind, bytes: new Uint8Array(5) }]);
    expect(JSON.stringify(bench.state.record)).toBe(before);
    expect(bench.state.dropped).toEqual({ 'dialogue-malformed': 6, 'standing-malformed': 1 });
    expect(STORAGE_IDS['alpha']).toBe(bench.state.record.storageId);
  });
});
