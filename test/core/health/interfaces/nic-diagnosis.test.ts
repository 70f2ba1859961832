import { describe, expect, it } from 'vitest';
import {
  diagnoseNic,
  summarizeReachability,
  type NicEvidence,
  type NicFinding,
} from '../../../../src/core/health/interfaces/nic-diagnosis.js';
import type { ConnectivityMatrix, ReceptionState } from '../../../../src/core/health/poller/matrix.js';

/**
 * Builds the evidence about NIC x. The pair `x>y` means that x receives frames from y. `known` lists the NICs whose
 * reports are available, and the report of x always is.
 */
function evidence(
  pairs: string,
  rest: Partial<NicEvidence> & { known?: string; undecided?: string } = {},
): NicEvidence {
  const known = `x ${rest.known ?? 'y z w'}`.split(' ');
  const split = (text: string): string[][] =>
    text
      .split(' ')
      .filter(Boolean)
      .map((pair) => pair.split('>'));
  const heard = split(pairs);
  const open = split(rest.undecided ?? '');
  const has = (list: string[][], by: string, of: string): boolean => list.some(([a, b]) => a === by && b === of);
  const relation = (by: string, of: string): ReceptionState => {
    if (!known.includes(by)) return 'unknown';
    if (has(heard, by, of)) return 'hears';
    return has(open, by, of) ? 'undecided' : 'not';
  };
  const hearing: ConnectivityMatrix = {
    known,
    relation,
    heardOf: (by) => (known.includes(by) ? heard.filter(([a]) => a === by).map(([, b]) => b!) : []),
    hasLaterFrame: () => true,
  };
  return { nic: 'x', hearing, target: 'none', proven: true, wholeWindow: true, ...rest };
}

const rows: [string, NicFinding, NicEvidence][] = [
  ['receives from a peer and is received by it', 'up', evidence('x>y y>x')],
  [
    'reaches a ping target but none of the peers, which reach each other,',
    'up',
    evidence('y>z z>y', { target: 'answers' }),
  ],
  ['exchanges no frames with peers that reach each other', 'silent', evidence('y>z')],
  [
    'has received nothing since carrier-up while peers reach each other',
    'unproven',
    evidence('y>z z>y', { proven: false }),
  ],
  ['exchanges no frames with peers that do not reach each other either', 'isolated', evidence('')],
  ['exchanges no frames with the only other NIC on the network', 'isolated', evidence('', { known: 'y' })],
  ['has exchanged no frames for less than a full window', 'undecided', evidence('y>z', { wholeWindow: false })],
  ['receives nothing but may still have reached a peer', 'undecided', evidence('y>z', { undecided: 'y>x' })],
  ['reaches a peer but receives nothing, while that peer receives from a third NIC,', 'deaf', evidence('y>x y>z')],
  ['reaches a peer but receives nothing, while a third NIC receives from that peer,', 'deaf', evidence('y>x z>y')],
  ['reaches its only peer but receives nothing', 'one-way', evidence('y>x', { known: 'y' })],
  [
    'receives nothing while frames from a working third NIC are not yet due',
    'one-way',
    evidence('y>x y>z', { undecided: 'x>z' }),
  ],
  [
    'reaches a peer but has received nothing for less than a full window',
    'undecided',
    evidence('y>x y>z', { wholeWindow: false }),
  ],
  ['receives frames but reaches no peer, while a peer receives from a third NIC,', 'mute', evidence('x>y x>z y>z')],
  ['receives from two peers but reaches only one of them', 'one-way', evidence('x>y x>z y>z z>x')],
  ['receives from its only peer but does not reach it', 'one-way', evidence('x>y', { known: 'y' })],
  [
    'receives from two peers and reaches neither, as far as the only available report shows,',
    'one-way',
    evidence('x>y x>z y>z', { known: 'y' }),
  ],
  ['receives frames and may still have reached a peer', 'undecided', evidence('x>y x>z y>z', { undecided: 'y>x' })],
  ['reaches no ping target while another NIC does', 'unreachable', evidence('x>y y>x', { target: 'unreachable' })],
  [
    'reaches neither peers nor a ping target that answers another NIC',
    'unreachable',
    evidence('', { target: 'unreachable' }),
  ],
  ['is still waiting for replies from its ping target', 'undecided', evidence('x>y y>x', { target: 'undecided' })],
  ['reaches neither its working peers nor the ping target', 'silent', evidence('y>z', { target: 'unreachable' })],
  ['reaches only part of the network, while the other NICs reach each other,', 'split', evidence('x>y y>x z>w w>z')],
  ['reaches all peers except those that receive nothing at all', 'up', evidence('x>y y>x')],
  [
    'reaches part of the network and may still receive from the rest',
    'up',
    evidence('x>y y>x z>w w>z', { undecided: 'x>z x>w' }),
  ],
  ['has a one-way link to a peer, while both work with a third NIC,', 'one-way', evidence('x>y x>z y>z z>x z>y')],
  ['receives nothing from a peer that no other NIC receives from either', 'up', evidence('x>z z>x y>x y>z')],
  ['does not reach a peer that receives from no other NIC either', 'up', evidence('x>y x>z z>x z>y')],
  ['receives nothing and has no reports from peers', 'isolated', evidence('', { known: '' })],
  ['has had no peer to receive from since carrier-up', 'unproven', evidence('', { proven: false })],
];

describe('the NIC classification table', () => {
  it.each(rows)('a NIC that %s is classified as `%s`', (_, finding, given) => {
    expect(diagnoseNic(given, summarizeReachability(given))).toBe(finding);
  });
});
