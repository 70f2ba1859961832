/** Tests that two histories of the cluster state never share a term, and what happens if they do (rules P5, E12, E13). */

import { describe, expect, test } from 'vitest';
import { metricOfEpoch } from '../../../../src/base/configured/routed.js';
import * as member from '../../../../src/core/membership/membership.js';
import { isAfterForce, type StateVersion } from '../../../../src/core/membership/replication/cluster-state.js';
import { makeClusterState, makeVersion, MembershipBench, voter } from '../bench.js';

const NOON = Date.UTC(2027, 0, 1, 12);

function forcedVersion(name: string, unixMs: number, known = makeVersion(3, 9)): StateVersion {
  const { env, state, health, now } = new MembershipBench({
    name,
    record: { term: known.term, document: makeClusterState(known) },
  });
  expect(member.forceStartCluster(env, state, health, now, { dryRun: false, unixMs }, [])).toBeNull();
  return state.record.document!.version;
}

/** Returns a node that is the only voter, as two forces of version 0.6.0 left it. */
function forcedAlone(revision = 5): MembershipBench {
  const clusterState = makeClusterState(makeVersion(1001, revision), {}, ['alpha']);
  return new MembershipBench({ record: { term: 1001, votedFor: voter('alpha'), document: clusterState } });
}

const alarms = ({ state }: MembershipBench): string[] => Object.keys(state.alarms);

describe('P5: the term of a force', () => {
  test.each([
    { why: 'the first node is forced last', first: 'gamma', second: 'alpha' },
    { why: 'the last node is forced last', first: 'alpha', second: 'gamma' },
    { why: 'a node that has lost its record is forced again', first: 'beta', second: 'beta' },
  ])('outranks an earlier force that it knows nothing of: $why', ({ first, second }) => {
    expect(isAfterForce(forcedVersion(second, NOON + 1000), forcedVersion(first, NOON))).toBe(true);
  });

  test.each([
    { why: 'the clocks agree', unixMs: NOON },
    { why: 'the clocks are not set', unixMs: 0 },
    { why: 'the clocks are far ahead', unixMs: Date.UTC(9999, 0) },
  ])('differs between nodes, and fits in a record: $why', ({ unixMs }) => {
    const [alpha, beta] = [forcedVersion('alpha', unixMs), forcedVersion('beta', unixMs)];
    expect(isAfterForce(beta, alpha)).toBe(true);
    expect(beta.term).toBeLessThan(2 ** 46);
  });

  test.each([
    { why: 'no force came before', known: makeVersion(7, 4_000_000), unixMs: NOON },
    { why: 'version 0.6.0 forced before', known: makeVersion(1007, 50), unixMs: 0 },
    { why: 'the clock went back', known: { ...forcedVersion('gamma', NOON), revision: 5000 }, unixMs: NOON - 1e7 },
  ])('outranks the known state, also in the metric of routes: $why', ({ known, unixMs }) => {
    const version = forcedVersion('alpha', unixMs, known);
    expect(isAfterForce(version, known)).toBe(true);
    const epoch = makeVersion(version.term + 1, 2);
    expect(metricOfEpoch(epoch)).toBeLessThan(metricOfEpoch(known));
    expect(metricOfEpoch({ ...epoch, revision: 3 })).toBeLessThan(metricOfEpoch(epoch));
  });
});

describe('E12: a node that has the term of a force, but not its cluster state', () => {
  const forced = { term: 1001, version: makeVersion(1001, 4) };

  test('waits for a forced peer that is online, but not for ever, and then campaigns in a range of its own', () => {
    const bench = new MembershipBench({ record: { term: 1001 } });
    while (bench.now < 3900) bench.receiveHeader('beta', forced).wakeUntil(bench.now + 100);
    expect(bench.messages('gamma', 'ask')).toEqual([]);
    while (bench.now < 5000) bench.receiveHeader('beta', forced).wakeUntil(bench.now + 100);
    bench.receiveVoteReply('gamma', { pre: true, term: 1001 });
    expect(bench.last('gamma', 'ask')).toMatchObject({ pre: false, term: 32_000 });
  });

  test('does not wait, and keeps counting, if it has not adopted that term', () => {
    const bench = new MembershipBench({ record: { term: 3 } });
    bench.receiveHeader('beta', forced).wakeUntil(1700);
    expect(bench.last('gamma', 'ask').term).toBe(4);
  });
});

describe('E13: two histories in one term', () => {
  test('a coordinator that meets another raises an alarm for a minute, and is elected in a range of its own', () => {
    const bench = forcedAlone().wakeUntil(2000);
    expect(bench.state).toMatchObject({ election: { role: 'coordinator' }, record: { term: 1002 } });
    bench.receiveHeader('beta', { term: 1002, role: 'coordinator', version: makeVersion(1002, 9) });
    bench.receiveAppend('beta', 1002, 1);
    expect(bench.role).toBe('follower');
    expect(alarms(bench)).toContain('dual');
    bench.receiveAppend('beta', 1002, 2).wakeUntil(3000);
    expect(bench.role).toBe('coordinator');
    expect(bench.last('beta', 'append').term).toBeGreaterThanOrEqual(32_000);
    expect(alarms(bench.wakeUntil(61_000))).toContain('dual');
    expect(alarms(bench.wakeUntil(62_500))).not.toContain('dual');
  });

  test('a late append of a node that no longer leads changes nothing', () => {
    const bench = forcedAlone().wakeUntil(2000);
    bench.receiveHeader('beta', { term: 1002, role: 'follower' }).receiveAppend('beta', 1002, 1);
    expect(bench.state).toMatchObject({ election: { role: 'coordinator' }, dropped: { 'append-of-own-term': 1 } });
    expect(alarms(bench)).not.toContain('dual');
  });

  test.each([
    { why: 'its record is ahead', revision: 9, voters: ['beta'], endsTerm: true },
    { why: 'its record has the same version', revision: 5, voters: ['beta'], endsTerm: true },
    { why: 'the offer replaces its record', revision: 4, voters: ['beta'], endsTerm: false },
    { why: 'the offer is its own history', revision: 5, voters: ['alpha'], endsTerm: false },
  ])('a starting node ends the term only if it would keep another history: $why', ({ revision, voters, endsTerm }) => {
    const bench = forcedAlone(revision);
    bench.receiveAppend('beta', 1001, 1, makeClusterState(makeVersion(1001, 5), {}, voters));
    expect(bench.state.record.term > 1001).toBe(endsTerm);
    expect(bench.messages('beta', 'answer')).toHaveLength(endsTerm ? 0 : 1);
    // The running coordinator gets the time to be elected again.
    if (endsTerm) expect(bench.wakeUntil(3500).role).toBe('follower');
  });
});
