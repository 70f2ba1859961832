/** Tests the reachability probes and the moves that follow from them on simulated clusters with default timing. */

import { describe, expect, test } from 'vitest';
import { parseFault, type Scenario } from '../../../drivers/scenario/scenario.js';
import type { Action } from '../../../src/core/action.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { floatingAddresses, plainNetwork, takeoverNetwork } from '../../bench/network.js';
import { buildLab } from '../../kit/simulator.js';

const VIP = '10.77.0.100';
const ADDRESS = { address: VIP, net: 'public' };
const HTTP = { http: 'http://127.0.0.1:8081/health' };
const WITH_PROGRAM = { exclusive: false, resources: [ADDRESS, { service: ['/bin/sleep', '86400'] }] };
const THREE = ['alpha', 'beta', 'gamma'];

function network(keys: object = {}, nodes = ['alpha', 'beta']) {
  const web = { nodes, checks: [HTTP], resources: [ADDRESS], ...keys };
  return plainNetwork(nodes, [], { ...(nodes.length === 2 && { quorum: 'none' }), packages: { web } });
}

async function start(scenario: Scenario, { faultAtStart = '', isIdle = false } = {}) {
  const probes: Action[] = [];
  const lab = await buildLab(scenario, {
    stepped: (_node, _input, actions) =>
      probes.push(...actions.filter((it) => it.kind === 'ping-from' || (it.kind === 'run-check' && it.id < 0))),
  });
  const wait = (seconds: number) => lab.runUntil(lab.now() + 1000 * seconds);
  const inject = (fault: string) => lab.injectFault(parseFault(fault));
  const heal = (fault: string) => lab.clearFault(parseFault(fault));
  if (faultAtStart) await inject(faultAtStart);
  for (const daemon of lab.network.daemons.values()) daemon.start();
  lab.begin();
  if (!isIdle) lab.network.clients.get('client')?.ports.use([VIP]);
  await wait(10);
  const web = async (node = 'alpha') => (await lab.status(node))!.packages[0]!;
  return {
    lab,
    probes,
    wait,
    inject,
    heal,
    web,
    state: async (node?: string) => (await web(node)).reachability?.state,
    run: (command: string) => lab.runCommand('beta', command.split(' ')),
    moves: () =>
      lab
        .journal()
        .flatMap(({ event, from, to, cause }) => (event === 'placed' && from && to !== 'halt' ? `${cause} ${to}` : [])),
    alarms: () => lab.journal().filter(({ event, cause }) => event === 'alarm-raised' && cause === 'unreachable'),
  };
}

describe('a probe that used to succeed fails', () => {
  test.each([[['alpha', 'beta']], [THREE]])(
    'the package is announced again and moves once, with nodes %j',
    async (nodes) => {
      const { lab, inject, wait, state, moves, alarms } = await start(network({}, nodes));
      await inject('block-service alpha');
      await wait(15);
      expect(lab.journal()).toContainEqual(expect.objectContaining({ event: 'announced', cause: 'probe-failed' }));
      expect(moves()).toEqual(['probe-failed beta']);
      expect(alarms()).toHaveLength(nodes.length);
      for (const node of nodes) expect(await state(node)).toBe('reachable');
      expect(await lab.reaches('client', VIP)).toBe(true);
    },
  );

  test('a move that does not help is the last, and the alarm stays raised', { tags: 'release' }, async () => {
    const { inject, heal, wait, state, moves, alarms, web } = await start(network({}, THREE));
    for (const node of THREE) await inject(`block-service ${node}`);
    await wait(350);
    expect(moves()).toHaveLength(1);
    expect(alarms()).toHaveLength(3);
    for (const node of THREE) await heal(`block-service ${node}`);
    await wait(3);
    expect(await state()).toBe('reachable');
    expect((await web()).ready).toEqual({ ok: true, blockers: [], why: [] });
  });

  test('the failure is not forgotten while the former node is not yet an observer', { tags: 'release' }, async () => {
    // Real clients would prove the outage by themselves.
    const scenario = network({ reachability: { checks: [{ tcp: `${VIP}:8081` }] } });
    const { inject, heal, wait, state, web } = await start(scenario, { isIdle: true });
    for (const node of ['alpha', 'beta']) await inject(`block-service ${node}`);
    await wait(20);
    await inject('freeze beta');
    await wait(1.5);
    await heal('freeze beta');
    const states = new Set();
    for (let i = 0; i < 200; i++) {
      await wait(0.05);
      states.add(await state());
    }
    expect([(await web()).node, [...states]]).toEqual(['alpha', ['unreachable']]);
  });

  test('the package does not fail back to the old node until an operator resets it', { tags: 'release' }, async () => {
    const { lab, inject, heal, wait, moves, run, web } = await start(network({ failback: 'automatic' }));
    await inject('block-service alpha');
    await wait(60);
    expect((await lab.status('beta'))!.avoided).toMatchObject([
      { cause: 'was-unreachable', package: 'web', node: 'alpha', ends: 'time', times: 1 },
    ]);
    expect(moves()).toEqual(['probe-failed beta']);
    expect((await web()).ready?.why.join()).toContain('clients could not reach web on alpha');
    await heal('block-service alpha');
    await run('package reset-failed web');
    await wait(10);
    expect(moves()).toEqual(['probe-failed beta', 'failback alpha']);
    expect((await lab.status('beta'))!.avoided).toBeUndefined();
  });

  test.each([
    ['programs', WITH_PROGRAM, []],
    ['programs and failover: true', { ...WITH_PROGRAM, reachability: { failover: true } }, ['probe-failed beta']],
    ['failover: false', { reachability: { failover: false } }, []],
    ['failover: manual', { failover: 'manual' }, []],
    ['a configured check', { reachability: { checks: [{ tcp: `${VIP}:8081` }] } }, ['probe-failed beta']],
  ])('a package with %s moves only as configured', { tags: 'release' }, async (_, keys, expected) => {
    const { inject, wait, moves, alarms } = await start(network(keys));
    await inject('block-service alpha');
    await wait(30);
    expect(alarms()).toHaveLength(2);
    expect(moves()).toEqual(expected);
  });

  test('the package does not move to a node whose service is dead', { tags: 'release' }, async () => {
    const { inject, wait, moves, state } = await start(network());
    await inject('service-off beta web');
    await inject('block-service alpha');
    await wait(30);
    expect([await state(), moves()]).toEqual(['unreachable', []]);
  });

  test('a sole survivor notices that the router still sends to the dead node', { tags: 'release' }, async () => {
    const { inject, wait, state } = await start(network());
    await inject(`static-neighbor client ${VIP}`);
    await inject('power-off alpha');
    await wait(6);
    expect(await state('beta')).toBe('unreachable');
  });
});

