/** Tests which transfers of the coordinator's role a node accepts (rule H3), and the rules for slow disks (D1, D3). */

import { describe, expect, test } from 'vitest';
import * as member from '../../../../src/core/membership/membership.js';
import { makeClusterState, makeVersion, MembershipBench, STORAGE_IDS } from '../bench.js';

const VERSION = makeVersion(1, 1);

/** Returns alpha with a lease from beta, and the transfer that beta would send. */
function follower() {
  const bench = new MembershipBench();
  bench.receiveAppend('beta', 1, 1, makeClusterState(VERSION)).receiveGrant('beta', 900);
  const echo = { incarnation: bench.env.incarnation, sequence: bench.last('beta', 'answer').sequence };
  return { bench, transfer: { kind: 'transfer', term: 1, echo, version: VERSION } as const };
}

describe('H3', () => {
  test('the successor leads the same term without a disk write, keeps its lease, and waits for all others', () => {
    const { bench, transfer } = follower();
    const writes = bench.state.storage.lastRequestedId;
    bench.setTime(1100).receive('beta', transfer);
    expect(bench.state.election).toMatchObject({ role: 'coordinator', committed: VERSION });
    expect(bench.state.election).toHaveProperty('oldLeasesEnd', expect.closeTo(2100));
    expect([bench.state.storage.lastRequestedId, bench.last('gamma', 'append').term]).toEqual([writes, 1]);
    expect(member.leaseEnd(bench.env, bench.state, bench.now)).toBe(1900);
  });

  test.each([
    ['another term', { term: 2 }],
    ['another cluster state', { version: makeVersion(1, 2) }],
    ['another daemon run', { echo: { incarnation: '00000000000000bb', sequence: 1 } }],
  ])('a transfer for %s is dropped', (_, change) => {
    const { bench, transfer } = follower();
    bench.receive('beta', { ...transfer, ...change });
    expect([bench.state.election.role, bench.state.dropped]).toEqual(['follower', { 'transfer-stale': 1 }]);
  });

  test('a repeated transfer does not make a node the coordinator a second time', () => {
    const { bench, transfer } = follower();
    bench.receive('beta', transfer).wakeUntil(1750);
    expect(bench.state.election.role).toBe('follower');
    bench.receive('beta', transfer);
    expect(bench.state.election.role).toBe('follower');
  });
});

describe('D1', () => {
  test('a voter acknowledges an append once its write is late, and answers when the write is done', () => {
    const { bench } = follower();
    bench.syncs = false;
    bench.receiveAppend('beta', 1, 2, makeClusterState(makeVersion(1, 2)));
    expect(bench.messages('beta', 'early-ack')).toEqual([]);
    bench.setTime(1050).receiveAppend('beta', 1, 2);
    expect(bench.last('beta', 'early-ack')).toMatchObject({ echo: { sequence: 2 }, storageId: STORAGE_IDS['alpha'] });
    expect(bench.last('beta', 'answer').version).toEqual(VERSION);
    bench.sync();
    expect(bench.last('beta', 'answer').version).toEqual(makeVersion(1, 2));
  });

  test('a voter acknowledges nothing in a term that is not on its disk', () => {
    const { bench } = follower();
    bench.syncs = false;
    bench.receiveAppend('gamma', 2, 1).setTime(1200).receiveAppend('gamma', 2, 2);
    expect(bench.messages('gamma', 'early-ack')).toEqual([]);
  });
});

test('D3: a vote that arrives after the next pre-vote has begun still wins the election', () => {
  const bench = new MembershipBench().wakeUntil(1600).receiveVoteReply('beta', { pre: true, term: 0 });
  expect(bench.state.election.role).toBe('candidate');
  expect(bench.wakeUntil(4000).state.election.role).toBe('pre-candidate');
  expect(bench.receiveVoteReply('beta').state.election.role).toBe('coordinator');
});
