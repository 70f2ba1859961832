import { describe, expect, it } from 'vitest';
import { TakeoverBench } from '../bench.js';

const NODAD = 0x02;
const DAD_FAILED = 0x08;
const TENTATIVE = 0x40;
const V6 = 'fd77::1';

/**
 * Returns a bench whose kernel has detected `V6` on another machine (DAD failure), and therefore does not use the local
 * copy.
 */
function disputed(nic = 'eth0'): TakeoverBench {
  const bench = new TakeoverBench().start();
  bench.kernel.nics[nic]!.addresses.find(({ local }) => local === V6)!.flags |= DAD_FAILED;
  bench.observe();
  return bench;
}

function alarms({ state }: TakeoverBench): string[] {
  return Object.values(state.alarms).map(({ what, text }) => `${what}: ${text}`);
}

describe('an IPv6 address that another machine also has', () => {
  it('an IPv6 address that failed duplicate address detection stays unused, with an alarm that names it', () => {
    const bench = disputed();
    bench.pass(10_000);
    expect(bench.done.filter((step) => step.do === 'add-address')).toEqual([]);
    expect(alarms(bench)).toEqual([expect.stringMatching(/^address-conflict: .*fd77::1/) as string]);
  });

  it('a duplicate IPv6 address goes through duplicate address detection again when it moves, and is not announced', () => {
    const bench = disputed();
    bench.pass(10_000);
    const told = bench.events('announced').length;
    for (const [nic, carrier] of [
      ['eth1', false],
      ['eth0', true],
    ] as const) {
      bench.carrier('eth0', carrier);
      expect(bench.addresses(nic)).toContain(V6);
      const moved = bench.kernel.nics[nic]!.addresses.find(({ local }) => local === V6)!;
      expect(moved.flags & (NODAD | TENTATIVE)).toBe(TENTATIVE);
      expect(alarms(bench)).toHaveLength(1);
      moved.flags |= DAD_FAILED;
      bench.observe();
      bench.pass(10_000);
      expect(alarms(bench)).toHaveLength(1);
    }
    expect(bench.events('announced').length - told).toBe(4);
  });

  it('a duplicate IPv6 address is retried once a minute, and is used once the other machine is gone', () => {
    const bench = disputed();
    const ours = () => bench.kernel.nics['eth0']!.addresses.find(({ local }) => local === V6)!;
    bench.pass(61_000);
    expect(ours().flags & (NODAD | DAD_FAILED | TENTATIVE)).toBe(TENTATIVE);
    ours().flags |= DAD_FAILED;
    bench.observe();
    expect(alarms(bench)).toHaveLength(1);
    bench.pass(61_000);
    expect(ours().flags & DAD_FAILED).toBe(0);
    ours().flags &= ~TENTATIVE;
    bench.observe();
    bench.pass(200_000);
    expect(alarms(bench)).toEqual([]);
    expect(bench.done.filter((step) => step.do === 'delete-address')).toHaveLength(2);
  });

  it('the alarm for a duplicate IPv6 address clears when the kernel clears its DAD failure flag', () => {
    const bench = disputed();
    bench.kernel.nics['eth0']!.addresses.find(({ local }) => local === V6)!.flags &= ~DAD_FAILED;
    bench.observe();
    expect(alarms(bench)).toEqual([]);
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toContain(V6);
  });

  it('a DAD failure caused by another NIC of the same node does not block the address', () => {
    const bench = new TakeoverBench().start();
    const back = structuredClone(bench.kernel.nics['eth0']!.addresses.find(({ local }) => local === V6)!);
    bench.carrier('eth0', false);
    back.flags |= DAD_FAILED;
    bench.kernel.nics['eth0']!.addresses.unshift(back);
    bench.carrier('eth0', true);
    bench.pass(10_000);
    expect(bench.kernel.nics['eth0']!.addresses.find(({ local }) => local === V6)!.flags & DAD_FAILED).toBe(0);
    expect(bench.addresses('eth1')).toEqual([]);
    expect(alarms(bench)).toEqual([]);
  });
});
