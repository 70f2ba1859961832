/**
 * Tests voter changes (rules V1 to V4, A6, E2 and Q1), with one test per rule and scenarios that random testing does
 * not find.
 */

import { describe, expect, test } from 'vitest';
import * as member from '../../../../src/core/membership/membership.js';
import type { ClusterState, Voter } from '../../../../src/core/membership/replication/cluster-state.js';
import { ARBITER_VOTER_NAME } from '../../../../src/core/membership/replication/cluster-state.js';
import { desiredVoters } from '../../../../src/core/membership/voters/voters.js';
import { NO_HEALTH_FLAGS } from '../../../../src/core/wire/health-flags.js';
import { makeClusterState, STORAGE_IDS, MembershipBench, makeVersion, voter } from '../bench.js';
import type { ClusterMode } from '../simulation.js';

const OTHER = '9'.repeat(32);
const names = (voters: readonly Voter[] | null): string | null =>
  voters === null
    ? null
    : voters
        .map(({ name, storageId }) => `${name}${storageId === STORAGE_IDS[name] ? '' : "'"}`)
        .sort()
        .join(' ');

interface Case {
  mode: ClusterMode;
  present: string[];
  /** The nodes that answer, besides the coordinator alpha. `beta'` means beta with a different storage ID than before. */
  answer: string[];
  removed?: string[];
  left?: string[];
  /** The last seen storage ID of the arbiter. It is null if the arbiter was never seen. */
  arbiter?: string | null;
  /** The time at which the arbiter was last seen. The coordinator was elected at 1000. */
  seenAt?: number;
}

function wanted({
  mode,
  present,
  answer,
  removed = [],
  left = [],
  arbiter = STORAGE_IDS[ARBITER_VOTER_NAME]!,
  seenAt = 1000,
}: Case): string | null {
  const initial = makeClusterState(makeVersion(1, 1), {}, present);
  const clusterState: ClusterState = { ...initial, orders: { ...initial.orders, removedNodes: removed } };
  const bench = new MembershipBench({ mode, record: { term: 1, document: clusterState } });
  const { state, env, now } = bench;
  if (state.arbiter) Object.assign(state.arbiter, { storageId: arbiter, answeredAt: seenAt });
  for (const name of left) {
    state.peers[name] = {
      health: 'left',
      header: null,
      healthFlags: NO_HEALTH_FLAGS,
      capabilities: null,
      incarnation: '',
      heardAt: now,
      otherFileAt: -1e15,
      aliveAt: -1e15,
      steadyAt: -1e15,
    };
  }
  const answered = Object.fromEntries(
    answer.map((it) => {
      const storageId = it.endsWith("'") ? OTHER : STORAGE_IDS[it]!;
      return [
        it.replace("'", ''),
        { at: now, incarnation: 'x', sequence: 1, storageId, version: makeVersion(1, 1), held: [] },
      ];
    }),
  );
  return names(desiredVoters({ env, state, now }, { answered, since: now } as never));
}

