/**
 * Tests which component the connectivity matrix blames for each fault. There are two nodes, a and b. Their eth0
 * interfaces share one switch, their eth1 interfaces share another, and a trunk joins the switches.
 */
import { describe, expect, test } from 'vitest';
import { locateFaults, type NicSenderReceiverPair, type SuspectedFault } from '../../src/render/text/fault-location.js';

const NICS = ['a/eth0', 'a/eth1', 'b/eth0', 'b/eth1'];
const LEFT = ['a/eth0', 'b/eth0'];
const HINTS = { left: LEFT, right: ['a/eth1', 'b/eth1'] };

/** Returns a connectivity matrix in which every NIC receives from every other, except for the failing pairs. */
function connectivity(fails: (from: string, to: string) => boolean, nics = NICS): NicSenderReceiverPair[] {
  return nics.flatMap((from) => nics.filter((to) => to !== from && !fails(from, to)).map((to) => ({ from, to })));
}

const short = (found: SuspectedFault[]): [string, string[]][] => found.map(({ what, nics }) => [what, nics]);
const crosses = (from: string, to: string): boolean => LEFT.includes(from) !== LEFT.includes(to);

describe('fault location from the connectivity matrix', () => {
  test.each<[string, (from: string, to: string) => boolean, [string, string[]][]]>([
    ['nothing is broken', () => false, []],
    ['a NIC is dead', (from, to) => from === 'a/eth0' || to === 'a/eth0', [['silent', ['a/eth0']]]],
    ['a NIC receives nothing', (_from, to) => to === 'a/eth0', [['deaf', ['a/eth0']]]],
    ['a NIC sends nothing', (from) => from === 'b/eth1', [['mute', ['b/eth1']]]],
    [
      'one NIC cannot receive and another cannot send',
      (from, to) => to === 'a/eth0' || from === 'b/eth1',
      [
        ['deaf', ['a/eth0']],
        ['mute', ['b/eth1']],
      ],
    ],
    ['the trunk is cut', crosses, [['trunk', NICS]]],
    ['the trunk is cut one way', (from, to) => crosses(from, to) && LEFT.includes(from), [['trunk-one-way', NICS]]],
    ['a switch is dead', (from, to) => LEFT.includes(from) || LEFT.includes(to), [['switch', LEFT]]],
    ['one pair fails one way', (from, to) => from === 'a/eth0' && to === 'b/eth1', [['one-way', ['a/eth0', 'b/eth1']]]],
    ['no NIC receives from any other', () => true, [['nothing-heard', NICS]]],
  ])(
    'the diagnosis from the NIC-to-NIC connectivity matrix names only the components at fault when %s',
    (_what, fails, expected) => {
      expect(short(locateFaults(NICS, connectivity(fails), HINTS))).toEqual(expected);
    },
  );

  test('if the configuration does not say which switch each NIC is on, a dead switch is reported as failures of its NICs', () => {
    const dead = connectivity((from, to) => LEFT.includes(from) || LEFT.includes(to));
    expect(short(locateFaults(NICS, dead))).toEqual([
      ['silent', ['a/eth0']],
      ['silent', ['b/eth0']],
    ]);
  });

  test('with only two NICs, the diagnosis blames neither of them individually', () => {
    const two = ['a/eth0', 'b/eth0'];
    expect(short(locateFaults(two, [{ from: 'a/eth0', to: 'b/eth0' }]))).toEqual([['one-way', ['b/eth0', 'a/eth0']]]);
    expect(short(locateFaults(two, []))).toEqual([['nothing-heard', two]]);
  });

  test('a single NIC produces no diagnosis', () => {
    expect(locateFaults(['a/eth0'], [])).toEqual([]);
  });

  test('the diagnosis text names the NIC and the failed direction', () => {
    const [deaf] = locateFaults(
      NICS,
      connectivity((_from, to) => to === 'a/eth0'),
    );
    expect(deaf?.text).toBe(
      'a/eth0 can send but receives nothing. Check the inbound direction of the interface, its cable and its switch port.',
    );
  });
});
