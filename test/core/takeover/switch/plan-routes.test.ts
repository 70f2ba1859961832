import { expect, test } from 'vitest';
import type { Route } from '../../../../src/core/input.js';
import { KernelChangePlan, type AddressMovePlanInput } from '../../../../src/core/takeover/switch/plan-draft.js';
import { planIpv6RouteMoves } from '../../../../src/core/takeover/switch/plan-routes.js';

const hopOver = (nic: string) => ({ nic, gateway: 'fd77::fe', flags: 0, hops: 0 });
const defaultRoute = (nic: string, ...hops: string[]) =>
  ({ family: 6, destination: '::/0', table: 254, metric: 1024, nic, nextHops: hops.map(hopOver) }) as Route;

test('a failback keeps the next hop that a network manager has merged into the route on the standby', () => {
  const plan = new KernelChangePlan();
  const deleteOldRoutes = planIpv6RouteMoves(plan, {
    nicConfig: { routes: [defaultRoute('eth0', 'eth0', 'eth0')] },
    home: 'eth0',
    target: { nic: 'eth0', routes: [defaultRoute('eth0', 'eth0', 'eth1')] },
    others: [{ nic: 'eth1', routes: [defaultRoute('eth1', 'eth0', 'eth1')] }],
    beside: [],
  } as unknown as AddressMovePlanInput);
  deleteOldRoutes();
  expect(plan.steps).toMatchObject([
    { do: 'replace-route' },
    { do: 'delete-route', route: { nextHops: [hopOver('eth1')] } },
  ]);
});
