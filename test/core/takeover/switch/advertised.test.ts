import { describe, expect, it } from 'vitest';
import type { Route } from '../../../../src/core/input.js';
import { makeTypicalKernel, TakeoverBench } from '../bench.js';

const LEARNT: Route = {
  family: 6,
  destination: '::/0',
  gateway: 'fe80::fe',
  metric: 1024,
  table: 254,
  protocol: 9,
  scope: 0,
  type: 1,
  tos: 0,
  nic: 'eth0',
  flags: 0,
  expiresS: 1800,
};

/** Returns a bench whose kernel has learned its IPv6 default route from a router advertisement. */
function learnt(routes: Route[] = [LEARNT]): TakeoverBench {
  const kernel = makeTypicalKernel();
  kernel.routes = [...kernel.routes.filter((x) => x.destination !== '::/0'), ...structuredClone(routes)];
  return new TakeoverBench(kernel).start();
}

/** Returns the IPv6 default routes, in order of preference. */
function defaultRoutes({ kernel }: TakeoverBench): string[] {
  const all = kernel.routes.filter((x) => x.destination === '::/0').sort((a, b) => a.metric! - b.metric!);
  return all.map(({ nic, gateway, expiresS }) => `${gateway} ${nic} ${expiresS ?? 'for ever'}`);
}

describe('a route learned from router advertisements', () => {
  it('a route learned from a router is copied to the standby NIC, which learns none, and the copy is removed on failback', () => {
    const bench = learnt();
    bench.pass(10_000);
    bench.carrier('eth0', false);
    expect(defaultRoutes(bench)).toEqual(['fe80::fe eth1 for ever', 'fe80::fe eth0 1800']);
    bench.pass(2_000_000);
    bench.kernel.routes = bench.kernel.routes.filter((x) => x.protocol !== 9);
    bench.observe();
    bench.handleInput({ kind: 'stop-asked', how: 'restart' });
    bench.start().pass(10_000);
    expect(defaultRoutes(bench)).toEqual(['fe80::fe eth1 for ever']);
    bench.kernel.routes.push(structuredClone(LEARNT));
    bench.carrier('eth0', true);
    expect(defaultRoutes(bench)).toEqual(['fe80::fe eth0 1800']);
    expect(bench.state.ownedResources.routes.filter((x) => x.destination === '::/0')).toEqual([]);
    expect(bench.events('mended', 'not-moved')).toEqual([]);
  });

  it('a copied router-advertised route is restored on the standby NIC, and the one that the primary NIC learns again is left alone', () => {
    const bench = learnt();
    bench.carrier('eth0', false);
    bench.kernel.nics['eth0']!.carrier = true;
    bench.health('eth0', 'suspect', 'waiting');
    bench.kernel.routes = bench.kernel.routes.filter((x) => x.destination !== '::/0' || x.nic !== 'eth1');
    bench.observe();
    bench.pass(10_000);
    expect(defaultRoutes(bench)).toEqual(['fe80::fe eth1 for ever', 'fe80::fe eth0 1800']);
    expect(bench.events('mended')).toEqual(['mended removed-by-other']);
  });

  it('is not copied if the copy would merge with a static route whose metric is one lower', () => {
    const { expiresS: _, ...permanent } = LEARNT;
    const bench = learnt([LEARNT, { ...permanent, gateway: 'fd77::fd', metric: 1023, protocol: 4 }]);
    bench.carrier('eth0', false);
    bench.pass(10_000);
    expect(defaultRoutes(bench)).toEqual(['fd77::fd eth1 for ever', 'fe80::fe eth0 1800']);
    expect(bench.kernel.routes.filter(({ nextHops }) => nextHops !== undefined)).toEqual([]);
    bench.carrier('eth0', true);
    expect(defaultRoutes(bench)).toEqual(['fd77::fd eth0 for ever', 'fe80::fe eth0 1800']);
    expect(bench.events('mended', 'not-moved')).toEqual([]);
  });

  it('is copied before a static route whose gateway is on-link only through it', () => {
    const { gateway: _, ...onLink } = { ...LEARNT, destination: 'fd78::/64' };
    const { expiresS: __, ...behind } = { ...LEARNT, destination: 'fd90::/64', gateway: 'fd78::fd', protocol: 4 };
    const bench = learnt([onLink, behind]);
    const onStandby = (): string[] => bench.kernel.routes.flatMap((x) => (x.nic === 'eth1' ? x.destination : []));
    bench.refuses = (step) =>
      'route' in step && step.route.gateway === 'fd78::fd' && !onStandby().includes('fd78::/64');
    bench.carrier('eth0', false);
    expect(onStandby()).toContain('fd90::/64');
  });

  it('a route learned from a router is forgotten when the router disappears', () => {
    const bench = learnt();
    bench.kernel.routes = bench.kernel.routes.filter((x) => x.protocol !== 9);
    bench.observe();
    bench.pass(2000);
    bench.carrier('eth0', false);
    expect(defaultRoutes(bench)).toEqual([]);
  });

  it('an interface failover completes even if the standby refuses a route learned from a router', () => {
    const bench = learnt();
    bench.refuses = (step) => step.do === 'append-route' && step.route.destination === '::/0';
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', '10.77.0.5', 'fd77::1']);
    expect(bench.events('switch-failed')).toHaveLength(1);
  });
});

describe('an advertised route with a nexthop object', () => {
  const withObject: Route = { ...LEARNT, nextHopId: 7 };

  it('is copied without the object, and only the copy is removed on failback', () => {
    const bench = learnt([withObject]);
    bench.pass(10_000);
    bench.carrier('eth0', false);
    expect(defaultRoutes(bench)).toEqual(['fe80::fe eth1 for ever', 'fe80::fe eth0 1800']);
    expect(bench.kernel.routes.filter(({ nextHopId }) => nextHopId !== undefined)).toEqual([withObject]);
    bench.carrier('eth0', true);
    expect(defaultRoutes(bench)).toEqual(['fe80::fe eth0 1800']);
    expect(bench.events('mended', 'not-moved')).toEqual([]);
  });

  it('is not copied if the kernel hides its gateway', () => {
    const { gateway: _, ...hidden } = withObject;
    const bench = learnt([hidden]);
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toContain('fd77::1');
    expect(defaultRoutes(bench)).toHaveLength(1);
  });

  it.each([
    { why: 'it is on the idle standby', primary: LEARNT, standby: withObject, left: 2 },
    { why: "deleting the standby's route could hit it", primary: withObject, standby: LEARNT, left: 2 },
    { why: 'only plain routes compete', primary: LEARNT, standby: LEARNT, left: 1 },
  ])('is never deleted as a competing route: $why', ({ primary, standby, left }) => {
    const bench = learnt([primary, { ...standby, nic: 'eth1' }]);
    bench.pass(5000);
    expect(defaultRoutes(bench)).toHaveLength(left);
  });
});
