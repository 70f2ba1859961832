/**
 * Tests persistence and elections (rules P1, P2, E1 to E10), with one test per rule. The heartbeat interval is 200 ms,
 * and the promise not to vote after contact with a coordinator lasts 400 ms.
 */

import { describe, expect, test } from 'vitest';
import type { Cluster } from '../../../../src/base/cluster.js';
import { leaseMs, safeWaitForLeaseExpiryMs } from '../../../../src/base/lease-duration.js';
import * as member from '../../../../src/core/membership/membership.js';
import { makeClusterState, STORAGE_IDS, MembershipBench, makeVersion, voter } from '../bench.js';

describe('persistence', () => {
  test('P1: no message is sent before the state that it depends on is on disk', () => {
    const bench = new MembershipBench();
    bench.syncs = false;
    bench.setTime(2000).receiveVoteRequest('beta', 1, makeVersion(0, 0));
    expect(bench.state.record).toMatchObject({ term: 1, votedFor: voter('beta') });
    expect(bench.messages('beta', 'reply')).toEqual([]);
    bench.sync();
    expect(bench.last('beta', 'reply')).toMatchObject({ yes: true, term: 1 });
  });

  test('P1: when a disk write fails, the node raises an alarm, retries every second, and sends nothing until it succeeds', () => {
    const bench = new MembershipBench();
    bench.syncs = false;
    bench.setTime(2000).receiveVoteRequest('beta', 1, makeVersion(0, 0));
    const { id } = bench.state.storage.pending.at(-1)!;
    bench.handleInput({ kind: 'persisted', id, failed: { code: 'ENOSPC', text: 'No space left on device' } });
    expect(Object.keys(bench.state.alarms)).toContain('state-not-stored');
    bench.wakeUntil(2999);
    expect(bench.state.storage.pending).toEqual([]);
    bench.wakeUntil(3000);
    expect(bench.state.storage.pending).toHaveLength(1);
    expect(bench.sentMessages).toEqual([]);
    bench.sync();
    expect(Object.keys(bench.state.alarms)).not.toContain('state-not-stored');
    expect(bench.last('beta', 'reply').yes).toBe(true);
  });

  test('P1: a coordinator whose disk writes fail stays silent between retries too, and so loses its role', () => {
    const calm = { heartbeatMs: 1000, nodeTimeoutMs: 10_000 };
    const change = (cluster: Cluster): Cluster => ({ ...cluster, timing: { ...cluster.timing, ...calm } });
    const bench = new MembershipBench({ change });
    bench.wakeUntil(5000);
    bench
      .receiveVoteReply('beta', { pre: true, term: 0 })
      .receiveVoteReply('beta')
      .receiveAnswer('beta', 1, makeVersion(1, 1));
    bench.syncs = false;
    const placements = { web: { node: 'beta', state: 'run' } } as const;
    member.proposeStateChange(bench.env, bench.state, bench.now, { placements }, 'operator', []);
    while (bench.now < 30_000 && bench.role === 'coordinator') {
      bench.wakeUntil(bench.now + 50).receiveAnswer('beta', bench.now, makeVersion(1, 1));
      const id = bench.state.storage.pending.at(-1)?.id;
      if (id !== undefined) bench.handleInput({ kind: 'persisted', id, failed: { code: 'EROFS', text: 'Read-only' } });
    }
    expect(bench.role).toBe('follower');
  });

  test('P1: the heartbeat header reflects only state that is on disk', () => {
    const bench = new MembershipBench();
    const before = bench.health.words;
    bench.syncs = false;
    bench.setTime(2000).receiveVoteRequest('beta', 1, makeVersion(0, 0));
    expect(bench.health.words).toEqual(before);
    bench.sync();
    expect(bench.health.words).not.toEqual(before);
  });

  test.each([
    ['no record', { record: null }, 'no-record'],
    ['a damaged record', { record: null, damaged: true }, 'record-damaged'],
  ])('P2: a node with %s starts as a new voter with empty state', (_, options, cause) => {
    const bench = new MembershipBench(options);
    expect(bench.state.record).toMatchObject({ term: 0, votedFor: null, document: null });
    expect(bench.state.record.storageId).toMatch(/^[0-9a-f]{32}$/);
    expect(bench.state.record.storageId).not.toBe(STORAGE_IDS['alpha']);
    expect(bench.journal.find(({ event }) => event === 'state-lost')?.cause).toBe(cause);
  });

  test('P2: a node with empty state neither votes nor campaigns, but accepts the cluster state from a coordinator', () => {
    const bench = new MembershipBench({ record: null });
    bench.setTime(2000).receiveVoteRequest('beta', 1, makeVersion(5, 5));
    bench.wakeUntil(6000);
    expect(bench.messages('beta', 'reply')).toEqual([]);
    expect(bench.role).toBe('follower');
    bench.receiveAppend('beta', 3, 1, makeClusterState(makeVersion(3, 1), {}, ['beta', 'gamma']));
    expect(bench.last('beta', 'answer')).toMatchObject({ version: makeVersion(3, 1) });
    expect(bench.state.record.document?.version).toEqual(makeVersion(3, 1));
  });
});

