import { describe, expect, it } from 'vitest';
import type { MacLocationInterval } from '../../drivers/lab.js';
import type { JournalEntry } from '../../src/core/status.js';
import { findMacFlaps } from '../../src/simulation/invariant/one-port.js';

const MAC = '02:ba:73:00:00:64';

function stay(node: string, nic: string, fromMs: number, toMs: number): MacLocationInterval {
  return { mac: MAC, node, nic, fromMs, toMs };
}

function taken(node: string, nic: string, at: number, mac = MAC): JournalEntry & { node: string } {
  return { at, node, nic, event: 'mac-taken', cause: 'placed', evidence: { mac } };
}

describe('S8: no MAC is used from two switch ports within a second, except in a logged move', () => {
  it('S8: the duplicate-MAC check allows a MAC to move to another switch port if the node on that port logged the move', () => {
    expect(
      findMacFlaps([stay('alpha', 'eth0', 0, 100), stay('beta', 'eth0', 101, 200)], [taken('beta', 'eth0', 100)]),
    ).toEqual([]);
  });

  it('S8: the duplicate-MAC check reports a MAC that moves to another switch port without any node logging it', () => {
    expect(findMacFlaps([stay('alpha', 'eth0', 0, 100), stay('beta', 'eth0', 101, 200)], [])).toEqual([
      `S8: MAC address ${MAC} was used from beta.eth0 at 101 ms, 1.0 ms after alpha.eth0, although no move of that MAC address was logged`,
    ]);
  });

  it.each([
    ['for another NIC of the node', taken('beta', 'eth1', 100)],
    ['by another node', taken('alpha', 'eth0', 100)],
    ['for another MAC', taken('beta', 'eth0', 100, '02:ba:73:00:00:65')],
    ['after the move', taken('beta', 'eth0', 102)],
  ])('S8: the duplicate-MAC check still reports a MAC move if it was only logged %s', (_, record) => {
    expect(findMacFlaps([stay('alpha', 'eth0', 0, 100), stay('beta', 'eth0', 101, 200)], [record])).toHaveLength(1);
  });

  it('S8: the duplicate-MAC check reports a MAC that reappears at its old switch port, because one log entry covers only one move', () => {
    const stays = [stay('alpha', 'eth0', 0, 100), stay('beta', 'eth0', 101, 200), stay('alpha', 'eth0', 201, 202)];
    const wrong = findMacFlaps(stays, [taken('alpha', 'eth0', 0), taken('beta', 'eth0', 100)]);
    expect(wrong).toEqual([expect.stringMatching(/alpha\.eth0 at 201 ms, 1\.0 ms after beta\.eth0/)]);
  });

  it('S8: the duplicate-MAC check allows a NIC to keep using a MAC reassigned within its node until the new NIC first uses it (seed 2007980)', () => {
    const stays = [stay('alpha', 'eth0', 101, 103), stay('alpha', 'eth1', 104, 200)];
    const given = [taken('alpha', 'eth0', 0), taken('alpha', 'eth1', 100)];
    expect(findMacFlaps(stays, given)).toEqual([]);
    expect(findMacFlaps([...stays, stay('alpha', 'eth0', 201, 202)], given)).toHaveLength(1);
    expect(findMacFlaps(stays, [...given, taken('alpha', 'eth0', 101)])).toHaveLength(1);
  });

  it('S8: a daemon that is killed during a change may leave one move between its own NICs unlogged, and no other', () => {
    const stays = [stay('alpha', 'eth0', 0, 100), stay('alpha', 'eth1', 107, 200)];
    expect(findMacFlaps(stays, [], ['alpha'])).toEqual([]);
    expect(findMacFlaps(stays, [], ['beta'])).toHaveLength(1);
    expect(findMacFlaps([...stays, stay('alpha', 'eth0', 201, 202)], [], ['alpha'])).toHaveLength(1);
    expect(findMacFlaps([stays[0]!, stay('beta', 'eth0', 101, 200)], [], ['alpha', 'beta'])).toHaveLength(1);
  });

  it('S8: the duplicate-MAC check allows a MAC to appear on any switch port after one second of silence', () => {
    expect(findMacFlaps([stay('alpha', 'eth0', 0, 100), stay('beta', 'eth0', 1100, 1200)], [])).toEqual([]);
    expect(findMacFlaps([stay('alpha', 'eth0', 0, 100), stay('beta', 'eth0', 1099, 1200)], [])).toHaveLength(1);
  });
});
