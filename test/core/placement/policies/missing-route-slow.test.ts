/** A routed package leaves a node that has no route to its clients, but only on proof and only for a better node. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { parseScenario } from '../../../../src/simulation/load.js';
import { startLabAtOnce } from '../../../kit/simulator.js';

const V4 = '192.0.2.100';
const V6 = '2001:db8::100';
const defaults = (n: number): string[] => [`default via 10.77.${n}.254 dev eth0`, `default via fd0${n}::fe dev eth0`];

interface Case {
  addresses?: string[];
  routes?: { alpha?: string[]; beta?: string[] };
  /** The routes that are removed, each as a node and a destination. */
  removed: string[];
}

async function ownerAfter({ addresses = [V4], routes, removed }: Case): Promise<string | null> {
  const node = (n: number): object => ({
    public: { primary: 'eth0', address: [`10.77.${n}.1/24`, `fd0${n}::1/64`], targets: [`10.77.${n}.254`] },
    private1: { primary: 'hb0', address: `10.78.0.${n}/24` },
  });
  const network = {
    title: 'missing routes',
    topology: {
      switches: ['left', 'right', 'heart', 'spare'],
      nodes: { alpha: { eth0: 'left', hb0: 'heart', eth9: 'spare' }, beta: { eth0: 'right', hb0: 'heart' } },
      routes: { alpha: defaults(1), beta: defaults(2), ...routes },
      router: { ports: { left: ['10.77.1.254/24', 'fd01::fe/64'], right: ['10.77.2.254/24', 'fd02::fe/64'] } },
      clients: { client: { switch: 'spare', addresses: ['10.99.0.1/24'] } },
    },
    cluster: {
      quorum: 'none',
      nets: { public: { routed: true }, private1: { heartbeat: 'private' } },
      nodes: { alpha: node(1), beta: node(2) },
      packages: {
        web: { nodes: ['alpha', 'beta'], resources: addresses.map((address) => ({ address, net: 'public' })) },
      },
    },
    steps: [],
    until: '1s',
  };
  const lab = await startLabAtOnce(parseScenario(JSON.stringify(network), 'missing-routes.yaml'));
  await lab.runUntil(3000);
  if (removed.length > 0) expect(lab.currentOwner(addresses[0]!)).toBe('alpha');
  for (const route of removed) await lab.injectFault(parseFault(`remove-route ${route}`));
  await lab.runUntil(11_000);
  return lab.currentOwner(addresses[0]!);
}

test.each<[string, Case]>([
  ['loses its IPv6 default route', { addresses: [V4, V6], removed: ['alpha ::/0'] }],
  ['starts without a default route', { routes: { alpha: [] }, removed: [] }],
  [
    'loses the default route for an address in its own subnet',
    { addresses: ['10.77.1.100'], removed: ['alpha 0.0.0.0/0'] },
  ],
  [
    'keeps only routes to a single host and to the other node',
    {
      routes: {
        alpha: [...defaults(1), '10.77.2.0/24 via 10.77.1.254 dev eth0', '10.9.9.9/32 via 10.77.1.254 dev eth0'],
      },
      removed: ['alpha 0.0.0.0/0'],
    },
  ],
])('a routed package leaves a node that %s', async (_, setup) => {
  expect(await ownerAfter(setup)).toBe('beta');
});

test.each<[string, Case]>([
  ['the package does not use the address family', { removed: ['alpha ::/0'] }],
  ['both nodes lose the route', { removed: ['alpha 0.0.0.0/0', 'beta 0.0.0.0/0'] }],
  ['the other node never had the route', { routes: { beta: [] }, removed: ['alpha 0.0.0.0/0'] }],
  [
    'the other node loses another route that it needs',
    { addresses: [V4, V6], removed: ['alpha 0.0.0.0/0', 'beta ::/0'] },
  ],
  [
    'another route may lead to the clients',
    { routes: { alpha: [...defaults(1), '10.99.0.0/16 via 10.77.1.254 dev eth0'] }, removed: ['alpha 0.0.0.0/0'] },
  ],
  [
    'the default route uses an interface that baton does not manage',
    { routes: { alpha: ['default dev eth9'] }, removed: [] },
  ],
  ['the clients may be in the same subnet', { addresses: ['10.77.1.100'], routes: { alpha: [] }, removed: [] }],
])('a routed package stays if %s', async (_, setup) => {
  expect(await ownerAfter(setup)).toBe('alpha');
});