describe('nothing moves', () => {
  test.each([
    [['alpha', 'beta'], true, 'doubtful'],
    [['alpha', 'beta'], false, 'reachable'],
    [THREE, true, 'reachable'],
  ])(
    'if the fault is on an observer, with nodes %j and idle: %s',
    { tags: 'release' },
    async (nodes, isIdle, expected) => {
      const { inject, wait, moves, state } = await start(network({}, nodes), { isIdle });
      await inject('block-checks beta');
      await wait(60);
      expect([await state(), moves()]).toEqual([expected, []]);
    },
  );

  test("if an observer's own firewall blocks a configured check of an idle port", { tags: 'release' }, async () => {
    const configured = network({ reachability: { checks: [{ http: `http://${VIP}:8081/health` }] } });
    const { inject, heal, wait, moves, state } = await start(configured, { isIdle: true });
    await inject('block-checks beta');
    await wait(60);
    expect([await state(), moves()]).toEqual(['doubtful', []]);
    await heal('block-checks beta');
    await wait(20);
    await inject('block-port alpha 8081');
    await wait(20);
    expect(moves()).toEqual(['probe-failed beta']);
  });

  test('if the probes have never succeeded, and a planned move then succeeds', { tags: 'release' }, async () => {
    const { wait, moves, state, alarms, run } = await start(network(), { faultAtStart: 'block-probes', isIdle: true });
    await wait(60);
    expect(await run('package move web')).toMatchObject({ code: 0 });
    await wait(60);
    expect([await state(), moves(), alarms()]).toEqual(['unverified', ['operator beta'], []]);
  });

  test('if the service is down for less time than its local check allows', { tags: 'release' }, async () => {
    const { inject, heal, wait, moves, alarms } = await start(
      network({ checks: [{ ...HTTP, every: '10s', fall: 5 }] }, THREE),
    );
    await inject('service-off alpha web');
    await wait(35);
    await heal('service-off alpha web');
    await wait(20);
    expect([moves(), alarms()]).toEqual([[], []]);
  });

  test('if the ping target is silent, and the pings to it pause until it returns', { tags: 'release' }, async () => {
    const { inject, heal, wait, moves, state, probes } = await start(network({ checks: undefined }));
    const before = await state();
    await inject('client-off client');
    await wait(5);
    probes.length = 0;
    await wait(3);
    expect(probes).toEqual([]);
    await heal('client-off client');
    await wait(4);
    expect(probes).not.toEqual([]);
    expect([await state(), moves()]).toEqual([before, []]);
  });

  test('if the probes are turned off, and none is sent', { tags: 'release' }, async () => {
    const { inject, wait, moves, state, probes } = await start(network({ reachability: false }));
    await inject('block-service alpha');
    await wait(30);
    expect([await state(), moves(), probes]).toEqual([undefined, [], []]);
  });
});

