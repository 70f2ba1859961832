/** `test/cli/setup/gateway-kernel.test.ts` shows that clients do not notice the adoption of a route. */

import { describe, expect, onTestFinished, test } from 'vitest';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';

const ROUTES = new URL('../../../src/cli/cutover/routes.ts', import.meta.url);

describe.skipIf(!asRoot)('adopting a route changes only its protocol (needs root)', () => {
  test.each([
    ['default via 10.77.0.254 metric 5', 'default via 10.77.0.253 metric 6'],
    ['default via fe80::1 dev eth0', 'default via fe80::2 dev eth0 metric 1025'],
    ['::/0 via fe80::1 dev eth0 metric 50 table 7', '::/0 via fe80::1 dev eth0 metric 51 table 7'],
    ['fd99::/64 nexthop via fe80::1 dev eth0 nexthop via fe80::2 dev eth0', 'blackhole fd99::/48'],
    ['fd99::/64 dev eth0', 'fd99::/64 dev eth1'],
  ])('%s, beside %s', async (route, other) => {
    const host = new Namespace('routes', 'alpha');
    onTestFinished(() => host.remove());
    host.ip('link add eth0 up type veth peer name eth1');
    host.ip('link set eth1 up');
    host.ip('address add 10.77.0.1/24 dev eth0');
    host.ip(`route append proto static ${other}`);
    host.ip(`route append proto 18 ${route}`);
    const list = (protocol: string): string =>
      host.ip(`route show table all proto ${protocol}`).replaceAll('linkdown ', '');
    const [keepaliveds, others] = ['18', 'static'].map(list);
    expect(keepaliveds).not.toBe('');

    await host.call(ROUTES, 'adoptRoute', route);

    expect(['18', '184', 'static'].map(list)).toEqual(['', keepaliveds, others]);
  });
});
