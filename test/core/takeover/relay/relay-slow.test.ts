/** Tests relayed moves and drains on a simulated cluster. The fixture also checks all invariants. */
import { describe, expect, test } from 'vitest';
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
    for (const node of THREE_NODES)
      expect(await one.web(node)).toMatchObject({ node: 'beta', drain: { node: 'alpha', connections: 3 } });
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

  test('M5: ends when the rules of the source node are flushed', async () => {
    const one = await cluster({ web: { drain: '30s' }, lasts: 'for ever' });
    expect((await one.do('alpha', 'package move web --to beta')).code).toBe(0);
    await one.inflict('flush-firewall alpha');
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

test('C10: the next placement is committed before the wait for a hung daemon is over', async () => {
  const one = await cluster();
  await one.inflict('freeze alpha');
  await one.pass(2000);
  const committed = one.events('committed').find(({ cause }) => cause === 'node-lost')!;
  const started = one.events('package').find(({ node, to }) => node !== 'alpha' && to === 'starting')!;
  expect(started.at - committed.at).toBeGreaterThan(20);
});
