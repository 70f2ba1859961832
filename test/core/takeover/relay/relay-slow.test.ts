/** Tests relayed moves and drains on a simulated cluster. The fixture also checks all invariants. */

import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { SimulatedGateWorker } from '../../../../drivers/simulator/daemon/gate-worker.js';
import type { ConnectionsCounted } from '../../../../src/core/io/relay.js';
import {
  addressResource,
  createChangeFixture,
  labAddress,
  packageConfig,
  THREE_NODES,
} from '../../reconfig/fixture.js';

const VIP = labAddress(100);
const PAIR = ['alpha', 'beta'];

/** Starts a cluster whose client sends requests and, if `lasts` is not null, keeps three connections open. */
async function cluster({
  web = {},
  nodes = THREE_NODES,
  lasts = null as string | null,
  more = {},
  topology = {},
} = {}) {
  const sessions = lasts === null ? [] : [{ to: VIP, count: 3, every: '20ms', ...(lasts !== 'for ever' && { lasts }) }];
  const client = { switch: 'left', addresses: [`${labAddress(254)}/24`], probes: [VIP], requests: [VIP], sessions };
  const fixture = await createChangeFixture(
    { other: { packages: { extra: packageConfig(nodes, 101) } } },
    {
      nodes,
      cluster: { packages: { web: { ...packageConfig(nodes, 100), ...web } }, ...more },
      story: {
        topology: {
          switches: ['left'],
          nodes: Object.fromEntries(nodes.map((name) => [name, { eth0: 'left' }])),
          clients: { client },
          ...topology,
        },
      },
    },
  );
  await fixture.pass(200);
  const events = (...kinds: string[]) =>
    fixture.lab.journal().filter(({ event, at }) => kinds.includes(event) && at > 0);
  return {
    ...fixture,
    events,
    relayEvents: () => events('relay').map(({ node, cause }) => `${node} ${cause}`),
    traffic: () => fixture.lab.trafficSince(0),
    owner: () => fixture.lab.currentOwner(VIP),
    web: async (node: string) => (await fixture.status(node)).packages[0]!,
  };
}

/** Makes the simulated driver add what only a real host can find out to each count of connections. */
function addToCounts(fields: Partial<ConnectionsCounted>): void {
  // eslint-disable-next-line @typescript-eslint/unbound-method
  const { drain } = SimulatedGateWorker.prototype;
  const spy = vi.spyOn(SimulatedGateWorker.prototype, 'drain');
  spy.mockImplementation(function (this: SimulatedGateWorker, action, counted) {
    drain.call(this, action, (input) => counted({ ...(input as ConnectionsCounted), ...fields }));
  });
  onTestFinished(() => spy.mockRestore());
}

describe('a relayed move', () => {
  test.each([
    ['three nodes', {}],
    ['quorum: none', { nodes: PAIR, more: { quorum: 'none' } }],
  ])('M2, M4: loses no request there and back, with %s', async (_, options) => {
    const one = await cluster(options);
    for (const to of ['beta', 'alpha']) {
      expect((await one.do('alpha', `package move web --to ${to}`)).code).toBe(0);
      await one.pass(200);
      expect(one.owner()).toBe(to);
    }
    expect(one.relayEvents()).toEqual(['alpha switched', 'beta switched']);
    expect(one.traffic()).toEqual({ lost: 0, reset: 0 });
    expect(one.gaps()).toEqual([]);
  });

  test('M1, M7: the source node keeps serving if the destination node hangs before it is armed', async () => {
    const one = await cluster();
    const coordinator = await one.coordinator();
    const to = ['beta', 'gamma'].find((node) => node !== coordinator)!;
    await one.inflict(`pause ${to} gate 1 5s`);
    expect((await one.do('alpha', `package move web --to ${to}`)).code).not.toBe(0);
    await one.pass(500);
    expect(await one.web('alpha')).toMatchObject({ state: 'running', node: 'alpha' });
    expect(one.relayEvents()).toEqual([]);
    expect(one.traffic()).toEqual({ lost: 0, reset: 0 });
  });

  test('M3: the coordinator completes the move if the two nodes cannot reach each other', async () => {
    const one = await cluster();
    const coordinator = await one.coordinator();
    const [from, to] = THREE_NODES.filter((node) => node !== coordinator);
    await one.do(coordinator, `package move web --to ${from}`);
    await one.pass(200);
    for (const fault of [`block ${from} ${to}`, `block ${to} ${from}`]) await one.inflict(fault);
    expect((await one.do(coordinator, `package move web --to ${to}`)).code).toBe(0);
    expect(one.events('relay').at(-1)).toMatchObject({
      cause: 'abandoned',
      evidence: { text: `${to} does not respond` },
    });
    expect(one.owner()).toBe(to);
  });

  test('S4: a source node whose gate closes before the switch releases the package', async () => {
    const one = await cluster({ web: { drain: '3s' } });
    await one.inflict('kernel-slow alpha 200ms');
    await one.pass(900);
    await one.do('beta', 'package move web --to beta');
    expect(one.events('relay')).toMatchObject([
      { node: 'alpha', cause: 'abandoned', evidence: { text: 'the gate of this node has closed' } },
    ]);
    expect(one.owner()).toBe('beta');
  });

  test('is not used if the kernel of one of the two nodes lacks it, and status gives the reason', async () => {
    const one = await cluster({ topology: { noRelays: ['beta'] } });
    expect((await one.web('gamma')).moveFallback).toBe('the kernel of beta lacks the nftables features for forwarding');
    for (const to of ['gamma', 'beta']) await one.do('alpha', `package move web --to ${to}`);
    expect(one.owner()).toBe('beta');
    expect(one.relayEvents()).toEqual(['alpha switched']);
  });
});

