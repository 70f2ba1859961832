import { describe, expect, it } from 'vitest';
import { Stand } from '../stand.js';

const NODAD = 0x02;
const DAD_FAILED = 0x08;
const TENTATIVE = 0x40;
const V6 = 'fd77::1';

/** The kernel has found V6 on another machine, and keeps ours quiet. */
function disputed(nic = 'eth0'): Stand {
  const stand = new Stand().start();
  stand.kernel.nics[nic]!.addresses.find(({ local }) => local === V6)!.flags |= DAD_FAILED;
  stand.observe();
  return stand;
}

function alarms({ state }: Stand): string[] {
  return Object.values(state.alarms).map(({ what, text }) => `${what}: ${text}`);
}

describe('an IPv6 address that another machine has, too', () => {
  it('stays quiet, with an alarm that names it', () => {
    const stand = disputed();
    stand.pass(10_000);
    expect(stand.done.filter((step) => step.do === 'add-address')).toEqual([]);
    expect(alarms(stand)).toEqual([expect.stringMatching(/^address-conflict: .*fd77::1/) as string]);
  });

  it('is asked for anew by the kernel where it moves, and not announced', () => {
    const stand = disputed();
    stand.pass(10_000);
    const told = stand.events('announced').length;
    for (const [nic, carrier] of [
      ['eth1', false],
      ['eth0', true],
    ] as const) {
      stand.carrier('eth0', carrier);
      expect(stand.addresses(nic)).toContain(V6);
      const moved = stand.kernel.nics[nic]!.addresses.find(({ local }) => local === V6)!;
      expect(moved.flags & (NODAD | TENTATIVE)).toBe(TENTATIVE);
      expect(alarms(stand)).toHaveLength(1);
      moved.flags |= DAD_FAILED;
      stand.observe();
      stand.pass(10_000);
      expect(alarms(stand)).toHaveLength(1);
    }
    expect(stand.events('announced').length - told).toBe(4);
  });

  it('is asked for again once a minute, and serves when the other machine is gone', () => {
    const stand = disputed();
    const ours = () => stand.kernel.nics['eth0']!.addresses.find(({ local }) => local === V6)!;
    stand.pass(61_000);
    expect(ours().flags & (NODAD | DAD_FAILED | TENTATIVE)).toBe(TENTATIVE);
    ours().flags |= DAD_FAILED;
    stand.observe();
    expect(alarms(stand)).toHaveLength(1);
    stand.pass(61_000);
    expect(ours().flags & DAD_FAILED).toBe(0);
    ours().flags &= ~TENTATIVE;
    stand.observe();
    stand.pass(200_000);
    expect(alarms(stand)).toEqual([]);
    expect(stand.done.filter((step) => step.do === 'delete-address')).toHaveLength(2);
  });

  it('is ours again when the kernel says so', () => {
    const stand = disputed();
    stand.kernel.nics['eth0']!.addresses.find(({ local }) => local === V6)!.flags &= ~DAD_FAILED;
    stand.observe();
    expect(alarms(stand)).toEqual([]);
    stand.carrier('eth0', false);
    expect(stand.addresses('eth1')).toContain(V6);
  });

  it('is ours all the same where the other one is a NIC of this node', () => {
    const stand = new Stand().start();
    const back = structuredClone(stand.kernel.nics['eth0']!.addresses.find(({ local }) => local === V6)!);
    stand.carrier('eth0', false);
    back.flags |= DAD_FAILED;
    stand.kernel.nics['eth0']!.addresses.unshift(back);
    stand.carrier('eth0', true);
    stand.pass(10_000);
    expect(stand.kernel.nics['eth0']!.addresses.find(({ local }) => local === V6)!.flags & DAD_FAILED).toBe(0);
    expect(stand.addresses('eth1')).toEqual([]);
    expect(alarms(stand)).toEqual([]);
  });
});
