import { describe, expect, test } from 'vitest';
import { decodeHealthFlags, encodeHealthFlags, NO_HEALTH_FLAGS } from '../../../../src/core/wire/health-flags.js';
import { encodeHeartbeatHeader } from '../../../../src/core/wire/heartbeat-header.js';
import {
  localHealthFlags,
  healthFlagDeadlines,
  recordLeaseLoss,
} from '../../../../src/core/membership/peers/node-fitness.js';
import * as member from '../../../../src/core/membership/member.js';
import { STORAGE_IDS, MembershipBench, makeVersion } from '../bench.js';

const losesLease = (stand: MembershipBench): boolean => localHealthFlags(stand.env, stand.state).losesLease;

function lapsesAt(...moments: number[]): MembershipBench {
  const stand = new MembershipBench();
  for (const at of moments) {
    stand.state.now = at;
    recordLeaseLoss({ env: stand.env, state: stand.state, now: at });
  }
  return stand;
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
    const stand = lapsesAt(2000, 2100, 2200);
    expect(healthFlagDeadlines(stand.env, stand.state)).toContain(12_200);
    stand.state.now = 12_199;
    expect(losesLease(stand)).toBe(true);
    stand.state.now = 12_200;
    expect(losesLease(stand)).toBe(false);
  });

  test('a node has the `node-slow` alarm for as long as it is flagged as slow', () => {
    const stand = lapsesAt(1000, 1000, 1000).setTime(1001);
    stand.receiveHeader('beta');
    expect(Object.keys(stand.state.alarms)).toContain('node-slow');
    stand.wakeUntil(11_001);
    expect(Object.keys(stand.state.alarms)).not.toContain('node-slow');
  });
});

describe('a node whose disk accepts no writes', () => {
  test('a node immediately reports a failed disk write in the health flags of its heartbeats', () => {
    const stand = new MembershipBench();
    stand.syncs = false;
    stand.receiveAppend('beta', 1, 1);
    expect(decodeHealthFlags(stand.health.words)).toBe(NO_HEALTH_FLAGS);
    const id = stand.state.storing.at(-1)!.id;
    stand.handleInput({ kind: 'persisted', id, failed: { code: 'EROFS', text: 'read-only file system' } });
    expect(decodeHealthFlags(stand.health.words).cannotStore).toBe(true);
  });

  test('a disk write that hangs for 500 ms is reported like a failed write', () => {
    const stand = new MembershipBench();
    stand.syncs = false;
    stand.receiveAppend('beta', 1, 1);
    const { at } = stand.state.storing[0]!;
    stand.wakeUntil(at + 499);
    expect(decodeHealthFlags(stand.health.words)).toBe(NO_HEALTH_FLAGS);
    stand.wakeUntil(at + 500);
    expect(decodeHealthFlags(stand.health.words).cannotStore).toBe(true);
  });
});

test("a peer's health flags stay in effect until its next heartbeat header arrives", () => {
  const stand = new MembershipBench();
  const header = encodeHeartbeatHeader(
    {
      storageId: STORAGE_IDS['beta']!,
      term: 0,
      role: 'follower',
      version: makeVersion(0, 0),
      leaving: false,
      jobs: {},
    },
    stand.packages,
  );
  const stores = (): boolean => member.buildCoordinatorViewOfNode(stand.env, stand.state, stand.now, 'beta').stores;
  stand.receiveParts('beta', [header, ...encodeHealthFlags({ cannotStore: true, losesLease: false })]);
  expect(stores()).toBe(false);
  stand.receiveParts('beta', []);
  expect(stores()).toBe(false);
  stand.receiveParts('beta', [header]);
  expect(stores()).toBe(true);
});
