/** Tests cluster formation, forced start and the arbiter (rules P3, A1 to A6), with one test per rule. */

import { describe, expect, test } from 'vitest';
import type { Action } from '../../../../src/core/action.js';
import type { ArbiterRecord } from '../../../../src/core/membership/arbiter/arbiter-record.js';
import * as member from '../../../../src/core/membership/membership.js';
import { makeClusterState, STORAGE_IDS, webPlacedOn, MembershipBench, makeVersion, voter } from '../bench.js';

const VOTERS = ['alpha', 'beta', '@arbiter'];
const stamp = (modified: number, created = 1) => ({ created: String(created), modified: String(modified) });

function register(change: Partial<ArbiterRecord> = {}): ArbiterRecord {
  return {
    storageId: STORAGE_IDS['@arbiter']!,
    term: 0,
    votedFor: null,
    document: makeClusterState(makeVersion(0, 0), {}, VOTERS),
    beat: 0,
    ...change,
  };
}

function force(bench: MembershipBench, dryRun = false): string | null {
  const out: Action[] = [];
  const refusal = member.forceStartCluster(bench.env, bench.state, bench.health, bench.now, { dryRun, unixMs: 0 }, out);
  bench.actions.push(...out);
  bench.sync();
  return refusal;
}

const waiting = (bench: MembershipBench): string | undefined =>
  member.status(bench.env, bench.state, bench.now).membership?.waiting;

describe('initial cluster formation', () => {
  test('P3: the node whose name sorts first forms the cluster once all nodes are present with empty state', () => {
    const bench = new MembershipBench({ record: null });
    bench.receiveHeader('beta');
    expect(bench.state.record.document).toBeNull();
    expect(waiting(bench)).toBe('waiting for gamma');
    bench.receiveHeader('gamma');
    expect(bench.state.record.document).toMatchObject({
      version: makeVersion(0, 0),
      voters: { next: [{ name: 'alpha', storageId: bench.state.record.storageId }, voter('beta'), voter('gamma')] },
      placements: { web: { node: null, epoch: makeVersion(0, 0), state: 'run' } },
    });
    expect(bench.journal.at(-1)).toMatchObject({ event: 'formed', cause: 'all-present' });
    expect(bench.last('beta', 'piece').isFounding).toBe(true);
  });

  test('P3: no other node forms the cluster, and no node does if any already has a cluster state', () => {
    const higher = new MembershipBench({ name: 'beta', record: null });
    higher.receiveHeader('alpha').receiveHeader('gamma');
    expect(higher.state.record.document).toBeNull();
    const late = new MembershipBench({ record: null });
    late.receiveHeader('beta').receiveHeader('gamma', { version: makeVersion(2, 2) });
    expect(late.state.record.document).toBeNull();
    expect(waiting(late)).toBe('waiting for a coordinator');
  });

  test('P3: a node with empty state accepts the initial cluster state only if it is listed there as a voter', () => {
    const founder = new MembershipBench({ record: null });
    const blank = new MembershipBench({ name: 'beta', record: null });
    const { storageId } = blank.state.record;
    founder.receiveHeader('beta', { storageId }).receiveHeader('gamma');
    const piece = founder.last('beta', 'piece');
    blank.receive('alpha', piece);
    expect(blank.state.record.document).toEqual(founder.state.record.document);
    const stranger = new MembershipBench({ name: 'gamma', record: null });
    stranger.receive('alpha', piece);
    expect(stranger.state.record.document).toBeNull();
    expect(stranger.state.dropped).toEqual({ 'founded-without-us': 1 });
  });

  test('P3: a founding node keeps sending the initial cluster state after a restart', () => {
    const bench = new MembershipBench({ record: { document: makeClusterState(makeVersion(0, 0)) } });
    bench.receiveHeader('beta');
    expect(bench.last('beta', 'piece').isFounding).toBe(true);
  });

  test("P3: with an arbiter, the cluster forms only if the arbiter's key is absent, and only once that key has been created", () => {
    const bench = new MembershipBench({ mode: 'a2', record: null });
    bench.receiveHeader('beta');
    expect(bench.asked.at(-1)?.request).toEqual({ ask: 'read' });
    expect(bench.state.record.document).toBeNull();
    bench.answerArbiter({ outcome: 'missing' });
    bench.wakeUntil(1100);
    const { request } = bench.asked.at(-1)!;
    if (request.ask !== 'create') throw new Error(request.ask);
    expect(request.record.document.voters.next.map(({ name }) => name)).toEqual(VOTERS);
    bench.answerArbiter({ outcome: 'done', stamp: stamp(1), record: request.record });
    expect(bench.state.record.document).toEqual(request.record.document);
    expect(bench.journal.some(({ event }) => event === 'formed')).toBe(true);
  });
});

