/** Tests when a group leaves a node for the sake of a dependent. The timers run as they do in the daemon. */

import { describe, expect, test } from 'vitest';
import type { Package } from '../../../../src/base/cluster.js';
import { decidePlacements } from '../../../../src/core/placement/decision.js';
import type { NodeSnapshot } from '../../../../src/core/placement/state.js';
import { makePackage, makeSnapshot, placementChangesFor, PROGRAM, type SnapshotSetup } from '../snapshots.js';

const JOBS = {
  running: { state: 'running', epoch: null, held: true },
  starting: { state: 'starting', epoch: null, held: true },
  stopping: { state: 'halting', epoch: null, held: true, failure: 'here' },
  failed: { state: 'halted', epoch: null, held: false, failure: 'here' },
} satisfies NodeSnapshot['jobs'];

/** The state of the package `app`, and the number of seconds for which it lasts. */
type Phase = [keyof typeof JOBS, number];

const member = (name: string, dependsOn: string[] = []): Package =>
  makePackage(name, { nodes: ['alpha', 'beta'], dependsOn, resources: [{ ...PROGRAM, timeoutMs: 60_000 }] });
/** Groups are cached for each package object, so every configuration needs its own objects. */
const pair = (): Package[] => [member('db'), member('app', ['db'])];
const CHOSEN = { packages: { db: { at: 'alpha' } } };
/** The failures of `app` have banned it from alpha. */
const BANNED = { 'app@alpha': Infinity };

/**
 * Plays the phases on alpha, where all other packages keep running. Returns the second in which the group is first told to
 * leave, with the dependencies that are told so, or null if it stays. The node timeout is one second.
 */
function firstMove(phases: Phase[], setup: SnapshotSetup = {}): { second: number; names: string[] } | null {
  const { packages = pair() } = setup;
  const others = packages.map(({ name }) => name).filter((name) => name !== 'app');
  const states = phases.flatMap(([state, seconds]) => Array.from({ length: seconds }, () => state));
  let since: Record<string, number> = {};
  for (const [second, state] of states.entries()) {
    const now = second * 1000;
    const jobs = { ...Object.fromEntries(others.map((name) => [name, JOBS.running])), app: JOBS[state] };
    const isStopped = state === 'failed' || state === 'stopping';
    const placements = [...others.map((name) => `${name}@alpha`), isStopped ? 'app@alpha halt' : 'app@alpha'];
    const snapshot = makeSnapshot({
      failed: BANNED,
      ...setup,
      now,
      packages,
      placements,
      nodes: { ...setup.nodes, alpha: { jobs } },
    });
    const earlier = since;
    const asked: Record<string, number> = {};
    const lasts = (timer: string, forMs: number): boolean => now >= (asked[timer] ??= earlier[timer] ?? now) + forMs;
    const memory = { ...snapshot.memory, since: earlier };
    const { verdicts } = decidePlacements({ ...snapshot, memory, lasts }, snapshot.clusterState.orders);
    const names = others.filter((name) => verdicts[name]!.cause === 'rallies');
    if (names.length > 0) return { second, names };
    since = asked;
  }
  return null;
}

const repeated = (times: number, ...phases: Phase[]): Phase[] => Array.from({ length: times }, () => phases).flat();

describe('on a node that no operator chose', () => {
  test.each<{ why: string; phases: Phase[]; second: number | undefined }>([
    { why: 'a wait of five node timeouts moves the group', phases: [['failed', 10]], second: 5 },
    { why: 'shorter waits do not add up', phases: repeated(5, ['failed', 4], ['starting', 4]), second: undefined },
    {
      why: 'a start that hangs moves the group as soon as it has timed out',
      phases: [
        ['failed', 1],
        ['starting', 60],
        ['failed', 1],
      ],
      second: 61,
    },
  ])('$why', ({ phases, second }) => expect(firstMove(phases)?.second).toBe(second));
});

describe('on a node that an operator chose', () => {
  test.each<{ why: string; phases: Phase[]; second: number | undefined }>([
    { why: 'the group moves after a whole start timeout', phases: [['failed', 90]], second: 60 },
    {
      why: 'a slow stop does not count',
      phases: [
        ['stopping', 20],
        ['failed', 90],
      ],
      second: 80,
    },
    { why: 'brief runs do not reset the time', phases: repeated(9, ['failed', 8], ['running', 2]), second: 65 },
    { why: 'prompt restarts move nothing', phases: repeated(9, ['failed', 2], ['running', 20]), second: undefined },
    {
      why: 'a repair within the start timeout keeps the group',
      phases: [
        ['failed', 59],
        ['running', 120],
      ],
      second: undefined,
    },
    {
      why: 'the time begins anew after a run of a start timeout',
      phases: [
        ['failed', 30],
        ['running', 70],
        ['failed', 90],
      ],
      second: 160,
    },
    { why: 'a slow start without a failure moves nothing', phases: [['starting', 90]], second: undefined },
  ])('$why', ({ phases, second }) => expect(firstMove(phases, { overrides: CHOSEN })?.second).toBe(second));

  test.each<SnapshotSetup & { why: string }>([
    { why: 'another application works', packages: [...pair(), member('web', ['db'])] },
    { why: 'the other node is lost', nodes: { beta: { health: 'lost' } } },
    { why: 'the application is banned from the other node too', failed: { ...BANNED, 'app@beta': Infinity } },
  ])('the group stays if $why', (setup) =>
    expect(firstMove([['failed', 90]], { ...setup, overrides: CHOSEN })).toBeNull(),
  );

  test('a running database in the middle of a chain does not hold the group', () => {
    const packages = [member('fs'), member('db', ['fs']), member('app', ['db'])];
    const orders = { packages: { fs: { at: 'alpha' } } };
    expect(firstMove([['failed', 90]], { packages, overrides: orders })).toEqual({ second: 60, names: ['fs'] });
  });

  test('the choice for one dependency also holds the other until the start timeout', () => {
    const packages = [member('fs'), member('db'), member('app', ['fs', 'db'])];
    expect(firstMove([['failed', 90]], { packages, overrides: CHOSEN })?.second).toBe(60);
  });
});

test.each([
  { why: 'it fails back if no node was chosen', db: 'db@beta', orders: {}, expected: true },
  {
    why: 'the choice for the other dependency holds it',
    db: 'db@beta',
    orders: { db: { at: 'beta' } },
    expected: false,
  },
  {
    why: 'the choice for a halted dependency does not hold it',
    db: 'db@beta halt',
    orders: { db: { at: 'beta', halted: true } },
    expected: true,
  },
])('a dependency with automatic failback: $why', ({ db, orders, expected }) => {
  const packages: Package[] = [{ ...member('fs'), failback: 'automatic' }, member('db'), member('app', ['fs', 'db'])];
  const changes = placementChangesFor({
    packages,
    placements: ['fs@beta', db],
    overrides: { packages: { ...orders, app: { halted: true } } },
  });
  expect(changes.includes('fs@beta halt')).toBe(expected);
});
