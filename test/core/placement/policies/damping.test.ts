import { describe, expect, test } from 'vitest';
import type { Package } from '../../../../src/base/cluster.js';
import type { RecentFailoverSeries } from '../../../../src/core/membership/replication/cluster-state.js';
import { decidePlacements } from '../../../../src/core/placement/decision.js';
import { trackFailoverCounts, withUpdatedFailoverCounts } from '../../../../src/core/placement/policies/damping.js';
import { updatePackageAlarms } from '../../../../src/core/placement/reporting/report.js';
import type { PlacementStageContext, NodeSnapshot } from '../../../../src/core/placement/state.js';
import { ENGLISH } from '../../../../src/render/wording/english.js';
import {
  TCP_CHECK,
  decidePlacementFor,
  SAMPLE_EPOCH,
  makePackage,
  PROGRAM,
  makeSnapshot,
  formatPlacementChanges,
  type SnapshotSetup,
} from '../snapshots.js';

const NOW = 1_000_000;
const withProgram = (more: Partial<Package> = {}): Package[] => [
  makePackage('web', { resources: [...makePackage('web').resources, PROGRAM], exclusive: false, ...more }),
];

/** The package has failed over `count` times, the last time `agoMs` ago. */
function after(agoMs: number, failovers: Partial<RecentFailoverSeries> = {}): SnapshotSetup {
  const { count = 4, kind = 'service', backOffMs = 8000 } = failovers;
  return {
    now: NOW,
    overrides: { packages: { web: { failovers: { count, kind, backOffMs } } } },
    failovers: { web: { count, resets: 0, at: NOW - agoMs } },
    moves: { web: Array.from({ length: count }, () => NOW - agoMs) },
  };
}

const alphaDied: SnapshotSetup = { placements: ['web@alpha'], released: ['web'], nodes: { alpha: { health: 'lost' } } };
const failed: Partial<NodeSnapshot> = {
  jobs: { web: { state: 'halted', epoch: SAMPLE_EPOCH, held: false, failure: 'here' } },
};
const failedOn = (holder: string, ...others: string[]): SnapshotSetup => ({
  packages: withProgram(),
  placements: [`web@${holder} halt`],
  released: ['web'],
  nodes: Object.fromEntries([holder, ...others].map((node) => [node, failed])),
});

