import { expect, test } from 'vitest';
import { FloatingBench, packageWithAddresses } from './floating/floating-bench.js';

/** Returns the interfaces that have a route to the prefix after an interface failover, and the deletions that were requested. */
function failOver(address: string, destination: string): { nics: string[]; deletions: number } {
  const bench = new FloatingBench({ packages: [packageWithAddresses('web', address)] }).start();
  bench.grant({ web: 5 });
  bench.pass(1000);
  let deletions = 0;
  bench.refuses = (step) => {
    if (step.do === 'delete-route' && step.route.destination === destination) deletions++;
    return false;
  };
  bench.health('eth0', 'down', 'carrier');
  bench.pass(200);
  expect(bench.addresses('eth1')).toHaveLength(1);
  return {
    nics: bench.kernel.routes.flatMap((route) => (route.destination === destination ? route.nic : [])),
    deletions,
  };
}

test.each([
  ['fd77::100/64', 'fd77::/64', 1],
  ['fd88::100/64', 'fd88::/64', 1],
  // The kernel removes these routes by itself.
  ['fd77::100', 'fd77::/64', 0],
  ['10.77.0.100/24', '10.77.0.0/24', 0],
])('with the virtual IP %s, an interface failover leaves no route to %s behind', (address, destination, deletions) => {
  expect(failOver(address, destination)).toEqual({ nics: ['eth1'], deletions });
});

test('a package that leaves does not take a prefix route that another package needs', () => {
  const packages = [packageWithAddresses('web', 'fd88::100/64'), packageWithAddresses('mail', 'fd88::101/64')];
  const bench = new FloatingBench({ packages }).start();
  bench.grant({ web: 5, mail: 5 });
  bench.grant({ mail: 5 });
  expect(bench.addresses()).toEqual(['fd88::101']);
  expect(bench.kernel.routes.filter(({ destination }) => destination === 'fd88::/64')).toHaveLength(1);
});
