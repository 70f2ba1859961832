import { describe, expect, test } from 'vitest';
import type { HealthCheck, Package } from '../../../../src/base/cluster.js';
import { effectivePriority } from '../../../../src/core/health/checks/priority.js';
import { packagePrioritiesStatus } from '../../../../src/core/placement/candidates/priorities.js';
import { whyPrioritiesUndoMove } from '../../../../src/core/placement/policies/failback.js';
import { updatePackageAlarms } from '../../../../src/core/placement/reporting/report.js';
import type { PlacementStageContext } from '../../../../src/core/placement/state.js';
import { decodeCheckReport, encodeCheckReport } from '../../../../src/core/wire/check-report.js';
import { PART_MAX_BYTES } from '../../../../src/core/wire/part.js';
import { failbackText, prioritiesText } from '../../../../src/render/text/priority-text.js';
import { ENGLISH } from '../../../../src/render/wording/english.js';
import { describeReason } from '../../../../src/render/wording/reasons.js';
import { decidePlacementFor, makePackage, makeSnapshot, TCP_CHECK, type SnapshotSetup } from '../snapshots.js';

const weighted = (...weights: number[]) => weights.map((weight) => ({ ...TCP_CHECK, weight }));

/** Each mask has a bit for each failing check, with weights -20 and -10. A null mask means no results yet. */
function setup(masks: (number | null)[], more: Partial<Package> = {}): SnapshotSetup {
  const nodePriorities = { alpha: 110, beta: 100, gamma: 95 };
  const result = (mask: number | null) => ({
    checks: { web: { passes: true, failing: null, failure: 0, ...(mask !== null && { failingWeighted: mask }) } },
  });
  return {
    packages: [makePackage('web', { failback: 'automatic', nodePriorities, checks: weighted(-20, -10), ...more })],
    nodes: Object.fromEntries(Object.keys(nodePriorities).map((node, i) => [node, result(masks[i] ?? null)])),
  };
}

describe('the effective priority', () => {
  test.each([
    [100, [2, -20], [true, true], 102],
    [100, [2, -20], [false, false], 80],
    [100, [2, -20], [null, null], 100],
    [100, [-200], [false], 1],
    [100, [-200, 150], [false, true], 50],
    [250, [20], [true], 254],
    [255, [-20], [false], 255],
  ])('of base %i with the weights %j and the results %j is %i', (base, weights, results, expected) => {
    const checks = weighted(...weights);
    const pkg = makePackage('web', { nodePriorities: { alpha: base }, checks });
    expect(effectivePriority(pkg, 'alpha', (check) => results[checks.findIndex((it) => it === check)]!)).toBe(expected);
  });

  test('ignores a check that runs only on other nodes', () => {
    const checks = [{ ...TCP_CHECK, weight: 10, nodes: ['beta'] }];
    const pkg = makePackage('web', { nodePriorities: { alpha: 100, beta: 100 }, checks });
    expect(['alpha', 'beta'].map((node) => effectivePriority(pkg, node, () => true))).toEqual([100, 110]);
  });
});

