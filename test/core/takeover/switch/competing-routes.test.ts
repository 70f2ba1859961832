import { expect, test } from 'vitest';
import type { Address, Route } from '../../../../src/core/input.js';
import { makeTypicalKernel, TakeoverBench } from '../bench.js';

const SUBNET = 'fd77::/64';
const AUTOCONFIGURED: Address = {
  family: 6,
  local: 'fd77::abcd',
  prefixLength: 64,
  scope: 0,
  flags: 0,
  validS: 86_400,
};
const ADVERTISED: Route = {
  family: 6,
  destination: '::/0',
  gateway: 'fe80::fe',
  metric: 1024,
  table: 254,
  protocol: 9,
  scope: 0,
  type: 1,
  tos: 0,
  nic: 'eth1',
  flags: 0,
  expiresS: 1800,
};

function startWithStandby(address: Address, ...routes: Route[]): TakeoverBench {
  const kernel = makeTypicalKernel();
  kernel.apply({ do: 'add-address', nic: 'eth1', address });
  kernel.routes.push(...structuredClone(routes));
  const bench = new TakeoverBench(kernel).start();
  bench.pass(3000);
  return bench;
}

function nicsOfRoutesTo({ kernel }: TakeoverBench, destination: string): string[] {
  return kernel.routes.filter((route) => route.destination === destination).map(({ nic }) => nic);
}

test('traffic follows the active interface although the standby is autoconfigured, and the standby keeps its address', () => {
  const bench = startWithStandby(AUTOCONFIGURED, ADVERTISED);
  const nics = (): string[] => [...nicsOfRoutesTo(bench, SUBNET), ...nicsOfRoutesTo(bench, '::/0')];
  expect(nics()).toEqual(['eth0', 'eth0']);
  bench.carrier('eth0', false);
  expect(nics()).toEqual(['eth1', 'eth1']);
  bench.carrier('eth0', true);
  bench.pass(60_000);
  expect(nics()).toEqual(['eth0', 'eth0']);
  expect(bench.addresses('eth1')).toEqual([AUTOCONFIGURED.local]);
  expect(bench.events('mended')).toEqual(['mended competing-route']);
});

test.each([
  { why: 'the network has no route to that prefix', address: { ...AUTOCONFIGURED, local: 'fd88::1' }, to: 'fd88::/64' },
  { why: 'its metric is worse', address: { ...AUTOCONFIGURED, metric: 300 }, to: SUBNET },
  { why: 'an administrator added the address', address: { ...AUTOCONFIGURED, validS: undefined }, to: SUBNET },
])('a route stays on the standby if $why', ({ address, to }) => {
  const bench = startWithStandby(address as Address);
  expect(nicsOfRoutesTo(bench, to)).toContain('eth1');
  expect(bench.events('mended')).toEqual([]);
});

test.each([
  { why: 'a router advertises it again', everyMs: 4000, isRival: false },
  { why: 'a program puts it back', everyMs: 100, isRival: true },
])('a route that returns because $why: the alarm is $isRival', ({ everyMs, isRival }) => {
  const bench = startWithStandby(AUTOCONFIGURED);
  for (let i = 0; i < 10; i++) {
    if (!nicsOfRoutesTo(bench, '::/0').includes('eth1')) bench.kernel.routes.push(structuredClone(ADVERTISED));
    bench.observe();
    bench.pass(everyMs);
  }
  expect(bench.events('mended').length).toBeGreaterThan(2);
  expect('rival public' in bench.state.alarms).toBe(isRival);
});
