/** Tests the final check of invariant S7. The host is damaged by hand, so no daemon runs. */

import { describe, expect, it } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import type { Host } from '../../../drivers/simulator/host/host.js';
import { HostRestoredInvariant } from '../../../src/simulation/invariant/host-restored.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { buildLab } from '../../kit/simulator.js';
import { FakeFacts } from './fake-facts.js';

async function fixture() {
  const lab = await buildLab(loadScenario('both-cables-return'));
  await lab.runUntil(lab.now() + 5000);
  const facts = Object.assign(new FakeFacts(), { cluster: lab.clusterOf('alpha'), nodes: ['alpha'] });
  const rule = new HostRestoredInvariant(facts, lab);
  facts.pass(5000);
  const end = (): string[] => {
    rule.ended();
    return facts.violations;
  };
  return { rule, host: lab.network.hosts.get('alpha')!, end };
}

const staticRoute = (host: Host) => host.routes.list.find((it) => it.destination === '10.90.0.0/16')!;
const loseRoute = (host: Host) => host.routes.list.splice(host.routes.list.indexOf(staticRoute(host)), 1);

describe('S7: the configuration of a host at the end of a run', () => {
  it('accepts a host that is as it booted', async () => {
    expect((await fixture()).end()).toEqual([]);
  });

  it.each([
    { why: 'a lost route', damage: loseRoute, text: /is missing the route 10.90.0.0\/16/ },
    {
      why: 'a route that stayed on the standby',
      damage: (host: Host) => host.routes.list.push({ ...loseRoute(host)[0]!, nic: 'eth1' }),
      text: /has the route 10.90.0.0\/16 .*dev eth1/,
    },
    {
      why: 'an additional route',
      damage: (host: Host) => host.routes.list.push({ ...staticRoute(host), destination: '10.91.0.0/16' }),
      text: /has the route 10.91.0.0\/16/,
    },
    {
      why: 'another MAC address',
      damage: (host: Host) => (host.nics.get('eth1')!.mac = '02:00:00:00:00:99'),
      text: /has the MAC address 02:00:00:00:00:99 on eth1/,
    },
  ])('reports $why', async ({ damage, text }) => {
    const { host, end } = await fixture();
    damage(host);
    expect(end()).toContainEqual(expect.stringMatching(text));
  });

  it.each([
    { fault: 'remove-route alpha 10.90.0.0/16', violations: 0 },
    { fault: 'remove-route alpha default', violations: 1 },
  ])('excuses only the route that a fault has removed: $fault', async ({ fault, violations }) => {
    const { rule, host, end } = await fixture();
    rule.faulted(parseFault(fault), true);
    loseRoute(host);
    expect(end()).toHaveLength(violations);
  });
});
