/** Tests that failed readiness tests prevent voluntary moves, and never a failover. */

import { describe, expect, test } from 'vitest';
import { decidePlacements } from '../../../src/core/placement/decision.js';
import { planRequest } from '../../../src/core/placement/requests/request-planning.js';
import type { NodeSnapshot } from '../../../src/core/placement/state.js';
import type { ClusterRequest } from '../../../src/core/request.js';
import {
  decodeHealthFlags,
  encodeHealthFlags,
  NO_HEALTH_FLAGS,
  READINESS_TESTS,
} from '../../../src/core/wire/health-flags.js';
import { decidePlacementFor, makePackage, makeSnapshot, TCP_CHECK, type SnapshotSetup } from './snapshots.js';

type Fault = Partial<NodeSnapshot>;

const web = makePackage('web', { nodes: ['beta', 'alpha'], failback: 'automatic', checks: [TCP_CHECK] });
const passing: Fault = { checks: { web: { passes: true, failing: null, failure: 1 } } };
const failing: Fault = { checks: { web: { passes: false, failing: 0, failure: 1 } } };
const noRoute: Fault = { failedTests: ['ipv4-route'] };
const halt = { ask: 'node-halt', node: 'alpha' } as const;
const move = { ask: 'package-move', package: 'web' } as const;

const pair = (beta: Fault, alpha: Fault = {}): SnapshotSetup => ({
  packages: [web],
  placements: ['web@alpha'],
  nodes: { alpha, beta: { ...passing, ...beta } },
});
const plan = (setup: SnapshotSetup, request: ClusterRequest) =>
  planRequest(makeSnapshot(setup), { node: request.ask === 'takeover' ? 'beta' : 'alpha', request, at: {} });
const refusal = (text: string) => ({ code: 'no-destination', refused: expect.stringMatching(text) as string });
const verdict = (setup: SnapshotSetup) => decidePlacementFor(setup).verdicts['web'];

describe.each<[string, Fault]>([
  ['health check .* fails on beta', failing],
  ['beta cannot write to its state directory', { failedTests: ['disk'] }],
  ['IPv4 default route does not work on beta', noRoute],
])('a standby that is not ready: %s', (reason, fault) => {
  test.each([halt, move, { ask: 'surrender' }, { ask: 'takeover', node: 'alpha' }] as const)(
    '$ask needs --force',
    (request) => {
      expect(plan(pair(fault), request)).toEqual(refusal(`${reason}.*--force`));
      expect(plan(pair(fault), { ...request, force: true })).toHaveProperty('plan');
    },
  );

  test('a failback waits', () => expect(verdict(pair(fault))).toMatchObject({ node: 'alpha' }));

  test.each<Fault>([{ health: 'lost' }, { leaving: true }, { nets: { public: false } }])(
    'it is the last resort after %j',
    (alpha) => expect(verdict(pair(fault, alpha))).toMatchObject({ node: 'beta' }),
  );
});

test.each<[string, SnapshotSetup]>([
  ['tests that the package does not need', pair({ failedTests: ['ipv6-route', 'provider', 'arbiter'] })],
  ['a router that fails for both nodes', pair(noRoute, noRoute)],
  ['a failed test when the service is already down', pair(noRoute, failing)],
])('no move is prevented by %s', (_, setup) => {
  expect(verdict(setup)).toMatchObject({ node: 'beta' });
  for (const request of [halt, move]) expect(plan(setup, request)).toHaveProperty('plan');
});

test('a failover prefers a ready node to an earlier one in the list', () => {
  const nodes = { alpha: { health: 'lost' as const }, beta: noRoute };
  expect(verdict({ placements: ['web@alpha'], nodes })).toMatchObject({ node: 'gamma' });
});

test('a missing prerequisite prevents a move', () => {
  const snapshot = makeSnapshot(pair({}));
  snapshot.memory.prerequisites = { of: { web: { beta: { 'the user www': null } } }, sayAt: 0 };
  expect(planRequest(snapshot, { node: 'alpha', request: move, at: {} })).toEqual(refusal('www is missing'));
});

test('an offline standby prevents a halt, and no move to it can be forced', () => {
  const setup = pair({ health: 'lost' });
  expect(plan(setup, halt)).toEqual(refusal('beta is offline.*--force'));
  for (const force of [false, true]) expect(plan(setup, { ...move, force })).toEqual(refusal('beta is offline$'));
});

test.each<SnapshotSetup>([
  { overrides: { haltedNodes: ['beta'] } },
  { capacities: { beta: 1 }, packages: [{ ...web, weight: 2 }] },
  { packages: [{ ...web, nodes: ['alpha'] }] },
])('a halt stops a package that is meant to have no standby (%#)', (setup) => {
  expect(plan({ ...pair({}), ...setup }, halt)).toMatchObject({
    plan: { text: expect.stringContaining('web is down') as string },
  });
});

test.each(READINESS_TESTS)('the %s test is reported in a byte that older daemons ignore', (name) => {
  const flags = { ...NO_HEALTH_FLAGS, failedTests: [name] };
  expect(encodeHealthFlags(flags)[0]!.bytes[0]).toBe(0);
  expect(decodeHealthFlags(encodeHealthFlags(flags))).toEqual(flags);
});

test.each([
  [{}, 0, 'refused'],
  [{}, 1, 'plan'],
  [{ preference: true as const }, 0, 'plan'],
])('a halt while a weighted check %j fails on the standby and on %i active nodes: %s', (more, onAlpha, outcome) => {
  const result = (failingWeighted: number): Fault => ({
    checks: { web: { passes: true, failing: null, failure: 0, failingWeighted } },
  });
  const packages = [
    { ...web, nodePriorities: { alpha: 101, beta: 100 }, checks: [{ ...TCP_CHECK, weight: 2, ...more }] },
  ];
  expect(plan({ ...pair(result(1), result(onAlpha)), packages }, halt)).toHaveProperty(outcome);
});

test.each<[string, Fault, string]>([
  ['can reach the API', {}, 'beta'],
  ['cannot reach the API either', { failedTests: ['provider'] }, 'gamma'],
])('the active node has no route to the clients or the provider, and the first standby %s', (_, beta, expected) => {
  const cloud = makePackage('web', { providerAddresses: [] });
  const setup = { packages: [cloud], placements: ['web@alpha'], nodes: { beta } };
  const snapshot = { ...makeSnapshot(setup), lasts: () => true };
  snapshot.clientPaths = new Map([['web', [{ net: 'public', family: 4, addresses: [] }]]]);
  const alpha = snapshot.nodes['alpha']!;
  alpha.missingRoutes = [{ net: 'public', family: 4, isCutOff: true }];
  alpha.jobs['web']!.provider = 'unverified';
  expect(decidePlacements(snapshot, snapshot.clusterState.orders).verdicts['web']).toMatchObject({ node: expected });
});