describe('election', () => {
  test('E1: a node adopts a higher term from any message and clears its vote', () => {
    const bench = new MembershipBench({ record: { term: 1, votedFor: voter('beta') } });
    bench.receiveAppend('gamma', 4, 1);
    expect(bench.state.record).toMatchObject({ term: 4, votedFor: null });
  });

  test("E1: a pre-vote request with a higher term does not change the node's term", () => {
    const bench = new MembershipBench();
    bench.setTime(2000).receiveVoteRequest('beta', 9, makeVersion(0, 0), true);
    expect(bench.state.record.term).toBe(0);
    expect(bench.last('beta', 'reply')).toMatchObject({ pre: true, yes: true, term: 0 });
  });

  test('E1: a node replies to an append from an older coordinator with the current term', () => {
    const bench = new MembershipBench({ record: { term: 5 } });
    bench.receiveAppend('beta', 4, 1);
    expect(bench.last('beta', 'reply')).toMatchObject({ yes: false, term: 5 });
    expect(bench.messages('beta', 'answer')).toEqual([]);
  });

  test('E2: a node campaigns when its election timer expires, even if its cluster state does not list it as a voter', () => {
    const bench = new MembershipBench({
      record: { document: makeClusterState(makeVersion(2, 3), {}, ['beta', 'gamma']), term: 2 },
    });
    bench.wakeUntil(1700);
    expect(bench.last('beta', 'ask')).toMatchObject({ pre: true, term: 3, version: makeVersion(2, 3) });
  });

  test('E3: the election timer expires 1 to 1.5 times the no-vote period after the last message from a coordinator', () => {
    for (const random of [0, 0.999]) {
      const bench = new MembershipBench({ random });
      bench.setTime(5000).receiveAppend('beta', 1, 1);
      expect(bench.state.campaign.electAt).toBeCloseTo(5000 + 400 * (1 + 0.5 * random), 5);
    }
  });

  test('E3: failed election attempts back off up to nodeTimeout, and the backoff resets when a coordinator makes contact', () => {
    const bench = new MembershipBench({ random: 0 });
    const pauses: number[] = [];
    for (let tries = 0; tries < 5; tries++) {
      const at = bench.state.campaign.electAt;
      bench.wakeUntil(at);
      pauses.push(bench.state.campaign.electAt - at);
    }
    const expected = [400, 600, 900, 1000, 1000].map((ms) => 0.6 * ms);
    for (const [i, ms] of expected.entries()) expect(pauses[i]).toBeCloseTo(ms, 5);
    bench.receiveAppend('beta', 1, 1);
    bench.wakeUntil(bench.state.campaign.electAt);
    expect(bench.state.campaign.tries).toBe(1);
  });

  test('E4: a node refuses a pre-vote during the no-vote period that follows each message from a coordinator', () => {
    const bench = new MembershipBench();
    bench.setTime(5000).receiveAppend('gamma', 1, 1);
    bench.setTime(5399).receiveVoteRequest('beta', 2, makeVersion(0, 0), true);
    expect(bench.last('beta', 'reply').yes).toBe(false);
    bench.setTime(5400).receiveVoteRequest('beta', 2, makeVersion(0, 0), true);
    expect(bench.last('beta', 'reply').yes).toBe(true);
  });

  test('E4: a pre-vote is refused to a candidate with an older cluster state or a term that is not higher', () => {
    const bench = new MembershipBench({ record: { term: 2, document: makeClusterState(makeVersion(2, 1)) } });
    bench.setTime(2000).receiveVoteRequest('beta', 3, makeVersion(1, 9), true);
    expect(bench.last('beta', 'reply').yes).toBe(false);
    bench.receiveVoteRequest('beta', 2, makeVersion(2, 1), true);
    expect(bench.last('beta', 'reply').yes).toBe(false);
  });

  test('E4: a node that grants a pre-vote postpones its own election', () => {
    const bench = new MembershipBench();
    bench.setTime(1599).receiveVoteRequest('beta', 1, makeVersion(0, 0), true);
    expect(bench.state.campaign.electAt).toBeCloseTo(1599 + 300, 5);
  });

  test('E4: when two nodes campaign at once, only the one whose name sorts later yields', () => {
    const low = new MembershipBench({ name: 'alpha' }).wakeUntil(1520);
    expect(low.role).toBe('pre-candidate');
    low.receiveVoteRequest('beta', 1, makeVersion(0, 0), true);
    expect(low.last('beta', 'reply').yes).toBe(false);
    const high = new MembershipBench({ name: 'beta' }).wakeUntil(1520);
    high.receiveVoteRequest('alpha', 1, makeVersion(0, 0), true);
    expect(high.last('alpha', 'reply').yes).toBe(true);
    expect(high.role).toBe('follower');
  });

  test('E5: a node that just received a message from a coordinator ignores a vote request and keeps its term', () => {
    const bench = new MembershipBench();
    bench.setTime(5000).receiveAppend('gamma', 1, 1);
    bench.setTime(5399).receiveVoteRequest('beta', 7, makeVersion(0, 0));
    expect(bench.state.record.term).toBe(1);
    expect(bench.messages('beta', 'reply')).toEqual([]);
  });

  test('E5: a coordinator with a valid majority lease ignores a vote request and keeps its term', () => {
    const bench = MembershipBench.coordinator();
    bench.receiveVoteRequest('gamma', 7, makeVersion(9, 9));
    expect(bench.role).toBe('coordinator');
    expect(bench.state.record.term).toBe(1);
  });

  test('E5: a node votes once per term, and repeats its vote to the same candidate with the updated time since it last answered a coordinator', () => {
    const bench = new MembershipBench();
    bench.setTime(2000).receiveVoteRequest('beta', 1, makeVersion(0, 0));
    expect(bench.last('beta', 'reply')).toMatchObject({ yes: true, ageMs: 1000 });
    bench.setTime(2500).receiveVoteRequest('gamma', 1, makeVersion(0, 0));
    expect(bench.last('gamma', 'reply').yes).toBe(false);
    bench.setTime(2600).receiveVoteRequest('beta', 1, makeVersion(0, 0));
    expect(bench.last('beta', 'reply')).toMatchObject({ yes: true, ageMs: 1600 });
    bench.receiveVoteRequest('beta', 1, makeVersion(0, 0), false, 'e'.repeat(32));
    expect(bench.last('beta', 'reply').yes).toBe(false);
  });

  test('E5: a node does not vote for a candidate with an older cluster state, but adopts its term', () => {
    const bench = new MembershipBench({ record: { term: 2, document: makeClusterState(makeVersion(2, 2)) } });
    bench.setTime(2000).receiveVoteRequest('beta', 5, makeVersion(2, 1));
    expect(bench.state.record).toMatchObject({ term: 5, votedFor: null });
    expect(bench.messages('beta', 'reply')).toEqual([]);
  });

  test('E6: after a restart, the time since the last contact with a coordinator is counted from startup', () => {
    const bench = new MembershipBench({ record: { term: 3, document: makeClusterState(makeVersion(3, 3)) } });
    bench.setTime(1050).receiveVoteRequest('beta', 4, makeVersion(3, 3));
    expect(bench.messages('beta', 'reply')).toEqual([]);
    bench.setTime(1400).receiveVoteRequest('beta', 4, makeVersion(3, 3));
    expect(bench.last('beta', 'reply').ageMs).toBe(400);
  });

  test("E7: a vote does not count if the ID of the voter's stored state differs from the one in the voter list", () => {
    const bench = new MembershipBench().wakeUntil(1600);
    bench.receiveVoteReply('beta', { pre: true, term: 0 });
    expect(bench.role).toBe('candidate');
    const stranger = {
      kind: 'reply',
      pre: false,
      yes: true,
      term: 1,
      storageId: '9'.repeat(32),
      round: 2,
      ageMs: 9000,
    } as const;
    bench.receive('beta', stranger);
    expect(bench.role).toBe('candidate');
    bench.receiveVoteReply('beta');
    expect(bench.role).toBe('coordinator');
  });

  test("E7: a candidate's own vote counts only once it is on disk", () => {
    const bench = new MembershipBench().wakeUntil(1600);
    bench.syncs = false;
    bench.receiveVoteReply('beta', { pre: true, term: 0 });
    const round = 2;
    bench.receive('beta', {
      kind: 'reply',
      pre: false,
      yes: true,
      term: 1,
      storageId: STORAGE_IDS['beta']!,
      round,
      ageMs: 9000,
    });
    expect(bench.role).toBe('candidate');
    bench.sync();
    expect(bench.role).toBe('coordinator');
  });

  test('E8: a new coordinator treats old leases as expired one worst-case lease duration after any of its voters last answered a coordinator', () => {
    const bench = new MembershipBench({
      mode: 'n4',
      record: { document: makeClusterState(makeVersion(0, 0), {}, ['alpha', 'beta', 'gamma', 'delta']) },
    });
    bench.wakeUntil(1600);
    for (const peer of ['beta', 'gamma']) bench.receiveVoteReply(peer, { pre: true, term: 0 });
    bench.receiveVoteReply('beta', { ageMs: 100 });
    bench.receiveVoteReply('gamma', { ageMs: 900 });
    const { timing } = bench.env.cluster;
    expect(bench.state.election).toMatchObject({
      role: 'coordinator',
      oldLeasesEnd: 1600 - 100 + safeWaitForLeaseExpiryMs(leaseMs(timing), timing),
    });
  });

  test('E8: the age in a vote includes the time that the vote has waited for the disk', () => {
    const bench = new MembershipBench();
    bench.syncs = false;
    bench.setTime(2000).receiveVoteRequest('beta', 1, makeVersion(0, 0));
    expect(bench.messages('beta', 'reply')).toEqual([]);
    bench.setTime(2080).sync();
    expect(bench.last('beta', 'reply')).toMatchObject({ yes: true, ageMs: 1080 });
  });

  test('E9: a new coordinator first rewrites the cluster state under its own term, and grants no lease until that is committed', () => {
    const bench = new MembershipBench().wakeUntil(1600);
    bench.receiveVoteReply('beta', { pre: true, term: 0 });
    bench.receiveVoteReply('beta');
    expect(bench.state.record.document).toMatchObject({
      ...makeClusterState(makeVersion(0, 0)),
      version: makeVersion(1, 1),
    });
    expect(bench.last('beta', 'append')).toMatchObject({
      term: 1,
      committed: makeVersion(-1, 0),
      document: { how: 'whole' },
    });
    bench.receiveAnswer('beta', 1, makeVersion(0, 0));
    expect(bench.messages('beta', 'grant')).toEqual([]);
    bench.receiveAnswer('beta', 2, makeVersion(1, 1));
    expect(bench.last('beta', 'grant')).toMatchObject({ committed: makeVersion(1, 1) });
  });

  test('E10: just after boot, a node that would need the arbiter delays its campaign unless it has had contact with a coordinator or its peer', () => {
    const voters = ['alpha', 'beta', '@arbiter'];
    const options = {
      mode: 'a2',
      hostUpMs: 2000,
      record: { document: makeClusterState(makeVersion(0, 0), {}, voters) },
    } as const;
    const patient = new MembershipBench(options).wakeUntil(8900);
    expect(patient.messages('beta', 'ask')).toEqual([]);
    patient.wakeUntil(9600);
    expect(patient.messages('beta', 'ask')).not.toEqual([]);
    const restarted = new MembershipBench({ ...options, hostUpMs: 20_000 }).wakeUntil(1700);
    expect(restarted.messages('beta', 'ask')).not.toEqual([]);
    const led = new MembershipBench(options);
    led.receiveAppend('beta', 1, 1);
    led.wakeUntil(1700);
    expect(led.messages('beta', 'ask')).not.toEqual([]);
    const together = new MembershipBench(options);
    together.receiveHeader('beta', { version: makeVersion(0, 0) });
    together.wakeUntil(1700);
    expect(together.messages('beta', 'ask')).not.toEqual([]);
  });

  test('a node does not start an election because of silence during its own stall', () => {
    const bench = new MembershipBench();
    bench.receiveAppend('beta', 1, 1);
    bench.setTime(4000).handleInput({ kind: 'stalled', forMs: 3000 });
    bench.handleInput({ kind: 'woke' });
    expect(bench.role).toBe('follower');
    bench.receiveAppend('beta', 1, 9);
    bench.wakeUntil(4300);
    expect(bench.messages('beta', 'ask')).toEqual([]);
  });

  test('a node starts an election immediately when the coordinator announces that it is stopping', () => {
    const bench = new MembershipBench();
    bench.receiveAppend('beta', 1, 1);
    bench.health.peers['beta']!.health = 'left';
    bench
      .setTime(1010)
      .handleInput({ kind: 'datagram-received', nic: 'eth0', to: '', from: '', bytes: new Uint8Array() });
    bench.receiveHeader('gamma', { version: makeVersion(0, 0) });
    bench.wakeUntil(1111);
    expect(bench.last('gamma', 'ask')).toMatchObject({ pre: true, term: 2 });
    bench.receiveVoteRequest('gamma', 2, makeVersion(0, 0), true);
    expect(bench.last('gamma', 'reply')).toBeDefined();
  });
});
