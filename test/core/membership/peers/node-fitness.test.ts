import { describe, expect, test } from 'vitest';
import * as member from '../../../../src/core/membership/membership.js';
import {
  localHealthFlags,
  healthFlagDeadlines,
  recordLeaseLoss,
} from '../../../../src/core/membership/peers/node-fitness.js';
import { decodeHealthFlags, encodeHealthFlags, NO_HEALTH_FLAGS } from '../../../../src/core/wire/health-flags.js';
import { encodeHeartbeatHeader } from '../../../../src/core/wire/heartbeat-header.js';
import { STORAGE_IDS, MembershipBench, makeVersion } from '../bench.js';

const losesLease = (bench: MembershipBench): boolean => localHealthFlags(bench.env, bench.state).losesLease;

function lapsesAt(...moments: number[]): MembershipBench {
  const bench = new MembershipBench();
  for (const at of moments) {
    bench.state.now = at;
    recordLeaseLoss({ env: bench.env, state: bench.state, now: at });
  }
  return bench;
}

describe('a node that repeatedly loses its lease (nodeTimeout 1 s)', () => {
  test.each([
    [[2000, 3000], false],
    [[2000, 3000, 11_999], true],
    [[2000, 3000, 12_000], false],
    // Once a node is flagged as slow, one more lapse within the window keeps it flagged.
    [[2000, 2100, 2200, 12_100], true],
  ])('a node is flagged as slow if it loses its lease too often (losses at %j, flagged: %s)', (moments, is) =>
    expect(losesLease(lapsesAt(...moments))).toBe(is),
  );

  test('a node is no longer flagged as slow after a full observation window without losing its lease, and a wake-up is scheduled for that time', () => {
    const bench = lapsesAt(2000, 2100, 2200);
    expect(healthFlagDeadlines(bench.env, bench.state)).toContain(12_200);
    bench.state.now = 12_199;
    expect(losesLease(bench)).toBe(true);
    bench.state.now = 12_200;
    expect(losesLease(bench)).toBe(false);
  });

  test('a node has the `node-slow` alarm for as long as it is flagged as slow', () => {
    const bench = lapsesAt(1000, 1000, 1000).setTime(1001);
    bench.receiveHeader('beta');
    expect(Object.keys(bench.state.alarms)).toContain('node-slow');
    bench.wakeUntil(11_001);
    expect(Object.keys(bench.state.alarms)).not.toContain('node-slow');
  });
});

describe('a node whose disk accepts no writes', () => {
  test('a node immediately reports a failed disk write in the health flags of its heartbeats', () => {
    const bench = new MembershipBench();
    bench.syncs = false;
    bench.receiveAppend('beta', 1, 1);
    expect(decodeHealthFlags(bench.health.words)).toBe(NO_HEALTH_FLAGS);
    const id = bench.state.storage.pending.at(-1)!.id;
    bench.handleInput({ kind: 'persisted', id, failed: { code: 'EROFS', text: 'read-only file system' } });
    expect(decodeHealthFlags(bench.health.words).cannotStore).toBe(true);
  });

  test('a disk write that hangs for 500 ms is reported like a failed write', () => {
    const bench = new MembershipBench();
    bench.syncs = false;
    bench.receiveAppend('beta', 1, 1);
    const { at } = bench.state.storage.pending[0]!;
    bench.wakeUntil(at + 499);
    expect(decodeHealthFlags(bench.health.words)).toBe(NO_HEALTH_FLAGS);
    bench.wakeUntil(at + 500);
    expect(decodeHealthFlags(bench.health.words).cannotStore).toBe(true);
  });
});

test("a peer's health flags stay in effect until its next heartbeat header arrives", () => {
  const bench = new MembershipBench();
  const header = encodeHeartbeatHeader(
    {
      storageId: STORAGE_IDS['beta']!,
      term: 0,
      role: 'follower',
      version: makeVersion(0, 0),
      leaving: false,
      jobs: {},
    },
    bench.packages,
  );
  const stores = (): boolean => member.buildCoordinatorViewOfNode(bench.env, bench.state, bench.now, 'beta').stores;
  bench.receiveParts('beta', [header, ...encodeHealthFlags({ cannotStore: true, losesLease: false })]);
  expect(stores()).toBe(false);
  bench.receiveParts('beta', []);
  expect(stores()).toBe(false);
  bench.receiveParts('beta', [header]);
  expect(stores()).toBe(true);
});