describe('an arbiter that holds data from an earlier cluster of the same name', () => {
  const former = { '@arbiter': 'e'.repeat(32), alpha: 'a1'.repeat(16), beta: 'b1'.repeat(16) };
  const left = register({
    term: 7,
    document: {
      ...makeClusterState(makeVersion(7, 2), webPlacedOn('beta', makeVersion(7, 2))),
      voters: { next: Object.entries(former).map(([name, storageId]) => ({ name, storageId })) },
    },
  });
  const found = (): MembershipBench => {
    const bench = new MembershipBench({ mode: 'a2', record: null });
    return bench.answerArbiter({ outcome: 'done', stamp: stamp(1), record: left });
  };

  test("P3: new nodes leave an earlier cluster's arbiter data untouched, explain how to clear it, and form a cluster once it is cleared", () => {
    const bench = found();
    expect(waiting(bench)).toBe('waiting for beta');
    expect(bench.state.alarms['arbiter-foreign']).toBeUndefined();
    bench.receiveHeader('beta');
    expect(bench.state.record.document).toBeNull();
    expect(waiting(bench)).toBe(
      'waiting until the data of an earlier cluster is removed from the arbiter. Run: baton arbiter clear',
    );
    expect(bench.state.alarms['arbiter-foreign']?.text).toMatch(
      /earlier cluster .*\(nodes alpha, beta\).*: baton arbiter clear$/,
    );
    expect(bench.state.alarms['state-lost']).toBeUndefined();
    bench.wakeUntil(2000).answerArbiter({ outcome: 'missing' });
    bench.wakeUntil(2100);
    expect(bench.asked.at(-1)?.request.ask).toBe('create');
    expect(bench.state.alarms['arbiter-foreign']).toBeUndefined();
  });

  test('a new node waits for a coordinator if a peer still has the state of the earlier cluster', () => {
    const bench = found().receiveHeader('beta', { storageId: former.beta, version: makeVersion(7, 2) });
    expect(waiting(bench)).toBe('waiting for a coordinator');
    expect(bench.state.alarms['arbiter-foreign']).toBeUndefined();
  });

  test('P3: a forced start continues from the cluster state that is stored in the arbiter', () => {
    const bench = found();
    expect(force(bench)).toBeNull();
    expect(bench.state.record.document).toMatchObject({
      version: makeVersion(96_000, 0),
      placements: left.document.placements,
      voters: { next: [{ name: 'alpha' }, { name: '@arbiter' }] },
    });
  });
});

test('P2: when all voters return with empty state, the status explains how to force a start', () => {
  const bench = new MembershipBench({
    record: { storageId: 'f'.repeat(32), document: makeClusterState(makeVersion(3, 1)) },
  });
  bench.receiveHeader('beta', { storageId: 'd'.repeat(32) }).receiveHeader('gamma', { storageId: 'c0'.repeat(16) });
  expect(waiting(bench)).toBe(
    'waiting for alpha, beta, gamma, which came back with an empty state directory. If the old state cannot be restored, run: baton cluster run --force',
  );
});

