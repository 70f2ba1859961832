import { describe, expect, it } from 'vitest';
import type { Package } from '../../../../src/base/cluster.js';
import { makeTypicalKernel, TakeoverBench } from '../bench.js';

const GAP = { primary: 'eth0', standby: 'eth1', rule: 'iifname "eth0" drop' };

function benchWith(nodesOfPackages: string[][], standby = ['eth1']): TakeoverBench {
  const bench = new TakeoverBench(makeTypicalKernel(), { standby });
  const packages = nodesOfPackages.map((nodes, i) => ({ name: `web${i}`, nodes, resources: [] }) as unknown as Package);
  Object.assign(bench.env, { cluster: { ...bench.env.cluster, packages } });
  return bench.start();
}

const PAIR = [['alpha', 'beta']];
const activeNic = ({ state }: TakeoverBench): string => state.nets['public']!.active;
const reportedUse = ({ state }: TakeoverBench): unknown => state.alarms['standby-firewall eth1']?.details?.['use'];

describe('a standby that lacks a blocking rule of its primary', () => {
  it('takes no addresses, also not from an operator, until the firewall is repaired', () => {
    const bench = benchWith(PAIR);
    bench.handleInput({ kind: 'firewall-read', gaps: [GAP] });
    expect(bench.ask({ ask: 'link-switch', net: 'public', to: 'eth1' })).toMatchObject({
      ok: false,
      text: 'eth1 lacks a firewall rule that eth0 has',
    });
    bench.carrier('eth0', false);
    bench.pass(60_000);
    expect([bench.addresses('eth1'), reportedUse(bench), bench.state.locks]).toEqual([[], 'excluded', {}]);
    bench.handleInput({ kind: 'firewall-read', gaps: [] });
    expect([activeNic(bench), bench.state.alarms]).toEqual(['eth1', {}]);
  });

  it('leaves the addresses to another standby', () => {
    const bench = benchWith(PAIR, ['eth1', 'eth2']);
    bench.handleInput({ kind: 'firewall-read', gaps: [GAP] });
    bench.carrier('eth0', false);
    expect(activeNic(bench)).toBe('eth2');
  });

  it('keeps the addresses that it has, and is excluded only after they have returned', () => {
    const bench = benchWith(PAIR);
    bench.carrier('eth0', false);
    bench.handleInput({ kind: 'firewall-read', gaps: [GAP] });
    bench.pass(60_000);
    expect([activeNic(bench), reportedUse(bench)]).toEqual(['eth1', 'active']);
    bench.carrier('eth0', true);
    bench.pass(60_000);
    expect([activeNic(bench), reportedUse(bench)]).toEqual(['eth0', 'excluded']);
  });

  it.each([
    ['has no package', []],
    ['has no peer', [['alpha']]],
    ['is the only node of one package', [...PAIR, ['alpha']]],
  ])('is still used by a node that %s', (_, packages) => {
    const bench = benchWith(packages);
    bench.handleInput({ kind: 'firewall-read', gaps: [GAP] });
    expect(reportedUse(bench)).toBe('kept');
    bench.carrier('eth0', false);
    expect(activeNic(bench)).toBe('eth1');
  });

  it('stays excluded after a restart, before the new daemon has read the firewall', () => {
    const bench = benchWith(PAIR);
    bench.handleInput({ kind: 'firewall-read', gaps: [GAP] });
    bench.carrier('eth0', false);
    bench.start().pass(5000);
    expect([bench.addresses('eth1'), reportedUse(bench)]).toEqual([[], 'excluded']);
  });
});
