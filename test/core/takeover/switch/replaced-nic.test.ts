import { describe, expect, it } from 'vitest';
import type { KernelNetworkChange } from '../../../../src/core/action.js';
import { SETTINGS_AT_BOOT, TakeoverBench } from '../bench.js';

const ALL = ['10.77.0.1', '10.77.0.5', 'fd77::1'];
/** An address that baton learned from the host, because it is not in the configuration file. */
const LEARNT = '10.77.0.5';

/** Replaces the active NIC with a new device, on which the kernel refuses the steps that `refuses` selects. */
function replaced(refuses: (step: KernelNetworkChange) => boolean): TakeoverBench {
  const bench = new TakeoverBench().start();
  bench.pass(10_000);
  bench.kernel.removeNic('eth0');
  bench.kernel.addNic('eth0', 9, { ...SETTINGS_AT_BOOT });
  bench.refuses = refuses;
  bench.observe();
  return bench;
}

const isLearnt = (step: KernelNetworkChange): boolean =>
  step.do === 'add-address' && step.nic === 'eth0' && step.address.local === LEARNT;

describe('a replacement NIC with the name of the active NIC', () => {
  it('a replacement NIC gets all addresses of the old one, even if the kernel refuses some for a while', () => {
    const bench = replaced(isLearnt);
    bench.pass(5000);
    expect(bench.addresses('eth0')).toEqual(['10.77.0.1', 'fd77::1']);
    bench.refuses = () => false;
    bench.pass(10_000);
    expect(bench.addresses('eth0')).toEqual(ALL);
    expect(bench.state.alarms).toEqual({});
  });

  it('all addresses fail over at once if the replacement NIC dies before it is fully configured', () => {
    const bench = replaced(isLearnt);
    bench.pass(5000);
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual(ALL);
  });

  it('baton eventually stops retrying an address that the kernel refuses on a replacement NIC', () => {
    const bench = replaced(isLearnt);
    bench.pass(600_000);
    expect(bench.addresses('eth0')).toEqual(['10.77.0.1', 'fd77::1']);
    const { length } = bench.events('switch-failed');
    bench.pass(600_000);
    expect(bench.events('switch-failed')).toHaveLength(length);
  });
});
