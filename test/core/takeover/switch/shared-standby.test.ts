import { describe, expect, it } from 'vitest';
import { initialTakeoverState } from '../../../../src/core/takeover/state.js';
import { makeTypicalKernel, SETTINGS_AT_BOOT, TakeoverBench } from '../bench.js';
import type { ModelKernel } from '../model-kernel.js';

/** Returns a bench with two networks that each have their own primary and share eth1 as the standby. */
function shared(standby = ['eth1'], kernel?: ModelKernel, lan = '10.88.0.1'): TakeoverBench {
  const bench = new TakeoverBench(kernel, { standby: ['eth1', 'eth2', ...standby] });
  for (const nic of standby) bench.health(nic, 'up');
  const nets = bench.env.self.nets;
  nets.splice(
    0,
    1,
    {
      net: 'public',
      primary: 'eth0',
      standby,
      addresses: [{ family: 4, address: '10.77.0.1', prefixLength: 24 }],
    },
    {
      net: 'lan',
      primary: 'eth2',
      standby,
      addresses: [{ family: 4, address: lan, prefixLength: 24 }],
    },
  );
  bench.env.cluster.nets.push({ ...bench.env.cluster.nets[0]!, name: 'lan' });
  bench.state = initialTakeoverState(bench.env, bench.now);
  return bench.start();
}

describe('one standby for two primaries', () => {
  it('a standby NIC shared by two networks carries the addresses of both, and returns each set to its own primary NIC', () => {
    const bench = shared();
    bench.carrier('eth0', false);
    bench.carrier('eth2', false);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', '10.77.0.5', '10.88.0.1', 'fd77::1']);
    bench.pass(5000);
    bench.carrier('eth0', true);
    expect(bench.addresses('eth0')).toEqual(['10.77.0.1', '10.77.0.5', 'fd77::1']);
    expect(bench.addresses('eth1')).toEqual(['10.88.0.1']);
    bench.pass(5000);
    bench.carrier('eth2', true);
    expect(bench.addresses('eth2')).toEqual(['10.88.0.1']);
    expect(bench.addresses('eth1')).toEqual([]);
    expect(bench.events('mended').slice(1)).toEqual([]);
  });

  it('a network that leaves a shared standby NIC neither takes nor ends the multicast groups of the other', () => {
    const kernel = makeTypicalKernel();
    kernel.nics['eth2']!.groups.push('239.8.8.8');
    const bench = shared(['eth1'], kernel);
    const joinedOn = (nic: string): string[] => kernel.nics[nic]!.joined.toSorted();
    bench.carrier('eth0', false);
    bench.carrier('eth2', false);
    bench.pass(5000);
    expect(joinedOn('eth1')).toEqual(['239.1.2.3', '239.8.8.8']);
    bench.carrier('eth0', true);
    bench.pass(5000);
    expect(joinedOn('eth1')).toEqual(['239.8.8.8']);
    expect(joinedOn('eth0')).not.toContain('239.8.8.8');
    bench.carrier('eth2', true);
    expect(joinedOn('eth1')).toEqual([]);
  });

  it('when two networks on a shared standby NIC use the same subnet, the failback of one does not remove the address of the other', () => {
    const bench = shared(['eth1'], undefined, '10.77.0.9');
    for (const { settings } of Object.values(bench.kernel.nics)) settings['ipv4/conf/{nic}/promote_secondaries'] = '0';
    bench.observe();
    bench.carrier('eth0', false);
    bench.carrier('eth2', false);
    bench.pass(5000);
    bench.carrier('eth0', true);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.9']);
    bench.pass(5000);
    expect(bench.events('mended').filter((x) => x.includes('other'))).toEqual([]);
  });

  it('a shared standby NIC keeps the addresses of both networks across a daemon restart', () => {
    const bench = shared();
    bench.carrier('eth0', false);
    bench.carrier('eth2', false);
    bench.pass(5000);
    bench.handleInput({ kind: 'stop-asked', how: 'restart' });
    bench.start();
    bench.pass(5000);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', '10.77.0.5', '10.88.0.1', 'fd77::1']);
    bench.carrier('eth2', true);
    expect(bench.addresses('eth2')).toEqual(['10.88.0.1']);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', '10.77.0.5', 'fd77::1']);
  });
});

describe('two standbys for two primaries', () => {
  it('two shared standby NICs take over one network each, and one NIC carries both networks when the other dies', () => {
    const kernel = makeTypicalKernel();
    kernel.addNic('eth3', 9, { ...SETTINGS_AT_BOOT });
    const bench = shared(['eth1', 'eth3'], kernel);
    bench.carrier('eth0', false);
    bench.carrier('eth2', false);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', '10.77.0.5', 'fd77::1']);
    expect(bench.addresses('eth3')).toEqual(['10.88.0.1']);
    bench.carrier('eth1', false);
    expect(bench.addresses('eth3')).toEqual(['10.77.0.1', '10.77.0.5', '10.88.0.1', 'fd77::1']);
    bench.pass(5000);
    bench.carrier('eth2', true);
    expect(bench.addresses('eth2')).toEqual(['10.88.0.1']);
    expect(bench.addresses('eth3')).toEqual(['10.77.0.1', '10.77.0.5', 'fd77::1']);
    expect(bench.events('switch-failed')).toEqual([]);
  });
});
