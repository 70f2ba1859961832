/**
 * Compares what each node reports with what the client measured, for double faults and for settings other than the defaults.
 *
 * In CI, test/uptime/truth/truth-slow.test.ts covers this feature.
 * @module-tag release
 */

import { expect, test } from 'vitest';
import type { Fault } from '../../drivers/scenario/scenario.js';
import { isOutageOver, serviceStates } from '../../src/render/alarm/service-state.js';
import { packageWithProgram, makeDrillScenario, NODES } from '../companion/drill/network.js';
import { SimulatedCluster } from '../companion/drill/simulated-cluster.js';

type FaultScript = (cluster: SimulatedCluster) => Promise<unknown>;

const cut = (nic: string): Fault => ({ fault: 'cut', at: { node: 'alpha', nic } });
const off = (node: string): Fault => ({ fault: 'power-off', node });
const once =
  (fault: Fault): FaultScript =>
  (cluster) =>
    cluster.lab.injectFault(fault);
/** Injects `fault` and heals it after a while. The fault `lasting` is never healed. */
const healed =
  (fault: Fault, lasting?: Fault): FaultScript =>
  async (cluster) => {
    if (lasting) await cluster.lab.injectFault(lasting);
    await cluster.injectFor(fault, 8000);
  };
const SERVICE = packageWithProgram({ service: { command: ['/lab/program', 'serve'], restarts: 1 } });
const die = once({ fault: 'program-die', node: 'alpha', package: 'web', nth: 1 });

// The last two columns are the expected reports of alpha (the active node) and gamma: the outages, then the unknown
// periods prefixed with a question mark. The second is omitted if they are the same.
test.each<[string, object, FaultScript, string, string?]>([
  ['the active node is cut off from the network', {}, healed(cut('eth0'), cut('eth1')), 'at-most node-lost'],
  ['the quorum is lost', {}, healed(off('gamma'), off('beta')), 'at-least lease-over'],
  ['the active node dies and failover is manual', { failover: 'manual' }, healed(off('alpha')), 'at-most package-down'],
  ['a program dies', SERVICE, die, 'at-least restart'],
])('the uptime reports match the downtime that the client measured when %s', async (_, web, script, ...expected) => {
  const cluster = await SimulatedCluster.start(makeDrillScenario(web));
  await script(cluster);
  await cluster.pass(4500, false);
  const reports = ['alpha', 'gamma'].map((node) => cluster.report(node).packages[0]!);
  const reported = reports.map(({ outages, unknown, haltedMs }) =>
    [
      ...new Set(outages.map(({ bound, cause }) => `${bound} ${cause}`)),
      ...unknown.filter(({ cause }) => cause !== 'not-seen-yet').map(({ cause }) => `?${cause}`),
      ...(haltedMs > 0 ? ['halted'] : []),
    ].join(', '),
  );
  expect(reported).toEqual([expected[0], expected.at(-1)]);
  expect(Math.abs(reports[0]!.outMs - reports[1]!.outMs)).toBeLessThan(15);
  const measuredMs = Math.max(0, ...cluster.gaps());
  // The gate closes slightly before its lease expires.
  for (const { bound, ms } of reports.flatMap(({ outages }) => outages)) {
    if (bound !== 'at-least') expect(ms).toBeGreaterThan(measuredMs - 30);
    if (bound !== 'at-most') expect(ms).toBeLessThan(measuredMs + 15);
  }
});

test.each([
  ['counts as an outage', NODES, [{ cause: 'host-off', bound: 'at-most' }]],
  ['stays unknown while one of them has not shown that it was off', ['alpha', 'gamma'], []],
])('a power cut of all nodes %s', async (_, returning, expected) => {
  const cluster = await SimulatedCluster.start(makeDrillScenario({}));
  await cluster.pass(3000, false);
  for (const node of NODES) await cluster.lab.injectFault(off(node));
  await cluster.pass(20_000, false);
  for (const node of returning) await cluster.lab.clearFault(off(node));
  await cluster.pass(8000, false);
  const outages = cluster.report('alpha').packages[0]!.outages.filter(({ ms }) => ms > 20_000);
  expect(outages).toMatchObject(expected);
  for (const { ms } of outages) expect(Math.abs(ms - Math.max(...cluster.gaps()))).toBeLessThan(500);
});

const CHECKED = { checks: [{ tcp: 80, every: '1s', timeout: '500ms', fall: 3, rise: 2 }] };
const serviceOff = (node: string): Fault => ({ fault: 'service-off', node, package: 'web' });

test('an outage after a failed health check is counted from the first failed attempt, on every node', async () => {
  const cluster = await SimulatedCluster.start(makeDrillScenario(CHECKED));
  await cluster.pass(1300, false);
  const began = cluster.now;
  await cluster.lab.injectFault(serviceOff('alpha'));
  await cluster.pass(6000, false);
  for (const node of NODES) {
    const { outages, moves } = cluster.report(node).packages[0]!;
    expect(outages).toMatchObject([{ cause: 'check-failed', bound: 'at-least' }]);
    expect(outages[0]!.ms).toBeGreaterThan(1990);
    expect(outages[0]!.ms).toBeLessThanOrEqual(Date.parse(moves[0]!.time) - began);
  }
});

