/** The verdict and the report of a node that sees only a part of what happens. */

import { expect, test } from 'vitest';
import { scenarioSchema, type Fault } from '../../drivers/scenario/scenario.js';
import { serviceStates } from '../../src/render/alarm/service-state.js';
import { diagnose } from '../../src/render/diagnosis/diagnose.js';
import { collectPackageHistories, packageAvailabilityIntervals } from '../../src/uptime/intervals.js';
import { NODES, WEB_ADDRESS } from '../companion/drill/network.js';
import { SimulatedCluster } from '../companion/drill/simulated-cluster.js';

const PAIR = ['alpha', 'beta'];

/** Starts a cluster with a private heartbeat network. Two nodes run without a quorum. */
function start(nodes: string[], { web = {}, targets = ['10.77.0.254'], standby = [] as string[], more = {} } = {}) {
  const each = (of: (n: number) => object): object => Object.fromEntries(nodes.map((name, i) => [name, of(i + 1)]));
  const scenario = scenarioSchema.parse({
    title: 'partial view',
    topology: {
      switches: ['left', 'blue'],
      nodes: each(() => ({ eth0: 'left', ...(standby.length > 0 && { eth1: 'left' }), hb0: 'blue' })),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'] } },
    },
    cluster: {
      nets: { public: { heartbeat: 'public', targets, upDelay: '200ms' }, link: { heartbeat: 'private' } },
      nodes: each((n) => ({
        public: { primary: 'eth0', standby, address: `10.77.0.${n}/24` },
        link: { primary: 'hb0', address: `10.91.0.${n}/24` },
      })),
      packages: { web: { nodes, resources: [{ address: WEB_ADDRESS, net: 'public' }], ...web } },
      ...(nodes.length === 2 && { quorum: 'none' }),
      ...more,
    },
    steps: [],
    until: '1s',
  });
  return SimulatedCluster.start({ ...scenario, name: 'partial-view' });
}

const verdict = async (cluster: SimulatedCluster, node: string) => serviceStates((await cluster.lab.status(node))!)[0]!;

test('a confirmed outage stays in the report when the only observer is lost', async () => {
  const web = { checks: [{ http: 'http://127.0.0.1/' }], reachability: { failover: false } };
  const cluster = await start(PAIR, { web });
  cluster.lab.network.clients.get('client')!.ports.use([WEB_ADDRESS]);
  await cluster.pass(6000, false);
  await cluster.lab.injectFault({ fault: 'block-service', node: 'alpha' });
  await cluster.pass(10_000, false);
  expect(await verdict(cluster, 'alpha')).toMatchObject({ state: 'down', cause: 'unreachable' });
  await cluster.lab.injectFault({ fault: 'stop', node: 'beta' });
  await cluster.pass(4000, false);
  expect(await verdict(cluster, 'alpha')).toMatchObject({ state: 'down', cause: 'unreachable' });
  expect(cluster.report('alpha').packages[0]!.outMs).toBeGreaterThan(10_000);
});

test.each([
  ['freeze', 0],
  ['power-off', 1],
] as const)('S24: with fence: none, a failover after %s is reported as %i outages', async (fault, outages) => {
  const cluster = await start(NODES, { more: { fence: 'none' } });
  await cluster.pass(2000, false);
  await cluster.lab.injectFault({ fault, node: 'alpha' });
  await cluster.pass(3000, false);
  expect(await verdict(cluster, 'gamma')).toMatchObject({ state: 'up', node: 'beta' });
  for (const node of ['beta', 'gamma']) expect(cluster.report(node).packages[0]!.outages).toHaveLength(outages);
});

