/**
 * Tests which NIC the health stage blames for loss, with default timing. `BATON_REPEAT=288` makes the quiet run last a day.
 *
 * In CI, test/core/health/quality/locate.test.ts covers this feature.
 * @module-tag release
 */

import { describe, expect, test } from 'vitest';
import * as health from '../../../../src/core/health/health.js';
import { repetitions } from '../../../repetitions.js';
import { SEED } from '../../../seed.js';
import { Fabric, type FabricOptions } from '../fabric.js';

const LAYOUTS = {
  standbys: { alpha: { eth0: 'A', eth1: 'B' }, beta: { eth0: 'A', eth1: 'B' } },
  pair: { alpha: { eth0: 'A' }, beta: { eth0: 'A' } },
  three: { alpha: { eth0: 'A' }, beta: { eth0: 'A' }, gamma: { eth0: 'A' } },
  lone: { alpha: { eth0: 'A' }, beta: { eth0: 'B' }, gamma: { eth0: 'B' } },
};
type Layout = keyof typeof LAYOUTS;

function start(layout: Layout, options: Partial<FabricOptions> = {}) {
  const fabric = new Fabric({ nodes: LAYOUTS[layout], targets: ['10.77.0.254'], seed: SEED, ...options });
  fabric.run(6000);
  const hosts = Object.values(fabric.hosts);
  const alpha = fabric.hosts['alpha']!;
  return {
    fabric,
    alpha,
    eth0: fabric.card('alpha/eth0'),
    quality: ({ env, state } = alpha) => health.status(env, state, fabric.now).nets[0]!.quality,
    alarms: () =>
      hosts.flatMap((host) => host.events('alarm-raised')).filter(({ cause }) => /degraded|slow/.test(cause)),
    blamed: () => [
      ...new Set(
        hosts.flatMap((host) =>
          host.events('nic-health').flatMap(({ to, nic }) => (to === 'up lossy' ? `${host.name}/${nic}` : [])),
        ),
      ),
    ],
    until: (seconds: number, isDone: () => boolean) => {
      for (let i = 0; i < seconds && !isDone(); i++) fabric.run(1000);
    },
  };
}

describe('loss on one NIC', () => {
  test.each<[Layout, number, 'lossIn' | 'lossOut', number]>([
    ['standbys', 0.2, 'lossOut', 10],
    ['standbys', 0.05, 'lossIn', 20],
    ['standbys', 0.01, 'lossOut', 120],
    ['three', 0.05, 'lossOut', 30],
    ['pair', 0.1, 'lossOut', 40],
    ['pair', 0.1, 'lossIn', 40],
  ])('with the layout %s, %f of %s is located within %i s', (layout, ratio, way, seconds) => {
    const { fabric, eth0, until, alarms, blamed, quality } = start(layout);
    eth0[way] = () => ratio;
    until(seconds, () => alarms().some(({ cause }) => cause === 'link-degraded'));
    expect(blamed()).toEqual(['alpha/eth0']);
    const direction = way === 'lossOut' ? 'sends' : 'receives';
    for (const host of Object.values(fabric.hosts)) {
      expect(quality(host).faults).toMatchObject([{ kind: 'interface', nic: 'alpha/eth0', direction }]);
      expect(Math.abs(quality(host).faults[0]!.lossRatio / ratio - 1)).toBeLessThan(0.7);
    }
  });

  test('loss of only large frames is located, and named as such', () => {
    const { eth0, until, alarms } = start('three');
    eth0.lossOut = (length) => (length > 1000 ? 0.2 : 0);
    until(60, () => alarms().length > 0);
    expect(alarms()).toMatchObject([{ nic: 'eth0', evidence: { text: /% of the full-size frames that it sends/ } }]);
  });

  test('ARP requests locate it if the target limits its pings, and they stay within their own limit', () => {
    const { fabric, eth0, until, blamed } = start('pair');
    const [began, before] = [fabric.now, fabric.arpRequests];
    fabric.answersEcho = () => fabric.random() < 0.2;
    eth0.lossIn = () => 0.15;
    until(60, () => blamed().length > 0);
    expect(blamed()).toEqual(['alpha/eth0']);
    expect(fabric.arpRequests - before).toBeLessThan(2 * (8 + (8 * (fabric.now - began)) / 1000));
  });

  test('the second of two bursts is enough', () => {
    const { fabric, eth0, blamed } = start('standbys');
    const began = fabric.now;
    eth0.lossIn = eth0.lossOut = () => ((fabric.now - began) % 8000 < 1000 ? 1 : 0);
    fabric.run(7900);
    expect(blamed()).toEqual([]);
    fabric.run(8000);
    expect(blamed()).toEqual(['alpha/eth0']);
  });

  test('a full queue hides no loss in the opposite direction', () => {
    const { fabric, alpha, eth0, blamed, quality } = start('three');
    Object.assign(eth0, { lossIn: () => 0.2, lossOut: () => 0.1, queueMs: 20 });
    for (let second = 0; second < 12; second++) {
      const device = { name: 'eth0', ifindex: 2, bytes: { rx: 2e5 * second, tx: 12e6 * second } };
      alpha.handleInput({ kind: 'links-read', readAt: fabric.now, links: [{ nic: 'eth0', device }] });
      fabric.run(1000);
    }
    expect([blamed(), quality().faults]).toMatchObject([['alpha/eth0'], [{ direction: 'receives' }]]);
  });

  test('a higher threshold tolerates it', () => {
    const { fabric, eth0, alarms, quality } = start('three', { net: { quality: { lossRatio: 0.2 } } });
    eth0.lossOut = () => 0.03;
    fabric.run(30_000);
    expect(quality().paths.some(({ lost }) => lost > 0)).toBe(true);
    expect(alarms()).toEqual([]);
  });
});