describe('forced start', () => {
  test('P3: a forced start creates a cluster state with a term above all known terms, and with the reachable nodes as voters', () => {
    const placed = makeClusterState(makeVersion(4, 2), webPlacedOn('gamma', makeVersion(4, 2)));
    const bench = new MembershipBench({ record: { term: 4, document: placed } });
    bench.setTime(5000).receiveHeader('beta', { term: 6, version: makeVersion(3, 1) });
    bench.health.peers['gamma'] = { health: 'lost', since: 0, heardAt: 0, incarnation: 'x' };
    const clusterState = { ...placed, voters: { next: ['alpha', 'gamma', 'delta'].map(voter) } };
    Object.assign(bench.state, { record: { ...bench.state.record, document: clusterState } });
    expect(force(bench)).toBeNull();
    expect(bench.state.record).toMatchObject({
      term: 96_000,
      document: {
        version: makeVersion(96_000, 0),
        voters: { next: [voter('alpha'), voter('beta')] },
        placements: placed.placements,
      },
    });
  });

  test('a forced start is refused with an explanation if a voter has been reachable for a while without an election', () => {
    const bench = new MembershipBench();
    const hearUntil = (now: number): void => {
      for (let t = bench.now; t < now; t += 500) {
        bench.wakeUntil(t).receiveHeader('beta', { version: makeVersion(0, 0) });
      }
    };
    hearUntil(5000);
    expect(force(bench)).toBeNull();
    hearUntil(15_000);
    expect(force(bench)).toMatch(
      /^no coordinator was elected although this node can reach beta\. .* stop batond there and repeat this command$/,
    );
  });

  test('P3: a forced start is refused if the cluster has a coordinator or a reachable node has a newer cluster state', () => {
    const led = new MembershipBench();
    led.receiveAppend('beta', 1, 1);
    expect(force(led)).toBe('--force is not needed: the cluster has a quorum, and beta is its coordinator');
    expect(force(led, true)).toBe('--force is not needed: the cluster has a quorum, and beta is its coordinator');
    const older = new MembershipBench();
    older.setTime(5000).receiveHeader('gamma', { version: makeVersion(2, 2) });
    expect(force(older)).toBe('gamma has a newer cluster state than this node. Run the command on gamma instead');
  });

  test('P3: a forced start forms a new cluster when only some of its nodes are present', () => {
    const bench = new MembershipBench({ record: null });
    bench.setTime(5000).receiveHeader('beta');
    expect(force(bench, true)).toBeNull();
    expect(bench.state.record.document).toBeNull();
    expect(force(bench)).toBeNull();
    expect(bench.state.record.document).toMatchObject({ version: makeVersion(32_000, 0) });
    bench.setTime(5001).handleInput({ kind: 'woke' });
    expect(bench.last('beta', 'piece').isFounding).toBe(true);
  });

  test('E10: if the node is only waiting for its peer after boot, a forced start ends the wait without changing the cluster state', () => {
    const bench = new MembershipBench({
      mode: 'a2',
      hostUpMs: 0,
      record: { document: makeClusterState(makeVersion(0, 0), {}, VOTERS) },
    });
    bench.wakeUntil(1900).answerArbiter({ outcome: 'done', stamp: stamp(1), record: register() });
    expect(waiting(bench)).toMatch(/^waiting up to 10 s for beta to come online$/);
    expect(force(bench)).toBeNull();
    bench.setTime(1901).handleInput({ kind: 'woke' });
    expect(bench.role).toBe('pre-candidate');
    expect(bench.state.record.document?.version).toEqual(makeVersion(0, 0));
  });
});