describe('V1: choosing the voters', () => {
  const [a, b, c, d, e] = ['alpha', 'beta', 'gamma', 'delta', 'epsilon'] as const;
  const all = [a, b, c, d, e];
  test.each<[string, Case, string | null]>([
    ['three voters remain three when one dies', { mode: 'n3', present: [a, b, c], answer: [b] }, 'alpha beta gamma'],
    [
      'four voters shrink to three when one dies',
      { mode: 'n4', present: [a, b, c, d], answer: [b, c] },
      'alpha beta gamma',
    ],
    [
      'three voters of four nodes remain three when a second node dies',
      { mode: 'n4', present: [a, b, c], answer: [b] },
      'alpha beta gamma',
    ],
    [
      'four voters remain four while all are online',
      { mode: 'n4', present: [a, b, c, d], answer: [b, c, d] },
      'alpha beta delta gamma',
    ],
    [
      'five voters remain five when one dies',
      { mode: 'n5', present: all, answer: [b, c, d] },
      'alpha beta delta epsilon gamma',
    ],
    ['five voters shrink to three when two die', { mode: 'n5', present: all, answer: [b, c] }, 'alpha beta gamma'],
    ['a cluster of five never chooses fewer than three voters', { mode: 'n5', present: [a, b], answer: [b] }, null],
    [
      'an offline node that fills up the set is one that was already a voter',
      { mode: 'n5', present: [a, c, d], answer: [c] },
      'alpha delta gamma',
    ],
    [
      'a removed node that runs again gets no vote until a third node is online',
      { mode: 'n3', present: [a], answer: [b] },
      null,
    ],
    [
      'a removed node that runs again gets its vote once a third node is online',
      { mode: 'n3', present: [a], answer: [b, c] },
      'alpha beta gamma',
    ],
    ['both nodes of a two-node cluster vote', { mode: 'n2', present: [a, b], answer: [b] }, 'alpha beta'],
    ['one node of a two-node cluster cannot become the sole voter', { mode: 'n2', present: [a, b], answer: [] }, null],
    [
      'a node that comes back becomes a voter again',
      { mode: 'n4', present: [a, b, c], answer: [b, c, d] },
      'alpha beta delta gamma',
    ],
    [
      'V4: a node with a new storage ID counts as a different voter',
      { mode: 'n3', present: [a, b, c], answer: ["beta'", c] },
      "alpha beta' gamma",
    ],
    [
      'a node that has left counts as offline',
      { mode: 'n4', present: [a, b, c, d], answer: [b, c, d], left: [d] },
      'alpha beta gamma',
    ],
    ['a removed node loses its vote', { mode: 'n3', present: [a, b, c], answer: [b], removed: [c] }, 'alpha beta'],
    [
      'a removed node loses its vote even if it answers',
      { mode: 'n3', present: [a, b, c], answer: [b, c], removed: [c] },
      'alpha beta',
    ],
    [
      'the last node becomes the sole voter if one node is removed and another is offline',
      { mode: 'n3', present: [a, b, c], answer: [c], removed: [c] },
      'alpha',
    ],
    [
      'no voters are chosen if all nodes are removed',
      { mode: 'n3', present: [a], answer: [], removed: [a, b, c] },
      null,
    ],
    [
      'a node that is not in the configuration file loses its vote',
      { mode: 'n3', present: [a, b, d], answer: [b] },
      'alpha beta',
    ],
    [
      'the arbiter votes if the number of online nodes is even',
      { mode: 'k4', present: [...all.slice(0, 4), ARBITER_VOTER_NAME], answer: [b] },
      '@arbiter alpha beta',
    ],
    [
      'with onArbiterLoss keep, the arbiter does not vote if the number of online nodes is odd',
      { mode: 'k4', present: [...all.slice(0, 4), ARBITER_VOTER_NAME], answer: [b, c] },
      'alpha beta gamma',
    ],
    [
      'with onArbiterLoss keep, the surviving node becomes the sole voter',
      { mode: 'k2', present: [a, b, ARBITER_VOTER_NAME], answer: [] },
      'alpha',
    ],
    [
      'with onArbiterLoss keep, the arbiter votes again when the second node returns',
      { mode: 'k2', present: [a], answer: [b] },
      '@arbiter alpha beta',
    ],
    [
      'with onArbiterLoss keep, an arbiter that was never seen is not added',
      { mode: 'k2', present: [a], answer: [b], arbiter: null },
      null,
    ],
    [
      'with onArbiterLoss surrender, an offline node keeps its vote to fill up the set',
      { mode: 'a2', present: [a, b, ARBITER_VOTER_NAME], answer: [] },
      '@arbiter alpha beta',
    ],
    [
      'with onArbiterLoss surrender, all voters remain when three of four nodes are online',
      { mode: 'a4', present: [...all.slice(0, 4), ARBITER_VOTER_NAME], answer: [b, c] },
      '@arbiter alpha beta delta gamma',
    ],
    [
      'with onArbiterLoss surrender, two online nodes of four vote with the arbiter',
      { mode: 'a4', present: [...all.slice(0, 4), ARBITER_VOTER_NAME], answer: [b] },
      '@arbiter alpha beta',
    ],
    [
      'with onArbiterLoss surrender, a removed node does not fill up the set',
      { mode: 'a2', present: [a, b, ARBITER_VOTER_NAME], answer: [], removed: [b] },
      'alpha',
    ],
    [
      'with onArbiterLoss surrender, a removed node loses its vote even if the arbiter was never seen',
      { mode: 'a4', present: [a, b, c], answer: [b, c], removed: [c], arbiter: null },
      'alpha beta',
    ],
    [
      'A6: a recreated arbiter votes under its new storage ID',
      { mode: 'a2', present: [a, b, ARBITER_VOTER_NAME], answer: [b], arbiter: OTHER },
      "@arbiter' alpha beta",
    ],
    [
      'an arbiter last seen before the election keeps the storage ID from the cluster state',
      { mode: 'a2', present: [a, b, ARBITER_VOTER_NAME], answer: [b], arbiter: OTHER, seenAt: 900 },
      '@arbiter alpha beta',
    ],
    [
      'an arbiter that has not been seen since startup keeps its vote',
      { mode: 'a2', present: [a, b, ARBITER_VOTER_NAME], answer: [b], arbiter: null },
      '@arbiter alpha beta',
    ],
  ])(
    'the coordinator chooses the voters according to which nodes and arbiter are available (case: %s)',
    (_what, given, expected) => {
      expect(wanted(given)).toBe(expected);
    },
  );
});