describe('a drain', () => {
  test('M5, M6: keeps the connections, is shown on every node, and holds up a second move', async () => {
    const one = await cluster({ web: { drain: '30s' }, lasts: '3s' });
    await one.do('alpha', 'package move web --to beta');
    await one.pass(400);
    for (const node of THREE_NODES) {
      expect(await one.web(node)).toMatchObject({ node: 'beta', drain: { node: 'alpha', connections: 3 } });
    }
    expect((await one.do('alpha', 'package move web --to gamma')).code).toBe(0);
    await one.pass(4000);
    expect(one.relayEvents()).toEqual(['alpha switched', 'alpha drained', 'beta switched', 'beta drained']);
    expect((await one.web('alpha')).drain).toBeUndefined();
    expect(one.traffic()).toEqual({ lost: 0, reset: 0 });
  });

  test('makes node halt wait beyond the ordinary time limit of a command', async () => {
    const one = await cluster({ web: { drain: '11s' }, lasts: 'for ever' });
    const begun = one.lab.now();
    expect((await one.do('alpha', 'node halt alpha')).code).toBe(0);
    expect(one.lab.now() - begun).toBeGreaterThan(11_000);
    await one.pass(100);
    expect(one.events('relay').at(-1)).toMatchObject({ cause: 'drain-timeout', evidence: { connections: 3 } });
    expect(one.traffic()).toEqual({ lost: 0, reset: 3 });
  });

  test.each([
    ['package move web --to beta --end-drain', 'beta', true],
    ['node halt alpha --end-drain', 'beta', true],
    ['package move web --to gamma --end-drain', 'gamma', true],
    ['package move web --to beta --end-drain', 'beta', false],
  ])('is ended by "%s", which leaves the package on %s (already draining: %s)', async (command, owner, isDraining) => {
    const one = await cluster({ web: { drain: '10m' }, lasts: 'for ever' });
    if (isDraining) await one.do('alpha', 'package move web --to beta');
    expect((await one.do('gamma', command)).code).toBe(0);
    const endedEarly = 'an operator ended the drain';
    for (const node of THREE_NODES) expect((await one.web(node)).lastDrain).toMatchObject({ endedEarly });
    expect(one.events('relay')[1]).toMatchObject({ node: 'alpha', evidence: { finished: 0, reset: 3 } });
    expect(one.owner()).toBe(owner);
    expect(one.traffic().lost).toBe(0);
  });

  test('reports on every node what the driver has counted, and what it could not cover', async () => {
    const uncovered = 'IPVS connections';
    addToCounts({ seen: 10, cut: 2, uncovered });
    const one = await cluster({ web: { drain: '1s' }, lasts: 'for ever' });
    await one.do('alpha', 'package move web --to beta');
    await one.pass(300);
    expect((await one.web('gamma')).drain).toMatchObject({ uncovered });
    await one.pass(1000);
    for (const node of THREE_NODES) {
      expect((await one.web(node)).lastDrain).toMatchObject({ node: 'alpha', finished: 5, reset: 5, uncovered });
    }
  });

  test('lasts while the driver waits for late answers, and then ends without a reset', async () => {
    addToCounts({ waits: true });
    const one = await cluster({ web: { drain: '1s' } });
    await one.do('alpha', 'node halt alpha');
    expect(one.events('relay').at(-1)).toMatchObject({ cause: 'drained', evidence: { tookMs: 1000, reset: 0 } });
  });

  test('M9: does not begin if the driver finds that it would harm clients', async () => {
    addToCounts({ harm: 'this host is a router' });
    const one = await cluster({ web: { drain: '10m' } });
    await one.inflict('disk-slow gamma 2');
    await one.do('alpha', 'package move web --to beta');
    expect(one.relayEvents()).toEqual(['alpha abandoned']);
    expect(await one.web('beta')).toMatchObject({ node: 'beta', lastDrain: { endedEarly: 'this host is a router' } });
  });

  test('makes an orderly stop wait, also with quorum: none', async () => {
    const one = await cluster({ web: { drain: '30s' }, lasts: '3s', nodes: PAIR, more: { quorum: 'none' } });
    await one.inflict('stop alpha');
    await one.pass(6000);
    expect(await one.lab.status('alpha')).toBeNull();
    expect(one.relayEvents()).toEqual(['alpha switched', 'alpha drained']);
    expect(one.traffic()).toEqual({ lost: 0, reset: 0 });
  });

  test('survives a restart of the daemon on the destination node', async () => {
    const one = await cluster({ web: { drain: '30s' }, lasts: 'for ever' });
    await one.do('alpha', 'package move web --to beta');
    await one.inflict('restart beta');
    await one.pass(3000);
    expect(await one.web('beta')).toMatchObject({ state: 'running', node: 'beta', drain: { connections: 3 } });
    expect(one.traffic()).toEqual({ lost: 0, reset: 0 });
  });

  test('M6: ends before the destination node answers again, if that node can no longer return connections', async () => {
    const one = await cluster({ web: { drain: '30s' }, lasts: 'for ever' });
    await one.do('alpha', 'package move web --to beta');
    // The lab must know of some fault, or it would require a drain without resets (L9).
    await one.inflict('disk-slow gamma 2');
    one.lab.network.hosts.get('beta')!.gate.canRelay = false;
    // Renewals leave the rules alone, so the refusal matters only when they must be written again.
    await one.inflict('flush-firewall beta');
    await one.pass(1000);
    const [abandoned] = one.events('relay').slice(1);
    expect(abandoned).toMatchObject({ evidence: { text: 'the kernel of beta refused the nftables rules for it' } });
    const [closed, opened] = one
      .events('gate')
      .filter(({ node, to }) => node === 'beta' && to)
      .slice(-2);
    expect([closed!.to, opened!.to]).toEqual(['closed', 'open']);
    expect(opened!.at).toBeGreaterThan(abandoned!.at);
    expect(one.owner()).toBe('beta');
  });

  test.each(PAIR)('M5, M6: continues when the rules of %s are flushed', async (node) => {
    const one = await cluster({ web: { drain: '30s' }, lasts: 'for ever' });
    expect((await one.do('alpha', 'package move web --to beta')).code).toBe(0);
    await one.inflict(`flush-firewall ${node}`);
    await one.pass(1000);
    expect(one.relayEvents()).toEqual(['alpha switched']);
    expect((await one.web('beta')).drain).toMatchObject({ connections: 3 });
    expect(one.traffic().reset).toBe(0);
  });

  test('M5: ends when the rules of the source node are flushed, and its connections cannot be restored', async () => {
    const one = await cluster({ web: { drain: '30s' }, lasts: 'for ever' });
    expect((await one.do('alpha', 'package move web --to beta')).code).toBe(0);
    await one.inflict('flush-firewall alpha');
    one.lab.network.hosts.get('alpha')!.gate.forget();
    await one.pass(1000);
    expect(one.relayEvents()).toEqual(['alpha switched', 'alpha abandoned']);
    expect((await one.web('beta')).drain).toBeUndefined();
    expect(one.owner()).toBe('beta');
  });

  test('makes apply refuse with the reason, and ends when the package is stopped', async () => {
    const one = await cluster({ web: { drain: '30s' }, lasts: 'for ever' });
    await one.do('alpha', 'package move web --to beta');
    const { stdout, stderr } = await one.do('alpha', 'apply other');
    expect(stdout + stderr).toContain('web is still draining its connections on alpha');
    expect((await one.do('alpha', 'package halt web')).code).toBe(0);
    expect(one.events('relay').at(-1)).toMatchObject({ cause: 'abandoned', evidence: { step: 'draining' } });
  });

  test('starts the programs on the new node first, and stops them on the old node last', async () => {
    const resources = [{ service: ['/lab/program', 'serve'] }, addressResource(100)];
    const one = await cluster({ web: { drain: '30s', exclusive: false, resources }, lasts: '2s' });
    const { stdout } = await one.do('alpha', 'package move web --to beta --dry-run');
    expect(stdout).toMatch(/on beta: start[^]*on alpha: stop/);
    await one.do('alpha', 'package move web --to beta');
    const instances = () => Promise.all(PAIR.map((node) => one.lab.programs(node, 'web')));
    await one.pass(300);
    expect(await instances()).toEqual([1, 1]);
    await one.pass(3000);
    expect(await instances()).toEqual([0, 1]);
    expect(one.traffic()).toEqual({ lost: 0, reset: 0 });
  });
});