describe('the arbiter', () => {
  const withRegister = (change: Partial<ArbiterRecord> = {}): MembershipBench => {
    const bench = new MembershipBench({
      mode: 'a2',
      record: { document: makeClusterState(makeVersion(0, 0), {}, VOTERS) },
    });
    bench.wakeUntil(1000).answerArbiter({ outcome: 'done', stamp: stamp(5), record: register(change) });
    return bench;
  };
  const again = (bench: MembershipBench, modified = 5, change: Partial<ArbiterRecord> = {}): MembershipBench =>
    bench.answerArbiter({ outcome: 'done', stamp: stamp(modified), record: register(change) });
  /** Advances time to `now`, and answers every arbiter read with the same record. */
  const calmUntil = (bench: MembershipBench, now: number): MembershipBench => {
    while (bench.now < now) {
      bench.wakeUntil(Math.min(now, bench.now + 10));
      if (bench.state.arbiter?.question?.request.ask === 'read') again(bench);
    }
    return bench;
  };

  test('A1: a node adopts a higher term and stores a newer cluster state that it finds in the arbiter (A5)', () => {
    const newer = makeClusterState(makeVersion(3, 1), {}, VOTERS);
    const bench = withRegister({ term: 4, document: newer });
    expect(bench.state.record).toMatchObject({ term: 4, document: newer });
  });

  test('A2: the coordinator writes to the arbiter only when the nodes alone form no recent quorum, and counts the acknowledgment from when it sent the write', () => {
    const bench = withRegister();
    calmUntil(bench, 1600);
    bench.receiveVoteReply('beta', { pre: true, term: 0 });
    bench.receiveVoteReply('beta');
    bench.receiveAnswer('beta', 1, makeVersion(1, 1));
    expect(bench.role).toBe('coordinator');
    again(bench, 6, { term: 1, votedFor: voter('alpha') });
    const wrote = bench.asked.at(-1)!.request;
    if (wrote.ask !== 'write') throw new Error(wrote.ask);
    expect(wrote).toMatchObject({
      expect: stamp(6),
      record: { term: 1, votedFor: voter('alpha'), document: { version: makeVersion(1, 1) }, beat: 1 },
    });
    const askedAt = bench.state.arbiter!.askedAt;
    bench.setTime(askedAt + 30).answerArbiter({ outcome: 'done', stamp: stamp(7), record: wrote.record });
    const { election } = bench.state;
    const key = `@arbiter/${STORAGE_IDS['@arbiter']!}`;
    expect(election.role === 'coordinator' && election.acked[key]).toEqual({
      sentAt: askedAt,
      version: makeVersion(1, 1),
    });
    const count = bench.asked.length;
    bench.wakeUntil(bench.now + 150);
    expect(bench.asked.length).toBe(count);
    bench.wakeUntil(bench.now + 400);
    expect(bench.asked.at(-1)!.request).toMatchObject({ ask: 'write', record: { beat: 2 } });
  });

  test("A3, A4: a candidate gets the arbiter's vote with one compare-and-swap, and counts the old coordinator's silence from when it first saw that revision", () => {
    const bench = withRegister();
    calmUntil(bench, 1600);
    expect(bench.role).toBe('candidate');
    const wrote = bench.asked.at(-1)!.request;
    if (wrote.ask !== 'write') throw new Error(wrote.ask);
    expect(wrote).toMatchObject({
      expect: stamp(5),
      record: { term: 1, votedFor: voter('alpha'), beat: 0, document: { version: makeVersion(0, 0) } },
    });
    bench.answerArbiter({ outcome: 'done', stamp: stamp(6), record: wrote.record });
    expect(bench.role).toBe('coordinator');
    const { election } = bench.state;
    // The revision was first seen at 1000, which is also when the node started, so no earlier time can be assumed.
    expect(election.role === 'coordinator' && election.oldLeasesEnd).toBeCloseTo(1000 + 1000, -1);
  });

  test("A3: a candidate does not get the arbiter's vote if another candidate wrote first or the outcome is unknown", () => {
    const bench = withRegister();
    calmUntil(bench, 1600);
    bench.answerArbiter({
      outcome: 'refused',
      stamp: stamp(6),
      record: register({ term: 1, votedFor: voter('beta') }),
    });
    expect(bench.role).toBe('candidate');
    bench.answerArbiter({ outcome: 'unknown', text: '' });
    expect(bench.role).toBe('candidate');
  });

  test('A4: a change to the arbiter record within the same term shows that a coordinator is active, and postpones the election', () => {
    const bench = withRegister();
    bench.wakeUntil(1400);
    again(bench, 6, { beat: 1 });
    expect(bench.state.campaign.electAt).toBeCloseTo(1400 + 500, 5);
    expect(bench.role).toBe('follower');
  });

  test('A4: the arbiter is read once per nodeTimeout in the steady state, and more often after 1.5 heartbeat intervals of silence', () => {
    const bench = withRegister();
    const countReads = (from: number, to: number): number => {
      const count = bench.asked.length;
      for (let t = from; t < to; t += 100) {
        bench.setTime(t).receiveAppend('beta', 1, t);
        bench.wakeUntil(t + 90);
        if (bench.state.arbiter?.question) again(bench);
      }
      return bench.asked.length - count;
    };
    // A new coordinator is a change, which causes reads at doubling intervals.
    expect(countReads(1000, 3200)).toBe(6);
    expect(countReads(3200, 5200)).toBe(2);
    const calm = bench.asked.length;
    for (let t = 5200; t < 5550; t += 10) {
      bench.wakeUntil(t);
      if (bench.state.arbiter?.question?.request.ask === 'read') again(bench);
    }
    expect(bench.asked.length - calm).toBeGreaterThan(1);
  });

  test('A6, V4: the coordinator recreates a missing arbiter key with a new storage ID, which votes only after a voter change', () => {
    const bench = withRegister();
    calmUntil(bench, 1600);
    bench.receiveVoteReply('beta', { pre: true, term: 0 });
    bench.receiveVoteReply('beta');
    bench.receiveAnswer('beta', 1, makeVersion(1, 1));
    bench.answerArbiter({ outcome: 'missing' });
    bench.wakeUntil(bench.now + 100);
    const { request } = bench.asked.at(-1)!;
    if (request.ask !== 'create') throw new Error(request.ask);
    const { storageId } = request.record;
    expect(storageId).not.toBe(STORAGE_IDS['@arbiter']);
    expect(request.record.document).toEqual(bench.state.record.document);
    let { record } = request;
    bench.answerArbiter({ outcome: 'done', stamp: stamp(9, 9), record });
    expect(Object.keys(bench.state.election.role === 'coordinator' ? bench.state.election.acked : {})).not.toContain(
      `@arbiter/${STORAGE_IDS['@arbiter']}`,
    );
    for (let t = bench.now + 50; t < 3400; t += 50) {
      bench.wakeUntil(t);
      const { question } = bench.state.arbiter!;
      if (question?.request.ask === 'write') ({ record } = question.request);
      if (question) bench.answerArbiter({ outcome: 'done', stamp: stamp(9, 9), record });
      bench.receiveAnswer('beta', t, bench.state.record.document!.version);
    }
    const changes = bench.journal.filter(({ event }) => event === 'voters').map(({ cause }) => cause);
    expect(changes.slice(-2)).toEqual(['joint', 'final']);
    expect(bench.state.record.document?.voters).toEqual({
      next: [voter('alpha'), voter('beta'), { name: '@arbiter', storageId }],
    });
  });

  test('an arbiter that can be read but not written raises an alarm until a write succeeds', () => {
    const bench = withRegister();
    calmUntil(bench, 1600);
    bench.receiveVoteReply('beta', { pre: true, term: 0 });
    bench.receiveVoteReply('beta');
    bench.receiveAnswer('beta', 1, makeVersion(1, 1));
    let isFull = true;
    const goOn = (ms: number): void => {
      for (const until = bench.now + ms; bench.now < until;) {
        bench.wakeUntil(bench.now + 20);
        const { question } = bench.state.arbiter!;
        if (question?.request.ask === 'read') {
          again(bench, 6, { term: 1 });
        } else if (question?.request.ask === 'write' && isFull) {
          bench.answerArbiter({ outcome: 'unknown', text: 'database space exceeded' });
        } else if (question?.request.ask === 'write') {
          bench.answerArbiter({ outcome: 'done', stamp: stamp(7), record: question.request.record });
        }
        bench.receiveAnswer('beta', bench.now, makeVersion(1, 1));
      }
    };
    goOn(2000);
    expect(bench.state.alarms['arbiter-unreachable']?.text).toBe(
      'the arbiter can be read but not written, so it cannot vote: database space exceeded',
    );
    isFull = false;
    goOn(2000);
    expect(bench.state.alarms['arbiter-unreachable']).toBeUndefined();
  });

  test('A9: only a write overtakes an overdue read, and a node retries after an unknown outcome', () => {
    const bench = calmUntil(withRegister(), 1320);
    const count = bench.asked.length;
    bench.wakeUntil(1500);
    expect(bench.asked.slice(count).map(({ request }) => request.ask)).toEqual(['read', 'write']);
    bench.answerArbiter({ outcome: 'unknown', text: 'no answer in time' });
    bench.wakeUntil(1552);
    expect(bench.asked.length).toBeGreaterThan(count + 2);
  });
});