/**
 * Returns the coordinator of a four-node cluster, whose first state (rule E9) beta and gamma commit while delta is
 * silent.
 */
function shrinking(): MembershipBench {
  const bench = new MembershipBench({
    mode: 'n4',
    record: { document: makeClusterState(makeVersion(0, 0), {}, ['alpha', 'beta', 'gamma', 'delta']) },
  });
  bench.wakeUntil(1600);
  bench.receiveVoteReply('beta', { pre: true, term: 0 }).receiveVoteReply('gamma', { pre: true, term: 0 });
  bench.receiveVoteReply('beta').receiveVoteReply('gamma');
  return bench;
}

/** Advances the clock to `until` while the given nodes answer each append and confirm that they have stored everything. */
function keep(bench: MembershipBench, until: number, ...nodes: string[]): void {
  for (let t = bench.now + 50; t <= until; t += 50) {
    bench.wakeUntil(t);
    for (const node of nodes) bench.receiveAnswer(node, t, member.storedClusterState(bench.state)!.version);
  }
}

const votersOf = (bench: MembershipBench): { next: string | null; previous?: string | null } => {
  const { next, previous } = member.storedClusterState(bench.state)!.voters;
  return { next: names(next), ...(previous && { previous: names(previous) }) };
};

describe('V2, V3: timing and steps of a voter change', () => {
  test('V2: voters change only after the coordinator has led for nodeTimeout plus 0.3 s and the desired voters have been stable for 0.8 s', () => {
    const bench = shrinking();
    const { now } = bench;
    keep(bench, now + 1250, 'beta', 'gamma');
    expect(votersOf(bench)).toEqual({ next: 'alpha beta delta gamma' });
    const voters = (): string[] =>
      bench.journal.filter(({ event }) => event === 'voters').map((it) => `${it.cause} ${it.to}`);
    keep(bench, now + 1600, 'beta', 'gamma');
    expect(voters()).toEqual(['joint alpha, beta, gamma with alpha, beta, gamma, delta', 'final alpha, beta, gamma']);
    const decided = bench.state.decisions.map(({ subject, text, cause }) => `${subject} ${text}: ${cause}`);
    expect(decided).toEqual(['delta is no longer a voter: it has not been seen']);
  });

  test('V2: the 0.8 s wait before a silent node is removed from the voters restarts if that node answers', () => {
    const bench = shrinking();
    const { now } = bench;
    keep(bench, now + 1100, 'beta', 'gamma');
    bench.receiveAnswer('delta', now + 1101, makeVersion(1, 1));
    keep(bench, now + 2800, 'beta', 'gamma');
    expect(votersOf(bench)).toEqual({ next: 'alpha beta delta gamma' });
    keep(bench, now + 3400, 'beta', 'gamma');
    expect(votersOf(bench)).toEqual({ next: 'alpha beta gamma' });
  });

  test('V2: voters do not change while a remaining voter is suspect, because its death would cost them the majority', () => {
    const bench = shrinking();
    const { now } = bench;
    keep(bench, now + 1200, 'beta', 'gamma');
    bench.health.peers['gamma']!.health = 'suspect';
    keep(bench, now + 1500, 'beta');
    expect(votersOf(bench)).toEqual({ next: 'alpha beta delta gamma' });
    keep(bench, now + 1650, 'beta', 'gamma');
    expect(votersOf(bench)).toEqual({ next: 'alpha beta gamma' });
  });

  test('V2: a node becomes a voter only after it has stored the committed state', () => {
    const bench = shrinking();
    const { now } = bench;
    keep(bench, now + 2000, 'beta', 'gamma');
    expect(votersOf(bench)).toEqual({ next: 'alpha beta gamma' });
    for (let t = bench.now + 50; t <= now + 5000; t += 50) {
      bench.wakeUntil(t);
      for (const node of ['beta', 'gamma']) {
        bench.receiveAnswer(node, t, member.storedClusterState(bench.state)!.version);
      }
      bench.receiveAnswer('delta', t, makeVersion(-1, 0));
    }
    expect(votersOf(bench)).toEqual({ next: 'alpha beta gamma' });
    keep(bench, now + 5400, 'beta', 'gamma', 'delta');
    expect(votersOf(bench)).toEqual({ next: 'alpha beta delta gamma' });
  });

  test('Q1, V3: a joint state must be committed by both the old and the new majority before the new voters decide alone', () => {
    const clusterState = makeClusterState(makeVersion(1, 5), {}, ['alpha', 'beta', 'gamma']);
    clusterState.voters.previous = ['alpha', 'delta', 'gamma'].map(voter);
    const bench = new MembershipBench({ mode: 'n4', record: { term: 1, document: clusterState } });
    bench.wakeUntil(1600);
    bench.receiveVoteReply('beta', { pre: true, term: 1 });
    expect(bench.role).toBe('pre-candidate');
    bench.receiveVoteReply('delta', { pre: true, term: 1 });
    expect(bench.role).toBe('candidate');
    bench.receiveVoteReply('beta', { term: 2 });
    expect(bench.role).toBe('candidate');
    bench.receiveVoteReply('delta', { term: 2 });
    expect(bench.role).toBe('coordinator');
    bench.receiveAnswer('beta', 1, makeVersion(2, 6));
    expect(votersOf(bench)).toEqual({ next: 'alpha beta gamma', previous: 'alpha delta gamma' });
    bench.receiveAnswer('delta', 1, makeVersion(2, 6));
    expect(votersOf(bench)).toEqual({ next: 'alpha beta gamma' });
    expect(member.storedClusterState(bench.state)!.version).toEqual(makeVersion(2, 7));
    // From here on, only the new voters count.
    expect(member.changeableClusterState(bench.env, bench.state, bench.now)).toBeNull();
    bench.receiveAnswer('delta', 2, makeVersion(2, 7));
    expect(member.changeableClusterState(bench.env, bench.state, bench.now)).toBeNull();
    bench.receiveAnswer('beta', 2, makeVersion(2, 7));
    expect(member.changeableClusterState(bench.env, bench.state, bench.now)).not.toBeNull();
  });

  test('a candidate steps down when it receives a cluster state of its own term, because its votes were counted against different voters', () => {
    const bench = new MembershipBench();
    bench.wakeUntil(1600).receiveVoteReply('beta', { pre: true, term: 0 });
    expect(bench.role).toBe('candidate');
    const joint = makeClusterState(makeVersion(1, 2), {}, ['alpha', 'delta']);
    const pieced = JSON.stringify(joint);
    bench.receive('gamma', {
      kind: 'piece',
      isFounding: false,
      term: 1,
      version: makeVersion(1, 2),
      index: 0,
      count: 1,
      text: pieced,
    });
    expect(bench.role).toBe('follower');
  });
});

