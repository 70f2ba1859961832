/**
 * Simulates a month of daily drills, run by the real scheduler on each of three nodes with the default timing. The
 * simulator skips the idle time between drills.
 */

import { beforeAll, describe, expect, test } from 'vitest';
import type { Fault } from '../../../drivers/scenario/scenario.js';
import { DAY_MS } from '../../../src/config/values/duration.js';
import { WEB_ADDRESS, makeDrillScenario, NODES, PACKAGE_WITH_PROGRAM } from './network.js';
import { SIMULATION_START, SimulatedCluster } from './simulated-cluster.js';

const HOUR_MS = 3_600_000;
const PLAN = { every: '1d', hours: '2-6', within: '200ms', stay: '1s' };
const [LOCKED, MOVED, POWER_LOST, SLOW, CABLE_PULLED, CUT_OFF] = [4, 8, 12, 16, 20, 24];

describe('a month of drills', () => {
  let cluster: SimulatedCluster;
  const operate = (words: string) => cluster.lab.runCommand('gamma', words.split(' '));
  /** Returns the drill events of one day. Day 1 is the first day on which a drill is due. */
  const linesOn = (day: number) =>
    cluster.drills().filter(({ time }) => Math.ceil((Date.parse(time) - SIMULATION_START) / DAY_MS) === day);
  const drillEventsOn = (day: number) => linesOn(day).map(({ node, cause }) => `${node} ${cause}`);

  /** Simulates one day, from noon to noon. */
  async function simulateDay(day: number): Promise<void> {
    const slow: Fault = { fault: 'program-slow', node: 'alpha', package: 'web', command: 'start', byMs: 400 };
    if (day === LOCKED) {
      await operate('node lock gamma --owner ann --reason firmware');
      await cluster.pass(15 * HOUR_MS);
      cluster.startCompanion('alpha');
      await cluster.pass(HOUR_MS);
      await operate('node unlock gamma');
    } else if (day === MOVED) {
      await operate('package move web --to gamma');
    } else if (day === POWER_LOST) {
      await cluster.injectFor({ fault: 'power-off', node: 'gamma' }, 3000);
      await operate('package move web --to beta');
      cluster.startCompanion('gamma');
    } else if (day === SLOW) {
      await cluster.lab.injectFault(slow);
    } else if (day === SLOW + 1) {
      await cluster.lab.clearFault(slow);
    } else if (day === CABLE_PULLED) {
      await cluster.injectFor({ fault: 'cut', at: { node: 'beta', nic: 'eth0' } }, 1000);
    } else if (day === CUT_OFF) {
      await cluster.until(() => cluster.lab.currentOwner(WEB_ADDRESS) === 'alpha');
      cluster.startCompanion('beta');
    }
    // Each day, all companion processes are killed and restarted just after the drill, while a missed drill could still
    // be caught up.
    await cluster.pass(Math.max(0, SIMULATION_START + (day - 1) * DAY_MS + 14.1 * HOUR_MS - cluster.now));
    for (const node of NODES) cluster.startCompanion(node);
    await cluster.pass(SIMULATION_START + day * DAY_MS - cluster.now);
  }

  beforeAll(async () => {
    cluster = await SimulatedCluster.start(makeDrillScenario({ ...PACKAGE_WITH_PROGRAM, drill: PLAN }));
    for (const node of NODES) cluster.startCompanion(node);
    for (let day = 1; day <= 30; day++) await simulateDay(day);
  });

  test('the active node runs exactly one drill per day, within the configured hours', () => {
    for (let day = 1; day <= 30; day++) {
      const holder = day < MOVED ? 'alpha' : day < POWER_LOST ? 'gamma' : day <= CUT_OFF ? 'beta' : 'alpha';
      const verdict = day === SLOW || day === CUT_OFF ? 'failed' : 'passed';
      const before = day === LOCKED ? ['alpha skipped'] : [];
      expect(drillEventsOn(day), `day ${day}`).toEqual([...before, `${holder} announced`, `${holder} ${verdict}`]);
      expect(linesOn(day).at(-1)!.time).toMatch(day === LOCKED ? /T04:[01]/ : /T02:01:0/);
    }
    expect(cluster.lab.overlaps()).toEqual([]);
  });

  test('the event log explains the postponed drill and the slow drill, and says where the interrupted drill left the package', () => {
    const text = (day: number, i: number) => linesOn(day)[i]!.evidence!['text'];
    expect(text(LOCKED, 0)).toBe('drill of web skipped: node gamma is locked by ann');
    expect(text(SLOW, 1)).toMatch(
      /to alpha was too slow; downtime was 4\d\d ms moving to alpha and .*is running on beta$/,
    );
    expect(text(CUT_OFF, 1)).toMatch(
      /ended before the drill finished; web is running on alpha; .* baton package move web --to beta$/,
    );
  });

  test.each(['alpha', 'beta'])(
    'the monthly uptime report on %s matches the downtime that the client measured',
    (node) => {
      const report = cluster.report(node);
      const { outages, moves, servedMs, outMs, haltedMs, unknownMs } = report.packages[0]!;
      const gaps = cluster.gaps();
      // Each drill makes two moves, except for the interrupted one. The operator makes two more, and the power loss
      // causes one.
      expect(moves).toHaveLength(2 * 30 - 1 + 2 + 1);
      const sum = (all: number[]) => all.reduce((a, b) => a + b, 0);
      // The outage from the pulled cable was too short for the client to notice.
      const noticed = outages.filter(({ cause }) => cause !== 'local-switch');
      expect(noticed).toHaveLength(gaps.length);
      for (const [i, { ms, bound }] of noticed.entries()) {
        expect(ms).toBeGreaterThan(gaps[i]! - 3);
        // An `at-most` outage is counted from the last heartbeat of the node that lost power.
        expect(ms).toBeLessThan(gaps[i]! + (bound === 'about' ? 10 : 200));
      }
      // The error for the power loss depends on the time since that heartbeat, and comes on top.
      expect(Math.abs(outMs - sum(gaps))).toBeLessThan(0.1 * sum(gaps) + 200);
      expect(report.packages[0]!.avoided).toHaveLength(node === 'beta' ? 1 : 0);
      expect(servedMs + outMs + haltedMs + unknownMs).toBeCloseTo(Date.parse(report.to) - Date.parse(report.from), -1);
      expect(unknownMs).toBeLessThan(5000);
    },
  );
});

test('a standby whose clock is behind does not repeat the drill while it temporarily runs the package', async () => {
  const cluster = await SimulatedCluster.start(makeDrillScenario({ drill: { every: '1h', notice: '0s', stay: '1m' } }));
  cluster.skewMs['beta'] = -30_000;
  for (const node of NODES) cluster.startCompanion(node);
  await cluster.pass(1.5 * HOUR_MS);
  expect(cluster.drills().map(({ node, cause }) => `${node} ${cause}`)).toEqual(['alpha announced', 'alpha passed']);
});

test('setting the wall clock back does not repeat a drill, and setting it forward does not catch up on skipped drills', async () => {
  const cluster = await SimulatedCluster.start(makeDrillScenario({ drill: { every: '1d', hours: '13-14' } }));
  const passed = () => cluster.drills().filter(({ cause }) => cause === 'passed').length;
  cluster.startCompanion('alpha');
  await cluster.pass(2 * HOUR_MS);
  cluster.skewMs['alpha'] = -3 * HOUR_MS;
  await cluster.pass(4 * HOUR_MS);
  expect(passed()).toBe(1);
  cluster.skewMs['alpha'] = 10 * DAY_MS;
  await cluster.pass(DAY_MS);
  expect(passed()).toBe(2);
});
