/** Tests the prediction of what would happen if a package's node died now, which lets monitoring warn in advance. */

import { describe, expect, it } from 'vitest';
import { predictFailoverReadiness } from '../../../../src/core/placement/reporting/failover-readiness.js';
import { describeReasonWithAdvice } from '../../../../src/render/wording/reasons.js';
import { makePackage, makeSnapshot, type SnapshotSetup } from '../snapshots.js';

const PAIR = [makePackage('web', { nodes: ['alpha', 'beta'] })];
const TWO_NODES = { packages: PAIR, placements: ['web@alpha'] } satisfies SnapshotSetup;

/** Returns `ok`, the reason why no standby is ready, or `-` if the configuration gives the package no standby. */
function placeOf(setup: SnapshotSetup, name = 'web', isLast = false): string {
  const found = predictFailoverReadiness(makeSnapshot(setup), () => isLast)[name];
  if (found === undefined) return '-';
  return found.ok ? 'ok' : found.blockers.map(describeReasonWithAdvice).join('; ');
}

describe('standby readiness', () => {
  it.each<[string, SnapshotSetup, string]>([
    ['both nodes are healthy', TWO_NODES, 'ok'],
    [
      'the standby is halted',
      { ...TWO_NODES, overrides: { haltedNodes: ['beta'] } },
      'an operator took beta out of service',
    ],
    [
      'the standby is removed',
      { ...TWO_NODES, overrides: { removedNodes: ['beta'] } },
      'beta was removed from the cluster',
    ],
    ['the standby is offline', { ...TWO_NODES, nodes: { beta: { health: 'lost' } } }, 'beta is offline'],
    [
      'the standby cannot write its state',
      { ...TWO_NODES, nodes: { beta: { stores: false } } },
      'beta cannot write to its state directory',
    ],
    [
      'the network of the standby is down',
      { ...TWO_NODES, nodes: { beta: { nets: { public: false } } } },
      'network public is down on beta',
    ],
    [
      'an operator disabled the package',
      { ...TWO_NODES, overrides: { packages: { web: { enabled: false } } } },
      'the package is disabled',
    ],
    ['one of two standbys is halted', { placements: ['web@alpha'], overrides: { haltedNodes: ['beta'] } }, 'ok'],
    [
      'stopAfterMoves is reached',
      {
        ...TWO_NODES,
        packages: [makePackage('web', { nodes: ['alpha', 'beta'], stopAfterMoves: 3 })],
        overrides: { packages: { web: { failovers: { count: 3, kind: 'node', backOffMs: 0 } } } },
      },
      'automatic failover has stopped, because the package has reached its limit of failovers (stopAfterMoves: 3)',
    ],
    ['movesMax is used up', { ...TWO_NODES, moves: { web: [99_000, 99_100, 99_200] } }, 'ok'],
    [
      'the package is configured with only one node',
      { packages: [makePackage('web', { nodes: ['alpha'] })], placements: ['web@alpha'] },
      '-',
    ],
    [
      'the package is configured with failover never',
      { ...TWO_NODES, packages: [makePackage('web', { failover: 'never' })] },
      '-',
    ],
    [
      'the configuration disables the package',
      { ...TWO_NODES, packages: [makePackage('web', { enabled: false })] },
      '-',
    ],
    ['the package is not running', { packages: PAIR, placements: ['web@alpha halt'] }, '-'],
    [
      'failover is manual and the standby is halted',
      {
        ...TWO_NODES,
        packages: [makePackage('web', { nodes: ['alpha', 'beta'], failover: 'manual' })],
        overrides: { haltedNodes: ['beta'] },
      },
      'an operator took beta out of service',
    ],
  ])(
    'the failover prediction names the standby node that would take over, or the reason why none can, when %s',
    (_, setup, expected) => expect(placeOf(setup)).toBe(expected),
  );

  it('no standby node is reported as ready if the cluster would lose its quorum along with the active node', () => {
    expect(placeOf(TWO_NODES, 'web', true)).toBe('the cluster would have no quorum without alpha');
    expect(
      placeOf({ packages: [makePackage('web', { nodes: ['alpha'] })], placements: ['web@alpha'] }, 'web', true),
    ).toBe('-');
  });

  it('all packages of a node must fit on the standby nodes together', () => {
    const packages = [makePackage('web', { weight: 6 }), makePackage('mail', { weight: 6 })];
    const setup: SnapshotSetup = {
      packages,
      placements: ['web@alpha', 'mail@alpha'],
      capacities: { alpha: 20, beta: 10, gamma: 10 },
    };
    expect([placeOf(setup), placeOf(setup, 'mail')]).toEqual(['ok', 'ok']);
    const halted: SnapshotSetup = { ...setup, overrides: { haltedNodes: ['gamma'] } };
    expect([placeOf(halted), placeOf(halted, 'mail')]).toEqual([
      'ok',
      expect.stringMatching(/^beta has a capacity.*; an operator took gamma out/),
    ]);
    const small: SnapshotSetup = { ...setup, capacities: { alpha: 20, beta: 10, gamma: 5 } };
    expect([placeOf(small), placeOf(small, 'mail')]).toEqual([
      'ok',
      expect.stringMatching(/^beta has a capacity.*; gamma has/),
    ]);
  });

  describe.each([
    { lack: 'capacity', keys: { weight: 6 }, code: 'no-capacity' },
    { lack: 'an exclusion', keys: { excludes: ['web'] }, code: 'excluded' },
  ])('if the only standby refuses a package because of $lack', ({ keys, code }) => {
    const predict = (batch: object, web: object = {}) => {
      const packages = [
        makePackage('web', { nodes: ['alpha', 'beta'], weight: 6, priority: 1, ...web }),
        makePackage('batch', { nodes: ['beta', 'alpha'], ...keys, ...batch }),
      ];
      const setup = { packages, placements: ['web@alpha', 'batch@beta'], capacities: { alpha: 10, beta: 10 } };
      return predictFailoverReadiness(makeSnapshot(setup), () => false);
    };

    it('the package is not ready', () => expect(predict({})['web']).toMatchObject({ ok: false, blockers: [{ code }] }));

    it('it is ready if the other package can move on', () =>
      expect(predict({ nodes: ['beta', 'gamma'] })['web']).toEqual({ ok: true, blockers: [] }));

    it('it is ready if the other package gives way, about which nothing is said', () =>
      expect(predict({ givesWay: true })).toEqual({ web: { ok: true, blockers: [] } }));
  });

  it('a dependent package is predicted to fail over with its dependency, or to stay down with it', () => {
    const packages = [
      makePackage('store', { nodes: ['alpha', 'beta'] }),
      makePackage('web', { nodes: ['alpha', 'beta'], dependsOn: ['store'] }),
    ];
    const setup: SnapshotSetup = { packages, placements: ['store@alpha', 'web@alpha'] };
    expect([placeOf(setup, 'store'), placeOf(setup)]).toEqual(['ok', 'ok']);
    const halted: SnapshotSetup = { ...setup, overrides: { haltedNodes: ['beta'] } };
    expect([placeOf(halted, 'store'), placeOf(halted)]).toEqual([
      'an operator took beta out of service',
      'it depends on store, which would stay down',
    ]);
  });
});

