/** Tests `mac: follow`. Testing a MAC takes time, and the standby under test may fail in the meantime. */

import { describe, expect, it } from 'vitest';
import { arpReply } from '../../../../src/core/wire/arp.js';
import { makeTypicalKernel, TakeoverBench } from '../bench.js';

const ALL = ['10.77.0.1', '10.77.0.5', 'fd77::1'];
const TARGET = '10.77.0.254';
const [HOME, ETH1, ETH2] = ['02:00:00:00:00:02', '02:00:00:00:00:03', '02:00:00:00:00:04'];
/** The time after which an unanswered MAC test has ended. */
const TESTED_MS = 500;

function benchWith(standby = ['eth1']): TakeoverBench {
  return new TakeoverBench(makeTypicalKernel(), { mac: 'follow', targets: [TARGET], standby }).start();
}

function macs({ kernel }: TakeoverBench): string[] {
  return ['eth0', 'eth1', 'eth2'].map((nic) => kernel.nics[nic]!.mac);
}

function answer(bench: TakeoverBench, nic: string): void {
  const bytes = arpReply('02:00:00:00:00:fe', TARGET, HOME, '0.0.0.0');
  bench.handleInput({ kind: 'frame-received', nic, bytes });
}

describe('mac: follow', () => {
  it('the MAC moves with the addresses once a ping target has answered to that MAC on the standby NIC', () => {
    const bench = benchWith();
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual([]);
    answer(bench, 'eth1');
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(macs(bench)[1]).toBe(HOME);
  });

  it('if no ping target answers the moved MAC, the addresses fail over without it and an alarm is raised', () => {
    const bench = benchWith();
    bench.carrier('eth0', false);
    bench.pass(TESTED_MS);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(macs(bench)[1]).toBe(ETH1);
    expect(bench.events('alarm-raised')).toEqual(['alarm-raised mac-refused']);
  });
});

describe('S8: one MAC on two ports', () => {
  it('a primary NIC that recovers while the standby NIC is using its MAC is given a different MAC', () => {
    const bench = new TakeoverBench(makeTypicalKernel(), {
      mac: 'follow',
      targets: [TARGET],
      autoSwitchBack: false,
    }).start();
    bench.carrier('eth0', false);
    answer(bench, 'eth1');
    bench.kernel.removeNic('eth0');
    bench.health('eth0', 'down', 'missing');
    bench.observe();
    bench.kernel.addNic('eth0', 9);
    bench.kernel.nics['eth0']!.mac = HOME;
    bench.health('eth0', 'up');
    bench.observe();
    expect(macs(bench)[1]).toBe(HOME);
    expect(macs(bench)[0]).not.toBe(HOME);
    expect(bench.addresses('eth1')).toEqual(ALL);
    bench.ask({ ask: 'link-switch', net: 'public', to: 'eth0' });
    expect(macs(bench)).toEqual([HOME, ETH1, ETH2]);
    expect(bench.addresses('eth0')).toEqual(ALL);
  });
});

describe('L6: the standby fails while the MAC is tested (seed 20744)', () => {
  it('if the standby NIC fails while the moved MAC is being tested on it, nothing moves, all NICs get their MACs back, and the recovered primary keeps its addresses', () => {
    const bench = benchWith();
    bench.carrier('eth0', false);
    bench.pass(100);
    bench.carrier('eth1', false);
    bench.carrier('eth0', true, 'suspect');
    bench.pass(5000);
    expect(bench.events('switch-started', 'mac-tested')).toEqual([]);
    expect(bench.events('switch-refused')).toContain('switch-refused standby-lost');
    expect(bench.journal.filter((x) => x.event === 'mac-taken').map(({ nic }) => nic)).toEqual(['eth1', 'eth0']);
    expect(macs(bench)).toEqual([HOME, ETH1, ETH2]);
    expect(bench.addresses('eth0')).toEqual(ALL);
  });

  it('if a standby NIC fails while the moved MAC is being tested on it, the next standby NIC is tried at once', () => {
    const bench = benchWith(['eth1', 'eth2']);
    bench.carrier('eth0', false);
    bench.pass(100);
    bench.carrier('eth1', false);
    answer(bench, 'eth2');
    expect(bench.addresses('eth2')).toEqual(ALL);
    expect(macs(bench).slice(1)).toEqual([ETH1, HOME]);
  });

  it('a standby NIC that failed while the moved MAC was being tested on it is tested again when it recovers', () => {
    const bench = benchWith();
    bench.carrier('eth0', false);
    bench.pass(100);
    bench.carrier('eth1', false);
    bench.pass(1000);
    expect(bench.events('alarm-raised')).toEqual(['alarm-raised standby-unfit']);
    bench.carrier('eth1', true);
    expect(bench.addresses('eth1')).toEqual([]);
    answer(bench, 'eth1');
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(macs(bench)[1]).toBe(HOME);
  });

  it('an operator who requested an interface switch gets an error if the standby NIC fails while the moved MAC is being tested on it', () => {
    const bench = benchWith();
    expect(bench.ask({ ask: 'link-switch', net: 'public' })).toBeUndefined();
    bench.carrier('eth1', false);
    expect(Object.values(bench.answers)).toEqual([
      { ok: false, code: 'failed', text: 'network public stays on eth0: eth1 is down (no carrier)' },
    ]);
    expect(macs(bench)).toEqual([HOME, ETH1, ETH2]);
  });

  it('a standby NIC that works but cannot send with the moved MAC gets its own MAC back and takes the addresses', () => {
    const bench = benchWith();
    bench.carrier('eth0', false);
    bench.health('eth1', 'down', 'mute');
    bench.pass(TESTED_MS);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(macs(bench)[1]).toBe(ETH1);
  });
});

describe('a NIC that must be set down to change its MAC', () => {
  const setDown = (standby: string[]): TakeoverBench => {
    const bench = benchWith(standby);
    bench.refuses = (step) => {
      if (step.do === 'set-mac' && step.nic === 'eth1') {
        bench.kernel.nics['eth1']!.carrier = false;
        bench.health('eth1', 'down', 'carrier');
      }
      return false;
    };
    return bench;
  };

  it('a NIC that loses its carrier during a MAC change is waited for, and tested once the carrier returns', () => {
    const bench = setDown(['eth1', 'eth2']);
    bench.carrier('eth0', false);
    bench.pass(3000);
    expect(bench.events('switch-refused', 'mac-tested', 'switch-started')).toEqual([]);
    bench.carrier('eth1', true);
    answer(bench, 'eth1');
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(macs(bench)[1]).toBe(HOME);
  });

  it('a NIC that loses its carrier during a MAC change is waited for only a limited time before the next standby is used', () => {
    const bench = setDown(['eth1', 'eth2']);
    bench.carrier('eth0', false);
    bench.pass(15_000);
    expect(bench.addresses('eth2')).toEqual(ALL);
  });
});
