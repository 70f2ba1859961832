/** NICs that pass small frames only: who is to blame, and who is not. */
import { describe, expect, it } from 'vitest';
import { Fabric, FAST } from './fabric.js';

const TWO = { alpha: { eth0: 'A', eth1: 'B' }, beta: { eth0: 'A', eth1: 'B' } };
const SMALL = 1000;
/** Long enough for a verdict: a long frame each 25 polls, of which a few must be missing. */
const AWHILE = 200 * FAST.pollMs;

type Blow = (fabric: Fabric) => void;
const limit =
  (way: 'longestIn' | 'longestOut' | 'both', ...cards: string[]): Blow =>
  (fabric) => {
    for (const name of cards) {
      const card = fabric.card(name);
      if (way !== 'longestOut') card.longestIn = SMALL;
      if (way !== 'longestIn') card.longestOut = SMALL;
    }
  };
const mtu =
  (value: number, ...cards: string[]): Blow =>
  (fabric) => {
    for (const name of cards) {
      fabric.card(name).mtu = value;
      const [node, nic] = name.split('/') as [string, string];
      fabric.hosts[node]!.observe(fabric.card(`${node}/${nic}`));
    }
  };

function verdicts(blow: Blow, nodes: Record<string, Record<string, string>> = TWO): Record<string, string> {
  const fabric = new Fabric({ nodes, timing: FAST });
  // Long frames passed before.
  fabric.run(100 * FAST.pollMs);
  blow(fabric);
  fabric.run(AWHILE);
  return Object.fromEntries(Object.entries(fabric.verdicts()).filter(([, verdict]) => verdict !== 'up'));
}

describe('small frames only', () => {
  it.each<[string, Blow, string[]]>([
    ['all is well', () => undefined, []],
    ['both ways', limit('both', 'alpha/eth0'), ['alpha/eth0']],
    ['in', limit('longestIn', 'alpha/eth0'), ['alpha/eth0']],
    ['out', limit('longestOut', 'alpha/eth0'), ['alpha/eth0']],
    ['the standby', limit('both', 'alpha/eth1'), ['alpha/eth1']],
    ['one of each node', limit('both', 'alpha/eth0', 'beta/eth0'), ['alpha/eth0', 'beta/eth0']],
    ['everywhere, for a common cause', limit('both', 'alpha/eth0', 'alpha/eth1', 'beta/eth0', 'beta/eth1'), []],
    ['both NICs of a node: none does better', limit('both', 'alpha/eth0', 'alpha/eth1'), []],
    ['one node has jumbo frames', mtu(9000, 'beta/eth0', 'beta/eth1'), []],
    ['all have', mtu(9000, 'alpha/eth0', 'alpha/eth1', 'beta/eth0', 'beta/eth1'), []],
    ['a standby has a smaller MTU than its primary', mtu(1400, 'alpha/eth1'), []],
  ])('%s', (_, blow, expected) =>
    expect(verdicts(blow)).toEqual(Object.fromEntries(expected.map((name) => [name, 'up small-frames']))),
  );

  it('random loss condemns nobody', () => {
    const lossy: Blow = (fabric) => {
      for (const card of fabric.cards) card.loss = 0.3;
    };
    expect(Object.values(verdicts(lossy)).filter((verdict) => verdict.includes('small'))).toEqual([]);
  });

  it('long frames that small ones overtake have passed', () => {
    const overtaken: Blow = (fabric) => (fabric.longLateMs = FAST.pollMs / 4);
    expect(verdicts(overtaken)).toEqual({});
  });

  it('ends when long frames pass again', () => {
    const fabric = new Fabric({ nodes: TWO, timing: FAST });
    fabric.run(20 * FAST.pollMs);
    limit('both', 'alpha/eth0')(fabric);
    fabric.run(AWHILE);
    expect(fabric.verdicts()['alpha/eth0']).toBe('up small-frames');
    Object.assign(fabric.card('alpha/eth0'), { longestIn: Infinity, longestOut: Infinity });
    fabric.run(AWHILE);
    expect(fabric.verdicts()['alpha/eth0']).toBe('up');
    expect(fabric.hosts['alpha']!.events('nic-health').at(-1)).toMatchObject({ cause: 'long-frames-pass' });
  });
});