it.each([
  { why: 'the only standby lacks it', nodes: ['alpha', 'beta'], lacking: ['beta'], ok: false },
  { why: 'only the active node lacks it', nodes: ['alpha', 'beta'], lacking: ['alpha'], ok: true },
  { why: 'the second standby has it', nodes: ['alpha', 'beta', 'gamma'], lacking: ['beta'], ok: true },
  { why: 'both standbys lack it', nodes: ['alpha', 'beta', 'gamma'], lacking: ['beta', 'gamma'], ok: false },
])('a prerequisite decides whether a package and its dependent are ready: $why', ({ nodes, lacking, ok }) => {
  const packages = [makePackage('web', { nodes }), makePackage('app', { nodes, dependsOn: ['web'] })];
  const snapshot = makeSnapshot({ packages, placements: ['web@alpha', 'app@alpha'] });
  const web = Object.fromEntries(
    nodes.map((node) => [node, { 'the user www': lacking.includes(node) ? null : '33:33' }]),
  );
  snapshot.memory.prerequisites = { of: { web }, sayAt: 0 };
  expect(predictFailoverReadiness(snapshot, () => false)).toMatchObject({
    web: { ok, blockers: ok ? [] : [{ code: 'prerequisite-missing', node: 'beta' }] },
    app: { ok },
  });
});