describe('E2: a node that is not a voter in its own newest cluster state', () => {
  const unlisted = (): MembershipBench =>
    new MembershipBench({
      mode: 'n4',
      record: { term: 3, document: makeClusterState(makeVersion(3, 4), {}, ['beta', 'gamma', 'delta']) },
    });

  test('a non-voter campaigns without counting its own vote, and wins with a majority of the voters', () => {
    const bench = unlisted();
    bench.wakeUntil(1600).receiveVoteReply('beta', { pre: true, term: 3 });
    expect(bench.role).toBe('pre-candidate');
    bench.receiveVoteReply('gamma', { pre: true, term: 3 });
    bench.receiveVoteReply('beta', { term: 4 });
    expect(bench.role).toBe('candidate');
    bench.receiveVoteReply('gamma', { term: 4 });
    expect(bench.role).toBe('coordinator');
    bench.receiveAnswer('beta', 1, makeVersion(4, 5));
    expect(member.changeableClusterState(bench.env, bench.state, bench.now)).toBeNull();
    bench.receiveAnswer('gamma', 1, makeVersion(4, 5));
    expect(member.changeableClusterState(bench.env, bench.state, bench.now)).not.toBeNull();
  });

  test('a non-voter waits for the nodes that have the newest cluster state, and reports that in its status', () => {
    const bench = new MembershipBench({
      mode: 'k2',
      record: { term: 3, document: makeClusterState(makeVersion(3, 4), {}, ['beta']) },
    });
    bench.wakeUntil(2500);
    const { membership } = member.status(bench.env, bench.state, bench.now);
    expect(membership).toMatchObject({
      waiting: 'waiting for beta, because only beta has the latest cluster state',
      hasVote: false,
    });
  });
});