test('S24: with fence: none, a node that has never heard the active node reports no outage', async () => {
  const cluster = await start(NODES, { web: { failover: 'manual' }, more: { fence: 'none' } });
  await cluster.lab.injectFault({ fault: 'power-off', node: 'gamma' });
  await cluster.lab.injectFault({ fault: 'freeze', node: 'alpha' });
  await cluster.lab.clearFault({ fault: 'power-off', node: 'gamma' });
  await cluster.pass(8000, false);
  const entries = cluster.journals['gamma']!.filter(({ event }) => event === 'service');
  expect(entries.at(-1)).toMatchObject({ cause: 'unheard' });
  expect(cluster.report('gamma').packages[0]!.outages).toEqual([]);
});

test('S24: a node that learns of the end of a restart before it hears the new daemon reports no outage', async () => {
  const cluster = await start(NODES);
  await cluster.lab.injectFault({ fault: 'slow-restart', node: 'alpha', forMs: 3000 });
  await cluster.pass(2500, false);
  const { coordinator } = (await cluster.lab.status('gamma'))!.membership!;
  const follower = coordinator === 'beta' ? 'gamma' : 'beta';
  await cluster.injectFor({ fault: 'block', from: 'alpha', to: follower }, 1300);
  const entries = cluster.journals[follower]!.filter(({ event }) => event === 'service');
  expect(entries.slice(-2).map(({ to, cause }) => (to === 'served' ? to : cause))).toEqual(['unheard', 'served']);
});

test('S24: a node does not call a package down while the coordinator leaves it on a node that it hears', async () => {
  const mail = { nodes: ['beta', 'gamma'], resources: [{ address: '10.77.0.101', net: 'public' }] };
  const web = { nodes: NODES, resources: [{ address: WEB_ADDRESS, net: 'public' }] };
  const cluster = await start(NODES, { more: { packages: { web, mail } } });
  await cluster.pass(3000, false);
  const { coordinator } = (await cluster.lab.status('gamma'))!.membership!;
  const [unheard, index] = coordinator === 'alpha' ? ['beta', 1] : ['alpha', 0];
  await cluster.lab.injectFault({ fault: 'block', from: unheard, to: 'gamma' });
  await cluster.pass(6000, false);
  const status = (await cluster.lab.status('gamma'))!;
  expect(serviceStates(status)[index]).toMatchObject({ node: unheard, state: 'unknown', cause: 'node' });
  expect(status.alarms.map(({ what }) => what)).not.toContain('package-down');
});

test('S24: a node without quorum does not call a package down that a peer may serve without hearing it', async () => {
  const cluster = await start(PAIR);
  await cluster.lab.injectFault({ fault: 'close-port', node: 'alpha' });
  await cluster.pass(3000, false);
  await cluster.injectFor({ fault: 'split', groups: [['alpha'], ['beta']] }, 2000);
  expect(cluster.lab.currentOwner(WEB_ADDRESS)).toBe('alpha');
  expect(await verdict(cluster, 'beta')).toMatchObject({ state: 'unknown', cause: 'quorum' });
});

test('S24: with quorum: none, a package that cannot fail over is down only if its node is known to have stopped', async () => {
  const cluster = await start(PAIR, { web: { failover: 'manual' } });
  await cluster.pass(2000, false);
  const split: Fault = { fault: 'split', groups: [['alpha'], ['beta']] };
  await cluster.lab.injectFault(split);
  await cluster.pass(5000, false);
  expect(cluster.lab.currentOwner(WEB_ADDRESS)).toBe('alpha');
  expect(await verdict(cluster, 'beta')).toMatchObject({ state: 'unknown', severity: 'critical' });
  const [problem] = diagnose((await cluster.lab.status('beta'))!);
  expect(problem!.text).toMatch(/alpha is offline, but .* may still be serving.*failover: manual/);
  expect(problem!.fix!.command).toBe('baton package start web');
  await cluster.lab.clearFault(split);
  await cluster.pass(3000, false);
  await cluster.lab.injectFault({ fault: 'stop', node: 'alpha' });
  await cluster.pass(5000, false);
  expect(await verdict(cluster, 'beta')).toMatchObject({ state: 'down' });
});

