/** What each node reports of a fault in the simulator, beside what the client measured. */
import { expect, test } from 'vitest';
import type { Fault } from '../../src/drill/scenario.js';
import { behind, network } from '../practice/network.js';
import { SimulatedCluster } from '../practice/simulated-cluster.js';

type Story = (cluster: SimulatedCluster) => Promise<unknown>;

const cut = (nic: string): Fault => ({ fault: 'cut', at: { node: 'alpha', nic } });
const off = (node: string): Fault => ({ fault: 'power-off', node });
const once =
  (fault: Fault): Story =>
  (cluster) =>
    cluster.lab.inflict(fault);
/** The first is healed after a while, the second never. */
const healed =
  (fault: Fault, lasting?: Fault): Story =>
  async (cluster) => {
    if (lasting) await cluster.lab.inflict(lasting);
    await cluster.strike(fault, 8000);
  };
const halt: Story = async (cluster) => {
  await cluster.lab.operate('beta', ['package', 'halt', 'web']);
  await cluster.pass(3000, false);
  await cluster.lab.operate('beta', ['package', 'start', 'web']);
};
const SERVICE = behind({ service: { command: ['/lab/program', 'serve'], restarts: 1 } });
const hang = healed({ fault: 'freeze', node: 'alpha' });
const restart = once({ fault: 'slow-restart', node: 'alpha', forMs: 3000 });
const stop = once({ fault: 'stop', node: 'alpha' });
const die = once({ fault: 'program-die', node: 'alpha', package: 'web', nth: 1 });

// Of alpha, which holds the package, and of gamma: outages, then with a question mark what is unknown.
test.each<[string, object, Story, string, string]>([
  ['the holder loses its power', {}, healed(off('alpha')), '?no-daemon', 'at-most node-lost'],
  ['its daemon hangs', {}, hang, '?own-stall', 'at-most node-lost'],
  ['its daemon restarts slowly', {}, restart, '?no-daemon', '?unheard'],
  ['its daemon is stopped', {}, stop, 'about node-leaving, ?no-daemon', 'about node-leaving'],
  ['a cable is pulled', {}, healed(cut('eth0')), 'at-least local-switch', ''],
  [
    'it is cut off',
    {},
    healed(cut('eth0'), cut('eth1')),
    'at-least net-down-nowhere-to-go, ?no-quorum',
    'at-most node-lost',
  ],
  ['the quorum is lost', {}, healed(off('gamma'), off('beta')), 'about lease-over', '?no-daemon'],
  ['nobody may take over', { failover: 'manual' }, healed(off('alpha')), '?no-daemon', 'at-most package-down'],
  ['a program dies', SERVICE, die, 'at-least restart', ''],
  ['an operator halts it', {}, halt, 'halted', 'halted'],
])('%s', async (_, web, story, ...expected) => {
  const cluster = await SimulatedCluster.start(network(web));
  await story(cluster);
  await cluster.pass(4500, false);
  const reports = ['alpha', 'gamma'].map((node) => cluster.report(node).packages[0]!);
  const told = reports.map(({ outages, unknown, haltedMs }) =>
    [
      ...new Set(outages.map(({ bound, cause }) => `${bound} ${cause}`)),
      ...unknown.filter(({ cause }) => cause !== 'not-seen-yet').map(({ cause }) => `?${cause}`),
      ...(haltedMs > 0 ? ['halted'] : []),
    ].join(', '),
  );
  expect(told).toEqual(expected);
  const measuredMs = Math.max(0, ...cluster.gaps());
  // The gate closes a little before the lease that it goes by is over.
  for (const { bound, ms } of reports.flatMap(({ outages }) => outages)) {
    if (bound !== 'at-least') expect(ms).toBeGreaterThan(measuredMs - 30);
    if (bound !== 'at-most') expect(ms).toBeLessThan(measuredMs + 15);
  }
});
