import { expect, it } from 'vitest';
import { floatingAddressesOnNic } from '../../../../src/core/takeover/floating/floating.js';
import { makeTypicalKernel } from '../bench.js';
import { FloatingBench, packageWithAddresses } from './floating-bench.js';

/** Returns a node that serves `address`, and otherwise has only IPv4 addresses and no default route. */
function holding(address: string, ipv6Disabled = '0'): FloatingBench {
  const kernel = makeTypicalKernel();
  const nic = kernel.nics['eth0']!;
  nic.addresses = nic.addresses.filter(({ family }) => family === 4);
  nic.settings['ipv6/conf/{nic}/disable_ipv6'] = ipv6Disabled;
  kernel.routes.splice(0, Infinity, ...kernel.routes.filter(({ family, gateway }) => family === 4 && !gateway));
  const bench = new FloatingBench(
    { packages: [packageWithAddresses('web', address)], addresses: ['10.77.0.1/24'] },
    kernel,
  ).start();
  bench.grant({ web: 5 }, 60_000);
  bench.pass(6000);
  return bench;
}

const alarms = ({ state }: FloatingBench): string[] =>
  Object.values(state.alarms).flatMap(({ what, text }) => (what === 'unsuitable' ? text : []));

it('a floating IPv6 address that no route covers is added as a /64', () => {
  const bench = holding('fd77::100');
  expect(bench.kernel.nics['eth0']!.addresses.find(({ local }) => local === 'fd77::100')?.prefixLength).toBe(64);
  expect(floatingAddressesOnNic(bench, 'eth0', ['public'])).toEqual(['fd77::100/64']);
  expect(alarms(bench)).toEqual([]);
});

it('a floating IPv4 address that no route covers raises an alarm, unless it has a prefix length', () => {
  expect(alarms(holding('10.99.0.100'))).toEqual([expect.stringContaining('for example 10.99.0.100/24')]);
  expect(alarms(holding('10.99.0.100/24'))).toEqual([]);
  expect(alarms(holding('10.77.0.100'))).toEqual([]);
});

it('a floating IPv6 address raises an alarm if IPv6 is disabled on the interface', () => {
  expect(alarms(holding('fd77::100', '1'))).toEqual([expect.stringContaining('eth0/disable_ipv6=0')]);
});
