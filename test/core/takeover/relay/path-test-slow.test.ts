/** Tests the path test of relayed moves in a simulated cluster. The fixture also checks all invariants. */

import { describe, expect, test } from 'vitest';
import { decodePathTestFrame } from '../../../../src/core/wire/path-test.js';
import {
  addressResource,
  createChangeFixture,
  labAddress,
  packageConfig,
  THREE_NODES,
} from '../../reconfig/fixture.js';

const VIP = labAddress(100);
const DRAIN = { drain: '30s' };
const FILTERED = (from: string, to: string): string =>
  `IPv4 test packets with a foreign source address from ${from} did not reach ${to} on network public, which suggests an anti-spoofing filter`;

/** Starts three nodes and a client with three open connections, and records the test frames that are sent. */
async function cluster(web: object, more: object = {}) {
  const sessions = [{ to: VIP, count: 3, every: '20ms' }];
  const client = { switch: 'left', addresses: [`${labAddress(254)}/24`], probes: [VIP], requests: [VIP], sessions };
  const nodes = Object.fromEntries(THREE_NODES.map((name) => [name, { eth0: 'left' }]));
  const packages = { web: { ...packageConfig(THREE_NODES, 100), ...web } };
  const fixture = await createChangeFixture(
    {},
    {
      nodes: THREE_NODES,
      cluster: { packages, ...more },
      story: { topology: { switches: ['left'], nodes, clients: { client } } },
    },
  );
  const frames: string[] = [];
  const { sim } = fixture.lab.network;
  const { onSent } = sim;
  sim.onSent = (host, nic, cable, frame) => {
    if (decodePathTestFrame(frame.bytes) !== null) frames.push(`${host} ${frame.bytes.length}`);
    onSent?.(host, nic, cable, frame);
  };
  await fixture.pass(200);
  return {
    ...fixture,
    frames,
    move: (to: string) => fixture.do('gamma', `package move web --to ${to}`),
    relayEvents: () => fixture.lab.journal().filter(({ event }) => event === 'relay'),
    fallback: async (node: string) => (await fixture.status(node)).packages[0]!.moveFallback,
  };
}

describe('a path that carries relayed frames', () => {
  const manyAddresses = { ...DRAIN, resources: [100, 101, 102].map((host) => addressResource(host)) };
  test.each<[string, object, string[], string[]]>([
    ['one frame without a drain', {}, [], ['alpha 1514']],
    ['one frame in each direction with a drain', manyAddresses, [], ['beta 1514', 'alpha 1514']],
    ['no frame from a filtered destination node without a drain', {}, ['source-guard beta.eth0'], ['alpha 1514']],
    ['frames of the smaller MTU of the source node', DRAIN, ['mtu beta.eth0 9000'], ['beta 1514', 'alpha 1514']],
  ])('is tested with %s, and only during the move', async (_, web, faults, frames) => {
    const one = await cluster(web);
    for (const fault of faults) await one.inflict(fault);
    await one.pass(1000);
    expect(one.frames).toEqual([]);
    await one.move('beta');
    await one.pass(500);
    expect(one.frames).toEqual(frames);
    expect(one.relayEvents()).toMatchObject([{ cause: 'switched' }]);
    expect(await one.fallback('gamma')).toBeUndefined();
  });

  test('passes although the first frames are lost', async () => {
    const one = await cluster(DRAIN);
    await one.inflict('loss 100% alpha.eth0 both large for 180ms');
    await one.move('beta');
    expect(one.frames.filter((frame) => frame === 'alpha 1514').length).toBeGreaterThan(2);
    expect(one.relayEvents()).toMatchObject([{ cause: 'switched' }]);
    expect(one.lab.trafficSince(0)).toEqual({ lost: 0, reset: 0 });
  });
});

test.each([
  ['source-guard alpha.eth0', FILTERED('alpha', 'beta')],
  ['source-guard beta.eth0', FILTERED('beta', 'alpha')],
  ['mtu beta.eth0 1400', 'the MTU on network public is 1500 on alpha, but 1400 on beta'],
  [
    'small-frames beta.eth0',
    'IPv4 test packets of 1500 bytes from alpha did not reach beta on network public, which suggests an MTU mismatch',
  ],
])('with %s, the move is not relayed, and the event, the command and every status say why', async (fault, text) => {
  const one = await cluster(DRAIN);
  await one.inflict(fault);
  const answer = await one.move('beta');
  expect(answer.code).toBe(0);
  expect(JSON.stringify(answer)).toContain(`The move was not relayed or drained, because ${text}`);
  await one.pass(300);
  expect(one.relayEvents()).toMatchObject([{ node: 'alpha', cause: 'abandoned', evidence: { text } }]);
  expect(one.lab.currentOwner(VIP)).toBe('beta');
  expect(one.lab.trafficSince(0).reset).toBe(3);
  for (const node of THREE_NODES) expect(await one.fallback(node)).toBe(`at the last move from alpha to beta, ${text}`);
});

test('a test that passes again clears the status', async () => {
  const one = await cluster({});
  await one.inflict('source-guard alpha.eth0');
  await one.move('beta');
  expect(JSON.stringify(await one.move('alpha'))).not.toContain('not relayed');
  expect(await one.fallback('gamma')).toContain(FILTERED('alpha', 'beta'));
  await one.heal('source-guard alpha.eth0');
  await one.pass(300);
  await one.move('beta');
  for (const node of THREE_NODES) expect(await one.fallback(node)).toBeUndefined();
});

test.each([
  ['source-guard beta.eth0', true, undefined],
  ['mtu beta.eth0 1400', false, expect.stringContaining('the MTU')],
])('a drained move back clears the status only if it disproves the failure: %s', async (fault, heals, fallback) => {
  const one = await cluster(DRAIN);
  await one.inflict(fault);
  await one.move('beta');
  if (heals) await one.heal(fault);
  await one.pass(300);
  await one.move('alpha');
  expect(one.relayEvents()).toMatchObject([{ cause: 'abandoned' }, { cause: 'switched' }]);
  expect(await one.fallback('gamma')).toEqual(fallback);
});

test('a network with relay: false gets neither test frames nor a relay', async () => {
  const nets = { public: { heartbeat: 'public', targets: [labAddress(254)], relay: false } };
  const one = await cluster(DRAIN, { nets });
  expect(await one.fallback('gamma')).toBe('network public is configured with "relay: false"');
  await one.move('beta');
  expect(one.lab.currentOwner(VIP)).toBe('beta');
  expect([...one.frames, ...one.relayEvents()]).toEqual([]);
});

test.each([
  { why: 'a plain virtual IP', web: {}, reasons: [] },
  {
    why: 'a MAC address',
    web: { resources: [{ ...addressResource(100), mac: '02:00:00:00:01:00' }] },
    reasons: ['a virtual IP of the package has its own MAC address'],
  },
])('with $why, the answer to a move gives the reasons $reasons', async ({ web, reasons }) => {
  const { stdout } = await (await cluster(web)).move('beta');
  const lines = reasons.map((reason) => `The move was not relayed or drained, because ${reason}`);
  expect(stdout.trim().split('\n')).toEqual(['web is running on beta', ...lines]);
});

test('the answer to a move names a check that was failing on the source node', async () => {
  const one = await cluster({ checks: [{ tcp: 80, every: '500ms', timeout: '200ms' }] });
  for (const node of THREE_NODES) await one.inflict(`service-off ${node} web`);
  await one.pass(5000);
  const { stdout } = await one.do('gamma', 'package move web --to beta --force');
  expect(stdout).toContain('because a health check was failing on alpha');
});
