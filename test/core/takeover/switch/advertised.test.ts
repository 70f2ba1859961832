import { describe, expect, it } from 'vitest';
import type { Route } from '../../../src/input.js';
import { ordinaryKernel, Stand } from '../stand.js';

const LEARNT: Route = {
  ...{ family: 6, destination: '::/0', gateway: 'fe80::fe', metric: 1024, table: 254, protocol: 9, scope: 0, type: 1 },
  ...{ tos: 0, nic: 'eth0', flags: 0, expiresS: 1800 },
};

/** The kernel has its default route of IPv6 from a router. */
function learnt(): Stand {
  const kernel = ordinaryKernel();
  kernel.routes = [...kernel.routes.filter((x) => x.destination !== '::/0'), structuredClone(LEARNT)];
  return new Stand(kernel).start();
}

/** Where packets to elsewhere go, the first choice first. */
function ways({ kernel }: Stand): string[] {
  const all = kernel.routes.filter((x) => x.destination === '::/0').sort((a, b) => a.metric! - b.metric!);
  return all.map(({ nic, gateway, expiresS }) => `${gateway} ${nic} ${expiresS ?? 'for ever'}`);
}

describe('a route that the kernel learnt from a router', () => {
  it('is copied to the standby, which learns none, and stays on the primary, which has it back', () => {
    const stand = learnt();
    stand.pass(10_000);
    stand.carrier('eth0', false);
    expect(ways(stand)).toEqual(['fe80::fe eth1 for ever', 'fe80::fe eth0 1800']);
    stand.pass(2_000_000);
    stand.kernel.routes = stand.kernel.routes.filter((x) => x.protocol !== 9);
    stand.observe();
    stand.give({ kind: 'stop-asked', how: 'restart' });
    stand.start().pass(10_000);
    expect(ways(stand)).toEqual(['fe80::fe eth1 for ever']);
    stand.kernel.routes.push(structuredClone(LEARNT));
    stand.carrier('eth0', true);
    expect(ways(stand)).toEqual(['fe80::fe eth0 1800']);
    expect(stand.state.ledger.routes.filter((x) => x.destination === '::/0')).toEqual([]);
    expect(stand.events('mended', 'not-moved')).toEqual([]);
  });

  it('is defended on the standby, and left alone on a primary that learns it anew', () => {
    const stand = learnt();
    stand.carrier('eth0', false);
    stand.kernel.nics['eth0']!.carrier = true;
    stand.health('eth0', 'suspect', 'waiting');
    stand.kernel.routes = stand.kernel.routes.filter((x) => x.destination !== '::/0' || x.nic !== 'eth1');
    stand.observe();
    stand.pass(10_000);
    expect(ways(stand)).toEqual(['fe80::fe eth1 for ever', 'fe80::fe eth0 1800']);
    expect(stand.events('mended')).toEqual(['mended removed-by-other']);
  });

  it('is forgotten when the router is gone', () => {
    const stand = learnt();
    stand.kernel.routes = stand.kernel.routes.filter((x) => x.protocol !== 9);
    stand.observe();
    stand.pass(2000);
    stand.carrier('eth0', false);
    expect(ways(stand)).toEqual([]);
  });

  it('that the standby refuses holds up nothing', () => {
    const stand = learnt();
    stand.refuses = (step) => step.do === 'append-route' && step.route.destination === '::/0';
    stand.carrier('eth0', false);
    expect(stand.addresses('eth1')).toEqual(['10.77.0.1', '10.77.0.5', 'fd77::1']);
    expect(stand.events('switch-failed')).toHaveLength(1);
  });
});