describe('M8: a move back during a drain', () => {
  const resources = [{ service: ['/lab/program', 'serve'] }, addressResource(100)];

  test.each([
    ['package move web --to alpha', {}, {}],
    ['node halt beta --force', { nodes: PAIR }, {}],
    ['package move web --to alpha', { exclusive: false, resources }, {}],
    ['package move web --to alpha', {}, { nodes: PAIR, more: { quorum: 'none' } }],
  ])('by "%s" begins at once and keeps the connections of both nodes (%#)', async (command, web, options) => {
    const one = await cluster({ web: { drain: '10m', ...web }, lasts: '2s', ...options });
    const servers = () =>
      [...one.lab.network.clients.get('client')!.load!.sessions.values()].map((it) => it.server?.name);
    await one.do('alpha', 'package move web --to beta');
    while (!servers().includes('beta')) await one.pass(10);
    expect(servers()).toContain('alpha');
    one.lab.startCommand('alpha', command.split(' '));
    await one.pass(150);
    expect(one.owner()).toBe('alpha');
    await one.pass(3000);
    expect(one.relayEvents()).toEqual(['alpha switched', 'beta switched', 'beta drained']);
    expect(one.traffic()).toEqual({ lost: 0, reset: 0 });
  });

  test('is also how a failback returns the package after node run', async () => {
    const web = { drain: '10m', failback: 'automatic', failbackDelay: '1s' };
    const one = await cluster({ web, lasts: 'for ever' });
    one.lab.startCommand('alpha', ['node', 'halt', 'alpha']);
    await one.pass(500);
    expect(one.owner()).toBe('beta');
    await one.do('alpha', 'node run alpha');
    await one.pass(2000);
    expect(one.owner()).toBe('alpha');
    expect(one.traffic()).toEqual({ lost: 0, reset: 0 });
  });
});

