/** A month of daily drills by the real schedule on each of three nodes, with the default timing. The simulator rests between them. */
import { beforeAll, describe, expect, test } from 'vitest';
import { DAY_MS } from '../../src/config/days.js';
import type { Fault } from '../../src/drill/scenario.js';
import { ADDRESS, network, NODES, WITH_PROGRAM } from './network.js';
import { BEGIN, SimulatedCluster } from './simulated-cluster.js';

const HOUR_MS = 3_600_000;
const PLAN = { every: '1d', hours: '2-6', within: '200ms', stay: '1s' };
const [LOCKED, MOVED, POWER_LOST, SLOW, CABLE_PULLED, CUT_OFF] = [4, 8, 12, 16, 20, 24];

describe('a month of drills', () => {
  let cluster: SimulatedCluster;
  const operate = (words: string) => cluster.lab.operate('gamma', words.split(' '));
  /** Day 1 is the first on which a drill is due. */
  const linesOn = (day: number) =>
    cluster.drills().filter(({ time }) => Math.ceil((Date.parse(time) - BEGIN) / DAY_MS) === day);
  const story = (day: number) => linesOn(day).map(({ node, cause }) => `${node} ${cause}`);

  /** From noon to noon. */
  async function live(day: number): Promise<void> {
    const slow: Fault = { fault: 'program-slow', node: 'alpha', package: 'web', command: 'start', byMs: 400 };
    if (day === LOCKED) {
      await operate('node lock gamma --owner ann --reason firmware');
      await cluster.pass(15 * HOUR_MS);
      cluster.startCompanion('alpha');
      await cluster.pass(HOUR_MS);
      await operate('node unlock gamma');
    } else if (day === MOVED) await operate('package move web --to gamma');
    else if (day === POWER_LOST) {
      await cluster.strike({ fault: 'power-off', node: 'gamma' }, 3000);
      await operate('package move web --to beta');
      cluster.startCompanion('gamma');
    } else if (day === SLOW) await cluster.lab.inflict(slow);
    else if (day === SLOW + 1) await cluster.lab.heal(slow);
    else if (day === CABLE_PULLED) await cluster.strike({ fault: 'cut', at: { node: 'beta', nic: 'eth0' } }, 1000);
    else if (day === CUT_OFF) {
      await cluster.until(() => cluster.lab.holder(ADDRESS) === 'alpha');
      cluster.startCompanion('beta');
    }
    // Each day all companions are killed and started anew just after the drill, while it could still be made up for.
    await cluster.pass(Math.max(0, BEGIN + (day - 1) * DAY_MS + 14.1 * HOUR_MS - cluster.now));
    for (const node of NODES) cluster.startCompanion(node);
    await cluster.pass(BEGIN + day * DAY_MS - cluster.now);
  }

  beforeAll(async () => {
    cluster = await SimulatedCluster.start(network({ ...WITH_PROGRAM, drill: PLAN }));
    for (const node of NODES) cluster.startCompanion(node);
    for (let day = 1; day <= 30; day++) await live(day);
  });

  test('has one drill a day, run by the node that holds the package, in its hours', () => {
    for (let day = 1; day <= 30; day++) {
      const holder = day < MOVED ? 'alpha' : day < POWER_LOST ? 'gamma' : day <= CUT_OFF ? 'beta' : 'alpha';
      const verdict = day === SLOW || day === CUT_OFF ? 'failed' : 'passed';
      const before = day === LOCKED ? ['alpha skipped'] : [];
      expect(story(day), `day ${day}`).toEqual([...before, `${holder} announced`, `${holder} ${verdict}`]);
      expect(linesOn(day).at(-1)!.time).toMatch(day === LOCKED ? /T04:[01]/ : /T02:01:0/);
    }
    expect(cluster.lab.overlaps()).toEqual([]);
  });

  test('says why one was put off, one was too slow, and where the one that was cut off has left the package', () => {
    const text = (day: number, i: number) => linesOn(day)[i]!.evidence!['text'];
    expect(text(LOCKED, 0)).toBe('drill of web skipped: node gamma is locked by ann');
    expect(text(SLOW, 1)).toMatch(/to alpha was too slow; out for 4\d\d ms to alpha, .*served by beta$/);
    expect(text(CUT_OFF, 1)).toMatch(/cut off; web is served by alpha; .* baton package move web --to beta$/);
  });

  test.each(['alpha', 'beta'])('and the report of %s adds up to what the client measured', (node) => {
    const report = cluster.report(node);
    const { outages, moves, servedMs, outMs, haltedMs, unknownMs } = report.packages[0]!;
    const gaps = cluster.gaps();
    // Two moves a drill but for the one that was cut off, two by the operator, and one for the lost power.
    expect(moves).toHaveLength(2 * 30 - 1 + 2 + 1);
    const sum = (all: number[]) => all.reduce((a, b) => a + b, 0);
    // The pulled cable cost less than the client notices.
    const noticed = outages.filter(({ cause }) => cause !== 'local-switch');
    expect(noticed).toHaveLength(gaps.length);
    for (const [i, { ms, bound }] of noticed.entries()) {
      expect(ms).toBeGreaterThan(gaps[i]! - 3);
      // At most: counted from the last heartbeat of the node that lost its power.
      expect(ms).toBeLessThan(gaps[i]! + (bound === 'about' ? 10 : 200));
    }
    expect(Math.abs(outMs - sum(gaps))).toBeLessThan(0.1 * sum(gaps));
    expect(report.packages[0]!.avoided).toHaveLength(node === 'beta' ? 1 : 0);
    expect(servedMs + outMs + haltedMs + unknownMs).toBeCloseTo(Date.parse(report.to) - Date.parse(report.from), -1);
    expect(unknownMs).toBeLessThan(5000);
  });
});

test('a standby whose clock is behind does not take the drill for its own', async () => {
  const cluster = await SimulatedCluster.start(network({ drill: { every: '1h', notice: '0s', stay: '1m' } }));
  cluster.skewMs['beta'] = -30_000;
  for (const node of NODES) cluster.startCompanion(node);
  await cluster.pass(1.5 * HOUR_MS);
  expect(cluster.drills().map(({ node, cause }) => `${node} ${cause}`)).toEqual(['alpha announced', 'alpha passed']);
});

test('a wall clock that is set back brings no drill again, and one that is set forward makes up for none', async () => {
  const cluster = await SimulatedCluster.start(network({ drill: { every: '1d', hours: '13-14' } }));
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