test('every node counts a crash from the moment at which it was noticed', async () => {
  const cluster = await SimulatedCluster.start(makeDrillScenario({ checks: [{ tcp: 80 }] }));
  await cluster.pass(6000, false);
  await cluster.lab.injectFault(serviceOff('alpha'));
  await cluster.pass(3000, false);
  for (const node of NODES) {
    const { outages } = cluster.report(node).packages[0]!;
    expect(outages).toMatchObject([{ cause: 'check-failed' }]);
    expect(Math.abs(outages[0]!.ms - 700)).toBeLessThanOrEqual(100);
  }
});

test.each([
  ['failover is manual', { failover: 'manual' }, ['alpha']],
  ['the check fails everywhere', {}, NODES],
])('a package that stays on a failing node because %s is down for that time', async (_, web, failing) => {
  const cluster = await SimulatedCluster.start(makeDrillScenario({ ...CHECKED, ...web }));
  for (const node of failing) await cluster.lab.injectFault(serviceOff(node));
  await cluster.pass(8000, false);
  await cluster.lab.clearFault(serviceOff('alpha'));
  await cluster.pass(4000, false);
  for (const node of NODES) {
    const { outMs, outages } = cluster.report(node).packages[0]!;
    expect(outages.map(({ partial = false }) => partial)).toEqual([false]);
    // The checks run once per second, so each end of the outage is known to within a second.
    expect(Math.abs(outMs - 8000)).toBeLessThan(1100);
  }
});

test('a node that was powered off learns of the outage from the others, whatever their clocks say', async () => {
  const cluster = await SimulatedCluster.start(makeDrillScenario());
  cluster.skewMs['beta'] = 3_600_000;
  await cluster.injectFor(off('gamma'), 4000);
  expect(cluster.report('gamma').packages[0]).toMatchObject({ outages: [], moves: [] });
  await cluster.injectFor(off('alpha'), 8000);
  const { outages, moves, uptime } = cluster.report('alpha').packages[0]!;
  expect(outages).toHaveLength(1);
  for (const node of NODES) expect(cluster.report(node).packages[0]!.uptime).toBeCloseTo(uptime!, 3);
  expect(moves).toMatchObject([{ from: 'alpha', to: 'beta', after: expect.any(String) as string }]);
  expect(cluster.report('gamma').packages[0]!.moves[0]).not.toHaveProperty('after');
});

test.each([
  ['the only check of the service', { tcp: 80 }, 'degraded', 'down'],
  ['a check of a file', { file: '/lab/ready' }, 'degraded', 'degraded'],
  ['a command that has passed before', { command: '/lab/check' }, 'degraded', 'down'],
  ['an imported track_file', { command: ['/bin/sh', '-c', 'test -s "$1"', 'track_file', '/lab/prefer'] }, 'up', 'up'],
  ['a preference', { tcp: 80, preference: true }, 'up', 'up'],
])(
  'the verdict and the report agree about a failing weighted check that is %s',
  async (_, check, onStandby, onActive) => {
    const web = { nodePriorities: { alpha: 150, beta: 100, gamma: 50 }, checks: [{ ...check, weight: 2, fall: 1 }] };
    const cluster = await SimulatedCluster.start(makeDrillScenario(web));
    for (const [failing, state] of [
      ['beta', onStandby],
      ['alpha', onActive],
    ] as const) {
      await cluster.lab.injectFault(serviceOff(failing));
      await cluster.pass(3500, false);
      for (const node of NODES) {
        expect(serviceStates((await cluster.lab.status(node))!)).toMatchObject([{ state }]);
        expect(cluster.report(node).packages[0]!.outMs > 0).toBe(state === 'down');
      }
    }
  },
);

test('a weighted command that a restarted daemon has never seen passing neither shows an outage nor ends one', async () => {
  const checks = [{ command: '/lab/check', weight: 2, fall: 1 }];
  const cluster = await SimulatedCluster.start(
    makeDrillScenario({ nodePriorities: { alpha: 150, beta: 100, gamma: 50 }, checks }),
  );
  await cluster.lab.injectFault(serviceOff('alpha'));
  await cluster.pass(3000, false);
  await cluster.lab.injectFault({ fault: 'restart', node: 'alpha' });
  await cluster.pass(4000, false);
  const restarted = (await cluster.lab.status('alpha'))!;
  const [service] = serviceStates(restarted);
  expect(service).toMatchObject({ node: 'alpha', state: 'degraded', severity: 'warning' });
  expect(isOutageOver(restarted, restarted.packages[0]!)).toBe(false);
  expect(serviceStates((await cluster.lab.status('beta'))!)).toMatchObject([{ state: 'down' }]);
});

test.each([
  ['alpha', 1],
  ['beta', 0],
])('a quick restart of the checked service on %s adds %i outages, and no move', async (node, count) => {
  const cluster = await SimulatedCluster.start(makeDrillScenario({ checks: [{ tcp: 80 }] }));
  await cluster.injectFor(serviceOff(node), 400);
  expect(cluster.report('gamma').packages[0]).toMatchObject({
    outages: Array(count).fill({ cause: 'restart' }),
    moves: [],
  });
});
