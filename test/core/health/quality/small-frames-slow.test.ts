/** Tests which NICs are flagged, and which are not, when a link passes only small frames. */

import { describe, expect, it } from 'vitest';
import { Fabric, FAST_TIMING } from '../fabric.js';

const TWO = { alpha: { eth0: 'A', eth1: 'B' }, beta: { eth0: 'A', eth1: 'B' } };
const SMALL = 1000;
/** Enough time for a test, which needs 3 s of loss. */
const DETECTION_MS = 5500;

type Injection = (fabric: Fabric) => void;
const limit =
  (direction: 'longestIn' | 'longestOut' | 'both', ...cards: string[]): Injection =>
  (fabric) => {
    for (const name of cards) {
      const card = fabric.card(name);
      if (direction !== 'longestOut') card.longestIn = SMALL;
      if (direction !== 'longestIn') card.longestOut = SMALL;
    }
  };
const mtu =
  (value: number, ...cards: string[]): Injection =>
  (fabric) => {
    for (const name of cards) {
      fabric.card(name).mtu = value;
      const [node, nic] = name.split('/') as [string, string];
      fabric.hosts[node]!.observe(fabric.card(`${node}/${nic}`));
    }
  };

function verdicts(injection: Injection, nodes: Record<string, Record<string, string>> = TWO): Record<string, string> {
  const fabric = new Fabric({ nodes, timing: FAST_TIMING });
  // Full-size frames get through before the fault is injected.
  fabric.run(30 * FAST_TIMING.pollMs);
  injection(fabric);
  fabric.run(DETECTION_MS);
  return Object.fromEntries(Object.entries(fabric.verdicts()).filter(([, verdict]) => verdict !== 'up'));
}

describe('NICs that pass only small frames', () => {
  it.each<[string, Injection, string[]]>([
    ['no NIC on a healthy network', () => undefined, []],
    ['a NIC that drops large frames in both directions', limit('both', 'alpha/eth0'), ['alpha/eth0']],
    ['a NIC that drops incoming large frames', limit('longestIn', 'alpha/eth0'), ['alpha/eth0']],
    ['a NIC that drops outgoing large frames', limit('longestOut', 'alpha/eth0'), ['alpha/eth0']],
    ['a standby NIC that drops large frames', limit('both', 'alpha/eth1'), ['alpha/eth1']],
    ['one faulty NIC on each node', limit('both', 'alpha/eth0', 'beta/eth0'), ['alpha/eth0', 'beta/eth0']],
    ['no NIC when all NICs drop large frames', limit('both', 'alpha/eth0', 'alpha/eth1', 'beta/eth0', 'beta/eth1'), []],
    ['both NICs of one node', limit('both', 'alpha/eth0', 'alpha/eth1'), ['alpha/eth0', 'alpha/eth1']],
    ['no NIC when only one node uses jumbo frames', mtu(9000, 'beta/eth0', 'beta/eth1'), []],
    ['no NIC when all nodes use jumbo frames', mtu(9000, 'alpha/eth0', 'alpha/eth1', 'beta/eth0', 'beta/eth1'), []],
    ['no NIC when a standby has a smaller MTU than its primary', mtu(1400, 'alpha/eth1'), []],
  ])('the MTU check flags only NICs that drop full-size frames: it flags %s', (_, injection, expected) =>
    expect(verdicts(injection)).toEqual(Object.fromEntries(expected.map((name) => [name, 'up small-frames']))),
  );

  it('random packet loss does not flag any NIC as passing only small frames', () => {
    const lossy: Injection = (fabric) => {
      for (const card of fabric.cards) card.loss = 0.3;
    };
    expect(Object.values(verdicts(lossy)).filter((verdict) => verdict.includes('small'))).toEqual([]);
  });

  it('full-size frames that arrive after later small frames still count as delivered', () => {
    const overtaken: Injection = (fabric) => (fabric.longLateMs = FAST_TIMING.pollMs / 4);
    expect(verdicts(overtaken)).toEqual({});
  });

  it('the `small-frames` condition clears when full-size frames get through again', () => {
    const fabric = new Fabric({ nodes: TWO, timing: FAST_TIMING });
    fabric.run(20 * FAST_TIMING.pollMs);
    limit('both', 'alpha/eth0')(fabric);
    fabric.run(DETECTION_MS);
    expect(fabric.verdicts()['alpha/eth0']).toBe('up small-frames');
    Object.assign(fabric.card('alpha/eth0'), { longestIn: Infinity, longestOut: Infinity });
    fabric.run(DETECTION_MS);
    expect(fabric.verdicts()['alpha/eth0']).toBe('up');
    expect(fabric.hosts['alpha']!.events('nic-health').at(-1)).toMatchObject({ cause: 'long-frames-pass' });
  });
});