describe('M9: a failing health check', () => {
  const timing = { every: '200ms', timeout: '200ms', fall: 1 };
  const file = { noFile: '/lab/maintenance', ...timing };
  const http = { http: 'http://127.0.0.1/ready', ...timing };
  const command = { command: ['/lab/ready'], ...timing };

  test.each([
    ['a maintenance file', [file], false, true],
    ['a command that fails promptly', [command], false, true],
    ['a command that hangs', [command], true, false],
    ['a server that hangs', [http], true, false],
    ['a server that refuses connections', [http], false, false],
    ['a maintenance file on a node whose server is dead', [file, { tcp: 80, ...timing }], false, false],
    ['a required check', [{ ...file, required: true }], false, false],
  ])('drains only if it fails on purpose: %s', async (_, checks, hangs, drains) => {
    const one = await cluster({ web: { drain: '10m', nodes: PAIR, checks }, lasts: 'for ever' });
    one.lab.network.hosts.get('alpha')!.services.hangs = hangs;
    await one.inflict('service-off alpha web');
    await one.pass(1000);
    expect(one.owner()).toBe('beta');
    expect(one.relayEvents().includes('alpha switched')).toBe(drains);
    expect(one.traffic().reset).toBe(drains ? 0 : 3);
  });

  test.each([
    ['ends a drain if the server hangs', true, 3],
    ['leaves a drain alone if the server has only closed its listener', false, 0],
  ])('%s', async (_, hangs, reset) => {
    const one = await cluster({ web: { drain: '10m', checks: [http] }, lasts: 'for ever' });
    await one.do('alpha', 'package move web --to beta');
    one.lab.network.hosts.get('alpha')!.services.hangs = hangs;
    await one.inflict('service-off alpha web');
    await one.pass(1000);
    expect(one.traffic().reset).toBe(reset);
  });
});

test('C10: the next placement is committed before the wait for a hung daemon is over', async () => {
  const one = await cluster();
  await one.inflict('freeze alpha');
  await one.pass(2000);
  const committed = one.events('committed').find(({ cause }) => cause === 'node-lost')!;
  const started = one.events('package').find(({ node, to }) => node !== 'alpha' && to === 'starting')!;
  expect(started.at - committed.at).toBeGreaterThan(20);
});