describe('switching from quorum: none to voters', () => {
  const alone = (): ClusterState => ({ ...makeClusterState(makeVersion(4, 7), {}, ['alpha']), alone: true });

  test('P3: a node that made decisions without a quorum does not campaign, because its peer may have done the same', () => {
    const bench = new MembershipBench({ mode: 'a2', record: { term: 4, document: alone() } });
    bench.wakeUntil(4000);
    expect(bench.role).toBe('follower');
    expect(member.status(bench.env, bench.state, bench.now).membership?.waiting).toMatch(/^waiting for an operator/);
  });

  test("P3: after running with `quorum: none`, an operator can force the cluster to continue from one node's state", () => {
    const bench = new MembershipBench({ mode: 'a2', record: { term: 4, document: alone() } });
    bench.setTime(2000).receiveHeader('beta', { term: 3, version: makeVersion(3, 2) });
    const order = { dryRun: false, unixMs: undefined };
    expect(member.forceStartCluster(bench.env, bench.state, bench.health, bench.now, order, [])).toBeNull();
    const clusterState = member.storedClusterState(bench.state)!;
    expect(clusterState).toMatchObject({
      version: makeVersion(1004, 0),
      voters: { next: [voter('alpha'), voter('beta')] },
    });
    expect(clusterState.alone).toBeUndefined();
  });
});