test('S24: a node that is briefly cut off from all peers does not blame its interface', async () => {
  const cluster = await start(NODES, { targets: [] });
  // Only during full polling is a peer's last report still valid when the measurement window ends.
  await cluster.lab.injectFault({ fault: 'restart', node: 'gamma' });
  await cluster.pass(900, false);
  expect((await cluster.lab.status('alpha'))!.nets[0]!.polling).toBe('full');
  await cluster.injectFor({ fault: 'split', groups: [['alpha'], ['beta', 'gamma']] }, 600);
  for (const node of NODES) expect(cluster.report(node).packages[0]!.outages).toEqual([]);
});

test('S24: a node that misses a planned move while it is cut off reports no outage', async () => {
  const cluster = await start(NODES);
  const from = (await cluster.lab.status('alpha'))!.membership!.coordinator!;
  const [to, outsider] = NODES.filter((node) => node !== from) as [string, string];
  await cluster.lab.runCommand(from, ['package', 'move', 'web', '--to', from]);
  await cluster.pass(500, false);
  const fault: Fault = { fault: 'block', from, to: outsider };
  await cluster.lab.injectFault(fault);
  await cluster.pass(2000, false);
  expect((await cluster.lab.runCommand(from, ['package', 'move', 'web', '--to', to])).code).toBe(0);
  await cluster.lab.clearFault(fault);
  await cluster.pass(1000, false);
  expect(cluster.journals[outsider]).toContainEqual(expect.objectContaining({ event: 'service', cause: 'unheard' }));
  const histories = collectPackageHistories(
    [{ from: 0, to: Infinity, lines: cluster.journals[outsider]!, received: [] }],
    0,
  );
  const kinds = packageAvailabilityIntervals(histories.get('web')!, Infinity).map(({ kind }) => kind);
  expect(kinds.slice(-3)).toEqual(['served', 'unknown', 'served']);
});

test('every node counts the time for which a lock keeps the network on a failed interface', async () => {
  const cluster = await start(NODES, { standby: ['eth1'] });
  const fault: Fault = { fault: 'drop', direction: 'out', at: { node: 'alpha', nic: 'eth0' } };
  expect((await cluster.lab.runCommand('alpha', ['link', 'lock', 'eth0'])).code).toBe(0);
  await cluster.lab.injectFault(fault);
  await cluster.pass(6000, false);
  for (const node of NODES) {
    expect(await verdict(cluster, node)).toMatchObject({ state: 'down', cause: 'network', node: 'alpha' });
  }
  await cluster.lab.runCommand('alpha', ['link', 'unlock', 'eth0']);
  await cluster.pass(3000, false);
  for (const node of NODES) {
    expect(await verdict(cluster, node)).toMatchObject({ state: 'up', node: 'alpha' });
    const { outages, outMs, moves } = cluster.report(node).packages[0]!;
    expect({ outages, moves }).toMatchObject({ outages: [{ cause: 'net-down' }], moves: [] });
    expect(Math.abs(outMs - 6000)).toBeLessThan(1000);
  }
});

test('S24: a node that resumes from a long stall reports no outage from the heartbeats that waited for it', async () => {
  const cluster = await start(NODES, { web: { nodes: ['beta', 'gamma'] } });
  const frozen: Fault = { fault: 'freeze', node: 'alpha' };
  const [away, deaf]: Fault[] = [
    { fault: 'freeze', node: 'gamma' },
    { fault: 'block', from: 'gamma', to: 'alpha' },
  ];
  for (const fault of [frozen, away!]) await cluster.lab.injectFault(fault);
  await cluster.pass(2000, false);
  await cluster.lab.injectFault(deaf!);
  await cluster.lab.injectFault({ fault: 'block', from: 'beta', to: 'alpha' });
  await cluster.lab.clearFault(away!);
  await cluster.pass(3000, false);
  await cluster.lab.clearFault(frozen);
  await cluster.pass(300, false);
  await cluster.lab.clearFault({ fault: 'block', from: 'beta', to: 'alpha' });
  await cluster.pass(2000, false);
  const phases = cluster.journals['alpha']!.filter(({ event }) => event === 'service').map(({ to }) => to);
  expect(phases.slice(-3)).toEqual(['served', 'unknown', 'served']);
});