describe('placement by priority', () => {
  const onAlpha = { placements: ['web@alpha'] };
  const onBeta = { placements: ['web@beta'] };
  const worn = { moves: { web: [99_000, 99_100, 99_200] } };
  const pinned = { overrides: { packages: { web: { at: 'beta' } } } };
  test.each<[string, SnapshotSetup, string]>([
    ['an equal priority moves nothing', { ...setup([2, 0, 0]), ...onAlpha }, 'alpha settled'],
    ['a lower priority causes a failover', { ...setup([1, 0, 0]), ...onAlpha }, 'beta check-failed'],
    ['the highest priority wins', { ...setup([1, 2, 0]), ...onAlpha }, 'gamma check-failed'],
    ['a shared fault moves nothing', { ...setup([1, 1, 1]), ...onAlpha }, 'alpha settled'],
    ['a brief lead moves nothing', { ...setup([1, 0, 0]), ...onAlpha, young: /outranked/ }, 'alpha settled'],
    ['an unknown standby outranks nothing', { ...setup([1, null, null]), ...onAlpha }, 'alpha settled'],
    ['an unknown active node is not outranked', { ...setup([0, null, 0]), ...onBeta }, 'beta settled'],
    ['manual failback moves nothing', { ...setup([3, 0, 0], { failback: 'manual' }), ...onAlpha }, 'alpha settled'],
    ['a recovered node causes a failback', { ...setup([0, 0, 0]), ...onBeta }, 'alpha failback'],
    ['a shared fault leaves a failback a failback', { ...setup([1, 1, 1]), ...onBeta }, 'alpha failback'],
    ['the delay holds a failback', { ...setup([0, 0, 0]), ...onBeta, young: /home-fit/ }, 'beta settled'],
    ['the delay holds no failover', { ...setup([0, 2, 0]), ...onBeta, young: /home-fit/ }, 'alpha check-failed'],
    ['movesMax holds a failback', { ...setup([0, 0, 0]), ...onBeta, ...worn }, 'beta settled'],
    ['movesMax holds no failover', { ...setup([0, 2, 0]), ...onBeta, ...worn }, 'alpha check-failed'],
    ['a manual move holds a failback', { ...setup([0, 0, 0]), ...onBeta, ...pinned }, 'beta settled'],
    ['a manual move holds no failover', { ...setup([0, 2, 0]), ...onBeta, ...pinned }, 'alpha check-failed'],
    ['the first placement follows the weights', setup([1, 2, 0], { failback: 'manual' }), 'gamma first-placement'],
    ['the first placement waits for results', { ...setup([1, null, 0]), young: /unknown/ }, 'as-is never-placed'],
    ['but not for a node that cannot win', { ...setup([0, null, 0]), young: /unknown/ }, 'alpha first-placement'],
  ])('%s', (_, given, expected) => {
    const verdict = decidePlacementFor(given).verdicts['web']!;
    expect(`${verdict.to === 'node' ? verdict.node : verdict.to} ${verdict.cause}`).toBe(expected);
  });

  test('the wait before the first placement raises no alarm, because keepalived may be serving the addresses', () => {
    const waiting = { ...setup([1, null, 0]), young: /unknown/ };
    const env = { cluster: { packages: [] }, self: { name: 'alpha' }, jobs: {}, wording: ENGLISH };
    const context = {
      env,
      state: { alarms: {}, seen: {} },
      membership: { peers: {} },
      now: 0,
      out: [],
    } as unknown as PlacementStageContext;
    updatePackageAlarms(context, makeSnapshot(waiting), decidePlacementFor(waiting));
    expect(context.state.alarms).toEqual({});
    const overdue = setup([1, null, 0]);
    updatePackageAlarms(context, makeSnapshot(overdue), decidePlacementFor(overdue));
    expect(Object.keys(context.state.alarms)).toEqual(['package-down web']);
  });

  test('a suspended failback is explained', () => {
    const { failback } = decidePlacementFor({ ...setup([0, 0, 0]), ...onBeta, ...worn }).verdicts['web']!;
    expect(failbackText({ ...failback!, remainingMs: 0, suspended: describeReason(failback!.suspended!) })).toBe(
      'to alpha is suspended: the package has reached movesMax (3)',
    );
  });

  test('a manual move is refused only if a failover would undo it', () => {
    const snapshot = makeSnapshot({ ...setup([0, 1, 0]), ...onAlpha });
    const why = (to: string) =>
      whyPrioritiesUndoMove(snapshot, snapshot.clusterState.orders, snapshot.packages[0]!, to);
    expect(describeReason(why('beta')!)).toContain(
      'alpha has a higher priority (110) than beta (80), where the weighted health check',
    );
    expect(why('gamma')).toBeNull();
  });

  test.each<[string, HealthCheck['target'], number, boolean]>([
    ['a command that has passed', { kind: 'command', command: ['/bin/check'] }, 0, true],
    ['a command that has never passed', { kind: 'command', command: ['/bin/check'] }, 1, false],
    ['a process that has never run', { kind: 'process', name: 'varnishd' }, 1, false],
    ['a port that has never been open', TCP_CHECK.target, 1, true],
  ])('the failure of %s shows an outage or not', (_, target, neverPassed, isOutage) => {
    const pkg = makePackage('web', { nodePriorities: { alpha: 100 }, checks: [{ ...TCP_CHECK, target, weight: 2 }] });
    const web = { passes: true, failing: null, failure: 0, failingWeighted: 1, neverPassed };
    const { alpha } = packagePrioritiesStatus(
      { nodes: { alpha: { health: 'alive', checks: { web } } }, wording: ENGLISH },
      pkg,
    )!;
    expect([alpha!.serviceFails !== undefined, alpha!.isServiceUnverified ?? false]).toEqual([isOutage, !isOutage]);
  });

  test('the status names the failing checks', () => {
    const snapshot = makeSnapshot(setup([1, 0, null]));
    expect(prioritiesText(packagePrioritiesStatus(snapshot, snapshot.packages[0]!)!)).toBe(
      'alpha 90 (base 110; tcp 80 with weight -20 fails), beta 100, gamma unknown (base 95)',
    );
  });
});

describe('a check report', () => {
  const plain = { passes: true, failing: null, failure: 7 };

  test('without weighted checks keeps its format', () => {
    expect(encodeCheckReport({ first: 0, packages: [plain] })).toEqual({
      kind: 6,
      bytes: Uint8Array.of(0, 0, 1, 0, 0, 0, 7),
    });
  });

  test('of 100 packages with and without weighted checks fits into one part', () => {
    const kinds = [plain, { ...plain, failingWeighted: 0 }, { ...plain, failingWeighted: 2 ** 23 - 1 }];
    const report = { first: 400, packages: Array.from({ length: 100 }, (_, i) => kinds[i % 3]!) };
    const { kind, bytes } = encodeCheckReport(report);
    expect(bytes.length).toBeLessThanOrEqual(PART_MAX_BYTES);
    expect(decodeCheckReport(bytes, kind)).toEqual(report);
    expect(decodeCheckReport(bytes.subarray(1), kind)).toBeNull();
  });
});