describe('failover damping', () => {
  test.each<[string, SnapshotSetup, string[]]>([
    [
      'of an address-only package leaves a dead node immediately',
      { ...alphaDied, ...after(0, { kind: 'node' }) },
      ['web@beta'],
    ],
    [
      'of a package with programs waits for the back-off after repeated node failures',
      { ...alphaDied, ...after(7999, { kind: 'node' }), packages: withProgram() },
      [],
    ],
    [
      'of a package with programs proceeds once the back-off has passed',
      { ...alphaDied, ...after(8000, { kind: 'node' }), packages: withProgram() },
      ['web@beta'],
    ],
    [
      'from a dead node is not delayed by earlier program crashes',
      { ...alphaDied, ...after(0), packages: withProgram() },
      ['web@beta'],
    ],
    ['after a crash waits for the back-off', { ...failedOn('alpha'), ...after(7999) }, []],
    ['after a crash proceeds once the back-off has passed', { ...failedOn('alpha'), ...after(8000) }, ['web@beta']],
    ['prefers a node that is not banned', failedOn('alpha', 'beta'), ['web@gamma']],
    ['retries banned nodes in turn', failedOn('beta', 'alpha', 'gamma'), ['web@gamma']],
    ['retries the only node', { ...failedOn('alpha'), packages: withProgram({ nodes: ['alpha'] }) }, ['web@alpha']],
    [
      'policy of manual retries the package on the same node',
      { ...failedOn('alpha'), packages: withProgram({ failover: 'manual' }) },
      ['web@alpha'],
    ],
    [
      'stops at stopAfterMoves',
      { ...alphaDied, ...after(599_999), packages: [makePackage('web', { stopAfterMoves: 4 })] },
      [],
    ],
    [
      'resumes after movesWindow',
      { ...alphaDied, ...after(600_000), packages: [makePackage('web', { stopAfterMoves: 4 })] },
      ['web@beta'],
    ],
    [
      'happens below stopAfterMoves',
      { ...alphaDied, ...after(0), packages: [makePackage('web', { stopAfterMoves: 5 })] },
      ['web@beta'],
    ],
  ])('repeated failovers are delayed by a back-off only where that helps: a failover %s', (_, setup, change) => {
    expect(formatPlacementChanges(decidePlacementFor(setup))).toEqual(change);
  });

  test('a delayed failover raises an alarm with the time of the next attempt and the command to retry immediately', () => {
    expect(decidePlacementFor({ ...failedOn('alpha'), ...after(2500) }).verdicts['web']).toMatchObject({
      alarm: 'too-many-moves',
      delay: { code: 'failover-delayed', package: 'web', attempts: 4, to: 'beta', seconds: 6 },
    });
  });

  test('a delayed failover raises one alarm about the delay and another about the failure', () => {
    const setup = { ...failedOn('alpha'), ...after(2500) };
    const context = {
      env: { cluster: makeSnapshot(setup), self: { name: 'alpha' }, jobs: {}, wording: ENGLISH },
      state: { alarms: {}, seen: {} },
      membership: { peers: {} },
      now: NOW,
      out: [],
    } as unknown as PlacementStageContext;
    updatePackageAlarms(context, makeSnapshot(setup), decidePlacementFor(setup));
    const { alarms } = context.state;
    expect(alarms['too-many-moves web']?.text).toMatch(/^web .* is waiting for its next start: failover is delayed/);
    expect(alarms['package-down web']?.text).toMatch(/^web .* is down: .*failed on alpha/);
  });

  test('after a failed health check, a package may fail over to a node that an earlier failure had ruled out, if the check passes there', () => {
    const nodes = {
      alpha: { checks: { web: { passes: false, failing: 0, failure: 1 } } },
      beta: { ...failed, checks: { web: { passes: true, failing: null, failure: 1 } } },
    };
    const setup = {
      packages: withProgram({ checks: [TCP_CHECK] }),
      placements: ['web@alpha halt'],
      released: ['web'],
      nodes,
    };
    expect(formatPlacementChanges(decidePlacementFor(setup))).toEqual(['web@beta']);
  });
});

describe('the failover back-off', () => {
  function next(setup: SnapshotSetup): RecentFailoverSeries | undefined {
    const seen = makeSnapshot(setup);
    const { verdicts, change } = decidePlacements(seen, seen.clusterState.orders);
    return withUpdatedFailoverCounts(seen, seen.clusterState.orders, verdicts, change).packages['web']?.failovers;
  }

  test.each<[string, SnapshotSetup, RecentFailoverSeries | undefined]>([
    ['starts at one second', failedOn('alpha'), { count: 1, kind: 'service', backOffMs: 1000 }],
    [
      'doubles with each failover',
      { ...failedOn('alpha'), ...after(8000) },
      { count: 5, kind: 'service', backOffMs: 16_000 },
    ],
    [
      'is capped at one minute',
      { ...failedOn('alpha'), ...after(32_000, { backOffMs: 32_000 }) },
      { count: 5, kind: 'service', backOffMs: 60_000 },
    ],
    [
      'resets after the package has been stable for a minute',
      { ...failedOn('alpha'), ...after(68_000) },
      { count: 5, kind: 'service', backOffMs: 1000 },
    ],
    ['is not recorded when addresses leave a dead node', alphaDied, undefined],
    ['is forgotten after movesWindow', { placements: ['web@alpha'], ...after(600_000) }, undefined],
    [
      'is cleared by an administrator’s move',
      { ...failedOn('alpha'), ...after(0), requestedNodes: { web: 'beta' } },
      undefined,
    ],
  ])('the delay between repeated failovers of a package %s', (_, setup, failovers) => {
    expect(next(setup)).toEqual(failovers);
  });
});

test.each(['failovers', 'probeFailovers'] as const)(
  'L6: a discarded proposal does not start the back-off of %s',
  (series) => {
    const state = {} as PlacementStageContext['state'];
    const proposed = { web: { [series]: { count: 1, kind: 'node', backOffMs: 1000 } } };
    const track = (now: number, orders: typeof proposed | Record<string, never>): void =>
      trackFailoverCounts({ state, now } as PlacementStageContext, orders);
    track(1000, proposed);
    track(2000, {});
    track(5000, proposed);
    track(5500, proposed);
    expect(state[series]).toMatchObject({ web: { count: 1, at: 5000 } });
  },
);
