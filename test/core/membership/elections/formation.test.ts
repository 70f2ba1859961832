/** Tests cluster formation, forced start and the arbiter (rules P3, A1 to A6), with one test per rule. */
import { describe, expect, test } from 'vitest';
import type { Action } from '../../../../src/core/action.js';
import type { ArbiterRecord } from '../../../../src/core/membership/arbiter/arbiter-record.js';
import * as member from '../../../../src/core/membership/member.js';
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

function force(stand: MembershipBench, dryRun = false): string | null {
  const out: Action[] = [];
  const refusal = member.forceStartCluster(stand.env, stand.state, stand.health, stand.now, { dryRun, unixMs: 0 }, out);
  stand.actions.push(...out);
  stand.sync();
  return refusal;
}

const waiting = (stand: MembershipBench): string | undefined =>
  member.status(stand.env, stand.state, stand.now).membership?.waiting;

describe('initial cluster formation', () => {
  test('P3: the node whose name sorts first forms the cluster once all nodes are present with empty state', () => {
    const stand = new MembershipBench({ record: null });
    stand.receiveHeader('beta');
    expect(stand.state.record.document).toBeNull();
    expect(waiting(stand)).toBe('waiting for gamma');
    stand.receiveHeader('gamma');
    expect(stand.state.record.document).toMatchObject({
      version: makeVersion(0, 0),
      voters: { next: [{ name: 'alpha', storageId: stand.state.record.storageId }, voter('beta'), voter('gamma')] },
      placements: { web: { node: null, epoch: makeVersion(0, 0), state: 'run' } },
    });
    expect(stand.journal.at(-1)).toMatchObject({ event: 'formed', cause: 'all-present' });
    expect(stand.last('beta', 'piece').founds).toBe(true);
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
    const stand = new MembershipBench({ record: { document: makeClusterState(makeVersion(0, 0)) } });
    stand.receiveHeader('beta');
    expect(stand.last('beta', 'piece').founds).toBe(true);
  });

  test("P3: with an arbiter, the cluster forms only if the arbiter's key is absent, and only once that key has been created", () => {
    const stand = new MembershipBench({ mode: 'a2', record: null });
    stand.receiveHeader('beta');
    expect(stand.asked.at(-1)?.request).toEqual({ ask: 'read' });
    expect(stand.state.record.document).toBeNull();
    stand.answerArbiter({ outcome: 'missing' });
    stand.wakeUntil(1100);
    const { request } = stand.asked.at(-1)!;
    if (request.ask !== 'create') throw new Error(request.ask);
    expect(request.record.document.voters.next.map(({ name }) => name)).toEqual(VOTERS);
    stand.answerArbiter({ outcome: 'done', stamp: stamp(1), record: request.record });
    expect(stand.state.record.document).toEqual(request.record.document);
    expect(stand.journal.some(({ event }) => event === 'formed')).toBe(true);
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
    const stand = new MembershipBench({ mode: 'a2', record: null });
    return stand.answerArbiter({ outcome: 'done', stamp: stamp(1), record: left });
  };

  test("P3: new nodes leave an earlier cluster's arbiter data untouched, explain how to clear it, and form a cluster once it is cleared", () => {
    const stand = found();
    expect(waiting(stand)).toBe('waiting for beta');
    expect(stand.state.alarms['arbiter-foreign']).toBeUndefined();
    stand.receiveHeader('beta');
    expect(stand.state.record.document).toBeNull();
    expect(waiting(stand)).toBe(
      'waiting until the data of an earlier cluster is removed from the arbiter. Run: baton arbiter clear',
    );
    expect(stand.state.alarms['arbiter-foreign']?.text).toMatch(
      /earlier cluster .*\(nodes alpha, beta\).*: baton arbiter clear$/,
    );
    expect(stand.state.alarms['state-lost']).toBeUndefined();
    stand.wakeUntil(2000).answerArbiter({ outcome: 'missing' });
    stand.wakeUntil(2100);
    expect(stand.asked.at(-1)?.request.ask).toBe('create');
    expect(stand.state.alarms['arbiter-foreign']).toBeUndefined();
  });

  test('a new node waits for a coordinator if a peer still has the state of the earlier cluster', () => {
    const stand = found().receiveHeader('beta', { storageId: former.beta, version: makeVersion(7, 2) });
    expect(waiting(stand)).toBe('waiting for a coordinator');
    expect(stand.state.alarms['arbiter-foreign']).toBeUndefined();
  });

  test('P3: a forced start continues from the cluster state that is stored in the arbiter', () => {
    const stand = found();
    expect(force(stand)).toBeNull();
    expect(stand.state.record.document).toMatchObject({
      version: makeVersion(96_000, 0),
      placements: left.document.placements,
      voters: { next: [{ name: 'alpha' }, { name: '@arbiter' }] },
    });
  });
});

test('P2: when all voters return with empty state, the status explains how to force a start', () => {
  const stand = new MembershipBench({
    record: { storageId: 'f'.repeat(32), document: makeClusterState(makeVersion(3, 1)) },
  });
  stand.receiveHeader('beta', { storageId: 'd'.repeat(32) }).receiveHeader('gamma', { storageId: 'c0'.repeat(16) });
  expect(waiting(stand)).toBe(
    'waiting for alpha, beta, gamma, which came back with an empty state directory. If the old state cannot be restored, run: baton cluster run --force',
  );
});

describe('forced start', () => {
  test('P3: a forced start creates a cluster state with a term above all known terms, and with the reachable nodes as voters', () => {
    const placed = makeClusterState(makeVersion(4, 2), webPlacedOn('gamma', makeVersion(4, 2)));
    const stand = new MembershipBench({ record: { term: 4, document: placed } });
    stand.setTime(5000).receiveHeader('beta', { term: 6, version: makeVersion(3, 1) });
    stand.health.peers['gamma'] = { health: 'lost', since: 0, heardAt: 0, incarnation: 'x' };
    stand.state.record = {
      ...stand.state.record,
      document: { ...placed, voters: { next: ['alpha', 'gamma', 'delta'].map(voter) } },
    };
    expect(force(stand)).toBeNull();
    expect(stand.state.record).toMatchObject({
      term: 96_000,
      document: {
        version: makeVersion(96_000, 0),
        voters: { next: [voter('alpha'), voter('beta')] },
        placements: placed.placements,
      },
    });
  });

  test('a forced start is refused with an explanation if a voter has been reachable for a while without an election', () => {
    const stand = new MembershipBench();
    const hearUntil = (now: number): void => {
      for (let t = stand.now; t < now; t += 500)
        stand.wakeUntil(t).receiveHeader('beta', { version: makeVersion(0, 0) });
    };
    hearUntil(5000);
    expect(force(stand)).toBeNull();
    hearUntil(15_000);
    expect(force(stand)).toMatch(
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
    const stand = new MembershipBench({ record: null });
    stand.setTime(5000).receiveHeader('beta');
    expect(force(stand, true)).toBeNull();
    expect(stand.state.record.document).toBeNull();
    expect(force(stand)).toBeNull();
    expect(stand.state.record.document).toMatchObject({ version: makeVersion(32_000, 0) });
    stand.setTime(5001).handleInput({ kind: 'woke' });
    expect(stand.last('beta', 'piece').founds).toBe(true);
  });

  test('E10: if the node is only waiting for its peer after boot, a forced start ends the wait without changing the cluster state', () => {
    const stand = new MembershipBench({
      mode: 'a2',
      hostUpMs: 0,
      record: { document: makeClusterState(makeVersion(0, 0), {}, VOTERS) },
    });
    stand.wakeUntil(1900).answerArbiter({ outcome: 'done', stamp: stamp(1), record: register() });
    expect(waiting(stand)).toMatch(/^waiting up to 10 s for beta to come online$/);
    expect(force(stand)).toBeNull();
    stand.setTime(1901).handleInput({ kind: 'woke' });
    expect(stand.role).toBe('pre-candidate');
    expect(stand.state.record.document?.version).toEqual(makeVersion(0, 0));
  });
});

describe('the arbiter', () => {
  const withRegister = (change: Partial<ArbiterRecord> = {}): MembershipBench => {
    const stand = new MembershipBench({
      mode: 'a2',
      record: { document: makeClusterState(makeVersion(0, 0), {}, VOTERS) },
    });
    stand.wakeUntil(1000).answerArbiter({ outcome: 'done', stamp: stamp(5), record: register(change) });
    return stand;
  };
  const again = (stand: MembershipBench, modified = 5, change: Partial<ArbiterRecord> = {}): MembershipBench =>
    stand.answerArbiter({ outcome: 'done', stamp: stamp(modified), record: register(change) });
  /** Advances time to `now`, and answers every arbiter read with the same record. */
  const calmUntil = (stand: MembershipBench, now: number): MembershipBench => {
    while (stand.now < now) {
      stand.wakeUntil(Math.min(now, stand.now + 10));
      if (stand.state.arbiter?.question?.request.ask === 'read') again(stand);
    }
    return stand;
  };

  test('A1: a node adopts a higher term and stores a newer cluster state that it finds in the arbiter (A5)', () => {
    const newer = makeClusterState(makeVersion(3, 1), {}, VOTERS);
    const stand = withRegister({ term: 4, document: newer });
    expect(stand.state.record).toMatchObject({ term: 4, document: newer });
  });

  test('A2: the coordinator writes to the arbiter only when the nodes alone form no recent quorum, and counts the acknowledgment from when it sent the write', () => {
    const stand = withRegister();
    calmUntil(stand, 1600);
    stand.receiveVoteReply('beta', { pre: true, term: 0 });
    stand.receiveVoteReply('beta');
    stand.receiveAnswer('beta', 1, makeVersion(1, 1));
    expect(stand.role).toBe('coordinator');
    again(stand, 6, { term: 1, votedFor: voter('alpha') });
    const wrote = stand.asked.at(-1)!.request;
    if (wrote.ask !== 'write') throw new Error(wrote.ask);
    expect(wrote).toMatchObject({
      expect: stamp(6),
      record: { term: 1, votedFor: voter('alpha'), document: { version: makeVersion(1, 1) }, beat: 1 },
    });
    const askedAt = stand.state.arbiter!.askedAt;
    stand.setTime(askedAt + 30).answerArbiter({ outcome: 'done', stamp: stamp(7), record: wrote.record });
    const { election } = stand.state;
    const key = `@arbiter/${STORAGE_IDS['@arbiter']!}`;
    expect(election.role === 'coordinator' && election.acked[key]).toEqual({
      sentAt: askedAt,
      version: makeVersion(1, 1),
    });
    const count = stand.asked.length;
    stand.wakeUntil(stand.now + 150);
    expect(stand.asked.length).toBe(count);
    stand.wakeUntil(stand.now + 400);
    expect(stand.asked.at(-1)!.request).toMatchObject({ ask: 'write', record: { beat: 2 } });
  });

  test("A3, A4: a candidate gets the arbiter's vote with one compare-and-swap, and counts the old coordinator's silence from when it first saw that revision", () => {
    const stand = withRegister();
    calmUntil(stand, 1600);
    expect(stand.role).toBe('candidate');
    const wrote = stand.asked.at(-1)!.request;
    if (wrote.ask !== 'write') throw new Error(wrote.ask);
    expect(wrote).toMatchObject({
      expect: stamp(5),
      record: { term: 1, votedFor: voter('alpha'), beat: 0, document: { version: makeVersion(0, 0) } },
    });
    stand.answerArbiter({ outcome: 'done', stamp: stamp(6), record: wrote.record });
    expect(stand.role).toBe('coordinator');
    const { election } = stand.state;
    // The revision was first seen at 1000, which is also when the node started, so no earlier time can be assumed.
    expect(election.role === 'coordinator' && election.oldLeasesEnd).toBeCloseTo(1000 + 1000, -1);
  });

  test("A3: a candidate does not get the arbiter's vote if another candidate wrote first or the outcome is unknown", () => {
    const stand = withRegister();
    calmUntil(stand, 1600);
    stand.answerArbiter({
      outcome: 'refused',
      stamp: stamp(6),
      record: register({ term: 1, votedFor: voter('beta') }),
    });
    expect(stand.role).toBe('candidate');
    stand.answerArbiter({ outcome: 'unknown', text: '' });
    expect(stand.role).toBe('candidate');
  });

  test('A4: a change to the arbiter record within the same term shows that a coordinator is active, and postpones the election', () => {
    const stand = withRegister();
    stand.wakeUntil(1400);
    again(stand, 6, { beat: 1 });
    expect(stand.state.electAt).toBeCloseTo(1400 + 500, 5);
    expect(stand.role).toBe('follower');
  });

  test('A4: the arbiter is read once per nodeTimeout in the steady state, and more often after 1.5 heartbeat intervals of silence', () => {
    const stand = withRegister();
    const countReads = (from: number, to: number): number => {
      const count = stand.asked.length;
      for (let t = from; t < to; t += 100) {
        stand.setTime(t).receiveAppend('beta', 1, t);
        stand.wakeUntil(t + 90);
        if (stand.state.arbiter?.question) again(stand);
      }
      return stand.asked.length - count;
    };
    // A new coordinator is a change, which causes reads at doubling intervals.
    expect(countReads(1000, 3200)).toBe(6);
    expect(countReads(3200, 5200)).toBe(2);
    const calm = stand.asked.length;
    for (let t = 5200; t < 5550; t += 10) {
      stand.wakeUntil(t);
      if (stand.state.arbiter?.question?.request.ask === 'read') again(stand);
    }
    expect(stand.asked.length - calm).toBeGreaterThan(1);
  });

  test('A6, V4: the coordinator recreates a missing arbiter key with a new storage ID, which votes only after a voter change', () => {
    const stand = withRegister();
    calmUntil(stand, 1600);
    stand.receiveVoteReply('beta', { pre: true, term: 0 });
    stand.receiveVoteReply('beta');
    stand.receiveAnswer('beta', 1, makeVersion(1, 1));
    stand.answerArbiter({ outcome: 'missing' });
    stand.wakeUntil(stand.now + 100);
    const { request } = stand.asked.at(-1)!;
    if (request.ask !== 'create') throw new Error(request.ask);
    const { storageId } = request.record;
    expect(storageId).not.toBe(STORAGE_IDS['@arbiter']);
    expect(request.record.document).toEqual(stand.state.record.document);
    let { record } = request;
    stand.answerArbiter({ outcome: 'done', stamp: stamp(9, 9), record });
    expect(Object.keys(stand.state.election.role === 'coordinator' ? stand.state.election.acked : {})).not.toContain(
      `@arbiter/${STORAGE_IDS['@arbiter']}`,
    );
    for (let t = stand.now + 50; t < 3400; t += 50) {
      stand.wakeUntil(t);
      const { question } = stand.state.arbiter!;
      if (question?.request.ask === 'write') ({ record } = question.request);
      if (question) stand.answerArbiter({ outcome: 'done', stamp: stamp(9, 9), record });
      stand.receiveAnswer('beta', t, stand.state.record.document!.version);
    }
    const changes = stand.journal.filter(({ event }) => event === 'voters').map(({ cause }) => cause);
    expect(changes.slice(-2)).toEqual(['joint', 'final']);
    expect(stand.state.record.document?.voters).toEqual({
      next: [voter('alpha'), voter('beta'), { name: '@arbiter', storageId }],
    });
  });

  test('an arbiter that can be read but not written raises an alarm until a write succeeds', () => {
    const stand = withRegister();
    calmUntil(stand, 1600);
    stand.receiveVoteReply('beta', { pre: true, term: 0 });
    stand.receiveVoteReply('beta');
    stand.receiveAnswer('beta', 1, makeVersion(1, 1));
    let isFull = true;
    const goOn = (ms: number): void => {
      for (const until = stand.now + ms; stand.now < until;) {
        stand.wakeUntil(stand.now + 20);
        const { question } = stand.state.arbiter!;
        if (question?.request.ask === 'read') again(stand, 6, { term: 1 });
        else if (question?.request.ask === 'write' && isFull)
          stand.answerArbiter({ outcome: 'unknown', text: 'database space exceeded' });
        else if (question?.request.ask === 'write')
          stand.answerArbiter({ outcome: 'done', stamp: stamp(7), record: question.request.record });
        stand.receiveAnswer('beta', stand.now, makeVersion(1, 1));
      }
    };
    goOn(2000);
    expect(stand.state.alarms['arbiter-unreachable']?.text).toBe(
      'the arbiter can be read but not written, so it cannot vote: database space exceeded',
    );
    isFull = false;
    goOn(2000);
    expect(stand.state.alarms['arbiter-unreachable']).toBeUndefined();
  });

  test('A9: only a write overtakes an overdue read, and a node retries after an unknown outcome', () => {
    const stand = calmUntil(withRegister(), 1320);
    const count = stand.asked.length;
    stand.wakeUntil(1500);
    expect(stand.asked.slice(count).map(({ request }) => request.ask)).toEqual(['read', 'write']);
    stand.answerArbiter({ outcome: 'unknown', text: 'no answer in time' });
    stand.wakeUntil(1552);
    expect(stand.asked.length).toBeGreaterThan(count + 2);
  });
});