describe('a planned move that cuts clients off is undone', () => {
  test.each([
    ['package move web', 'block-service beta', {}],
    ['package move web', `static-neighbor client ${VIP}`, {}],
    ['package move web', 'block-service beta', WITH_PROGRAM],
    ['package move web', 'block-service beta', { drain: '30s' }],
    ['takeover alpha', 'block-service beta', { failover: 'manual' }],
    ['node halt alpha', 'block-service beta', {}],
    ['node halt alpha', 'block-service beta', { probePort: 8090 }],
  ])('%s fails after %s, with %j', async (command, fault, keys) => {
    const { lab, inject, heal, wait, run, state } = await start(network(keys));
    await inject(fault);
    const { code, stderr } = await run(command);
    expect(stderr).toMatch(/^clients cannot reach web on beta: .* was moved back to alpha/);
    expect([code, lab.currentOwner(VIP)]).toEqual([1, 'alpha']);
    await wait(20);
    expect([await state(), lab.currentOwner(VIP), (await lab.status('alpha'))!.halted]).toEqual([
      'reachable',
      'alpha',
      [],
    ]);
    await heal(fault);
    const retry = await run('package move web');
    expect([retry.code, retry.stdout.split('\n')[0]]).toEqual([0, 'web is running on beta']);
  });

  test('but not if clients were cut off before it', { tags: 'release' }, async () => {
    const { inject, wait, run, moves } = await start(network(WITH_PROGRAM));
    for (const node of ['alpha', 'beta']) await inject(`block-service ${node}`);
    await wait(15);
    await run('package move web');
    await wait(30);
    expect(moves()).toEqual(['operator beta']);
  });
});

test(
  '500 addresses are all probed within the rate limit, and the loss of one is noticed',
  { tags: 'release' },
  async () => {
    const addresses = floatingAddresses(500);
    const scenario = takeoverNetwork({ name: '', nodeTimeoutMs: 1000, cluster: 'default', keepalivedS: 0 }, addresses);
    scenario.topology.clients['client']!.probes = [];
    const { wait, probes, inject, state } = await start(scenario);
    probes.length = 0;
    // A ping that coincides with the renewal of the addresses is repeated in the next round.
    await wait(55);
    expect(probes.length).toBeLessThanOrEqual(55 * 20);
    expect(probes.map((it) => 'source' in it && it.source)).toEqual(expect.arrayContaining(addresses));
    await inject(`static-neighbor client ${addresses[400]}`);
    await inject('power-off alpha');
    await wait(40);
    expect(await state('gamma')).toBe('partial');
  },
);

test('a group moves together if a dependent package is unreachable', { tags: 'release' }, async () => {
  const scenario = network({ dependsOn: 'base' });
  const base = { nodes: ['alpha', 'beta'], resources: [{ address: '10.77.0.101', net: 'public' }] };
  Object.assign(scenario.cluster['packages'] as object, { base });
  const { lab, inject, wait, run, state } = await start(scenario);
  await inject('block-service alpha');
  await wait(20);
  expect([lab.currentOwner(VIP), lab.currentOwner('10.77.0.101'), await state()]).toEqual([
    'beta',
    'beta',
    'reachable',
  ]);
  expect((await run('package move base')).stderr).toContain('was moved back to beta');
});

test('turning the probes off resolves their alarm, and an unrelated change does not', { tags: 'release' }, async () => {
  const scenario = network({ failover: 'manual' });
  const packages = (keys: object) => ({ packages: network({ failover: 'manual', ...keys }).cluster['packages'] });
  scenario.files = { other: packages({ priority: 1 }), off: packages({ reachability: false }) };
  const { lab, inject, wait, run, state, alarms } = await start(scenario);
  await inject('block-service alpha');
  await wait(15);
  expect(await run('apply other')).toMatchObject({ code: 0 });
  await wait(40);
  expect([await state(), alarms().length]).toEqual(['unreachable', 2]);
  expect(await run('apply off')).toMatchObject({ code: 0 });
  await wait(5);
  expect((await lab.status('alpha'))!.alarms).toEqual([]);
});

test('a move is undone if the provider never follows it', { tags: 'release' }, async () => {
  const { lab, inject, run, wait } = await start(loadScenario('provider-fails'));
  await inject('provider-late beta');
  expect((await run('package move web')).stderr).toMatch(/provider has not directed .* was moved back to alpha/);
  await wait(2);
  expect(await lab.reaches('client', '192.0.2.100')).toBe(true);
});

test('random loss of a fifth of all frames does not make a probe fail', { tags: 'release' }, async () => {
  const { lab, inject, wait, probes } = await start(network({ checks: [] }));
  await inject('loss 20%');
  await wait(300);
  expect(probes).toContainEqual(expect.objectContaining({ source: '10.77.0.1' }));
  expect(lab.journal().filter(({ event }) => event === 'reachability')).toEqual([]);
});

test.each([
  ['freeze alpha', true],
  ['power-off alpha', false],
])('after %s, the other nodes know whether its kernel kept serving', { tags: 'release' }, async (fault, hasServed) => {
  const { lab, inject, wait } = await start(network({}, THREE));
  await inject(fault);
  await wait(3);
  for (const node of ['beta', 'gamma']) {
    const { reachability, health } = lab.network.daemons.get(node)!.node!.state;
    const { answeredAt } = reachability.silentNodes['alpha']!;
    if (hasServed) expect(answeredAt! - health.peers['alpha']!.heardAt).toBeGreaterThan(600);
    else expect(answeredAt).toBeNull();
  }
});