test('S24: a node does not blame its interfaces for a peer whose heartbeats are missing too', async () => {
  const cluster = await start(NODES, { targets: [] });
  const [ofBeta, ofGamma] = ['beta', 'gamma'].map((from): Fault => ({ fault: 'block', from, to: 'alpha' }));
  await cluster.lab.injectFault(ofGamma!);
  for (let forMs = 600; forMs < 800; forMs += 13) {
    await cluster.lab.injectFault(ofBeta!);
    await cluster.pass(forMs, false);
    await cluster.lab.clearFault(ofBeta!);
    await cluster.pass(300, false);
  }
  expect(cluster.journals['alpha']).toContainEqual(expect.objectContaining({ peer: 'beta', to: 'suspect' }));
  expect(cluster.journals['alpha']!.filter(({ cause }) => cause === 'deaf')).toEqual([]);
});

test('S24: a node whose list of voters is outdated makes no claim about the nodes that it cannot reach', async () => {
  const cluster = await start([...NODES, 'delta']);
  const off: Fault = { fault: 'power-off', node: 'gamma' };
  await cluster.lab.injectFault(off);
  await cluster.pass(4000, false);
  await cluster.lab.injectFault({
    fault: 'split',
    groups: [
      ['alpha', 'beta'],
      ['gamma', 'delta'],
    ],
  });
  await cluster.lab.clearFault(off);
  await cluster.pass(4000, false);
  const status = (await cluster.lab.status('gamma'))!;
  expect([status.membership!.voters.length, cluster.lab.currentOwner(WEB_ADDRESS)]).toEqual([4, 'alpha']);
  expect(serviceStates(status)[0]!.state).toBe('unknown');
});

test('a package whose lease returns is not logged as stopped by the coordinator', async () => {
  const cluster = await start(NODES);
  const faults = ['beta', 'gamma'].map((node): Fault => ({ fault: 'freeze', node }));
  for (const fault of faults) await cluster.lab.injectFault(fault);
  await cluster.pass(1100, false);
  for (const fault of faults) await cluster.lab.clearFault(fault);
  await cluster.pass(2000, false);
  const outage = cluster.journals['alpha']!.filter(({ event }) => event === 'service').slice(-3);
  expect(outage.map(({ to, cause }) => (to === 'served' ? to : `${to} ${cause}`))).toEqual([
    'down lease-over',
    'starting lease-over',
    'served',
  ]);
});

test('S24: voters that boot without a majority of the nodes do not call a package down', async () => {
  const cluster = await start([...NODES, 'delta', 'epsilon']);
  const off = (node: string): Fault => ({ fault: 'power-off', node });
  for (const node of ['epsilon', 'delta']) {
    await cluster.lab.runCommand('alpha', ['node', 'halt', node]);
    await cluster.lab.injectFault({ fault: 'stop', node });
    await cluster.pass(3000, false);
  }
  for (const node of NODES) await cluster.lab.injectFault(off(node));
  for (const node of PAIR) await cluster.lab.clearFault(off(node));
  await cluster.pass(4000, false);
  expect((await cluster.lab.status('alpha'))!.membership).toMatchObject({ voters: NODES, waitingFor: 'boot' });
  expect(await verdict(cluster, 'alpha')).toMatchObject({ state: 'unknown', cause: 'quorum' });
});

test('S24: half of the voters do not call a package down, because the other half may have been forced', async () => {
  const cluster = await start([...NODES, 'delta']);
  await cluster.lab.injectFault({ fault: 'split', groups: [PAIR, ['gamma', 'delta']] });
  await cluster.pass(3000, false);
  expect(await verdict(cluster, 'alpha')).toMatchObject({ state: 'unknown', severity: 'critical' });
});