describe('no NIC is blamed', () => {
  test('two groups that lose frames between each other point to the trunk', () => {
    const { fabric, blamed, quality, alarms } = start('standbys');
    fabric.trunkLoss = 0.2;
    fabric.run(12_000);
    const sides = [
      ['alpha/eth0', 'beta/eth0'],
      ['alpha/eth1', 'beta/eth1'],
    ];
    expect(quality().faults).toMatchObject([{ kind: 'trunk', sides }]);
    expect([blamed(), alarms().map(({ cause }) => cause)]).toEqual([[], ['path-degraded', 'path-degraded']]);
  });

  test.each<[string, Layout, (fabric: Fabric) => unknown, Partial<FabricOptions>?]>([
    ['equal loss everywhere', 'three', (fabric) => (fabric.loss = 0.05)],
    ['equal loss on a pair', 'pair', (fabric) => (fabric.loss = 0.05)],
    ['a pair without a target', 'pair', (fabric) => (fabric.card('alpha/eth0').loss = 0.2), { targets: [] }],
    ['a NIC that is alone with the target behind a lossy trunk', 'lone', (fabric) => (fabric.trunkLoss = 0.2)],
  ])('%s names only the path', (_, layout, inject, options) => {
    const { fabric, blamed, alarms } = start(layout, options);
    inject(fabric);
    fabric.run(30_000);
    expect([blamed(), new Set(alarms().map(({ cause }) => cause))]).toEqual([[], new Set(['path-degraded'])]);
  });

  // By chance, the burst tips the balance against its NIC in about 2% of the runs.
  test('one burst on top of equal loss everywhere rarely blames its NIC, and no other', { timeout: 120_000 }, () => {
    const runs = Array.from({ length: 20 }, (_, i) => {
      const { fabric, eth0, blamed, quality } = start('standbys', { seed: SEED + i });
      fabric.loss = 0.01;
      eth0.lossOut = () => 0.3;
      fabric.run(600);
      eth0.lossOut = () => 1;
      fabric.run(900);
      delete eth0.lossOut;
      fabric.run(15_000);
      expect(quality().paths.some(({ state }) => state === 'lossy')).toBe(true);
      return blamed();
    });
    expect(runs.flat().filter((nic) => nic !== 'alpha/eth0')).toEqual([]);
    expect(runs.flat().length).toBeLessThanOrEqual(2);
  });

  test.each([1, 2, 3])('the end of equal loss makes no NIC look guilty (%i)', (seed) => {
    const { fabric, blamed, quality } = start('three', { seed, targets: [] });
    fabric.loss = 0.03;
    fabric.run(8000);
    expect(quality().faults).not.toEqual([]);
    fabric.loss = 0;
    fabric.run(15_000);
    expect(blamed()).toEqual([]);
  });

  test('loss in a full queue counts as congestion', () => {
    const { fabric, eth0, blamed, alarms, quality } = start('three');
    Object.assign(eth0, { lossOut: () => 0.2, queueMs: 20 });
    fabric.run(6000);
    expect(quality().paths.filter(({ state }) => state === 'congested')).toHaveLength(2);
    fabric.run(20_000);
    expect([blamed(), alarms()]).toEqual([[], []]);
  });

  test('lost pings alone raise nothing', () => {
    const { fabric, blamed, alarms, alpha } = start('pair');
    fabric.answersEcho = (from) => from !== 'alpha/eth0' || fabric.random() < 0.5;
    fabric.run(60_000);
    expect(alpha.events('polling').some(({ cause }) => cause === 'target-missed')).toBe(true);
    expect([blamed(), alarms()]).toEqual([[], []]);
  });

  test('the probes that a daemon misses during a stall or an overflow do not count', () => {
    const { fabric, alpha, quality } = start('three');
    for (const input of [{ kind: 'stalled', forMs: 3000 }, { kind: 'receive-overflowed' }] as const) {
      alpha.stopped = true;
      fabric.run(3000);
      alpha.stopped = false;
      alpha.handleInput(input);
      fabric.run(5000);
    }
    expect(quality().paths.map(({ lost }) => lost)).toEqual([0, 0, 0, 0, 0, 0]);
  });

  test('reordered and duplicated probes are not lost', () => {
    const { fabric, eth0, quality, blamed } = start('three');
    eth0.lossOut = () => 0.3;
    fabric.run(1500);
    expect(quality().isTesting).toBe(true);
    Object.assign(fabric, { longLateMs: 25, duplicate: 0.2 });
    delete eth0.lossOut;
    fabric.run(1000);
    const lost = () => quality().paths.reduce((sum, path) => sum + path.lost, 0);
    const before = lost();
    fabric.run(20_000);
    expect(lost()).toBeLessThanOrEqual(before + 6);
    expect(blamed()).toEqual([]);
  });

  const QUIET_MINUTES = 5 * repetitions(1);
  test(
    `0.1% loss on every cable raises nothing in ${QUIET_MINUTES} minutes`,
    { timeout: 20_000 * QUIET_MINUTES },
    () => {
      const { fabric, blamed, alarms, quality } = start('standbys');
      fabric.loss = 0.001;
      fabric.run(60_000 * QUIET_MINUTES);
      expect(quality().paths.some(({ lost }) => lost > 0)).toBe(true);
      expect([blamed(), alarms()]).toEqual([[], []]);
    },
  );
});

describe('latency', () => {
  test('every directed pair has a round-trip time on an idle network', () => {
    const { fabric, quality } = start('standbys');
    fabric.run(4000);
    expect(quality().isTesting).toBe(false);
    expect(quality().paths.map(({ roundTripMs }) => roundTripMs?.toFixed(1))).toEqual(Array(12).fill('0.4'));
  });

  test('a lasting delay only warns, and the warning ends with it', () => {
    const { fabric, eth0, alpha, alarms, blamed } = start('three', { net: { quality: { latencyMs: 10 } } });
    eth0.queueMs = 20;
    fabric.run(8000);
    expect(alarms()).toEqual([]);
    fabric.run(12_000);
    expect([blamed(), Object.keys(alpha.state.alarms)]).toEqual([[], ['path-slow public']]);
    eth0.queueMs = 0;
    fabric.run(7000);
    expect(alpha.state.alarms).toEqual({});
  });
});
