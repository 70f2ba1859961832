/** Simulates the order in which `baton join` adds the second node to a cluster of `baton init`, and takes it out again. */

import { expect, test } from 'vitest';
import { createChangeFixture, labAddress, nodesConfig, packageConfig } from './fixture.js';

const PAIR = ['alpha', 'beta'];

const fileWith = (nodes: string[], nodeTimeout: string): object => ({
  quorum: 'none',
  timing: { nodeTimeout },
  nets: { public: { heartbeat: 'public', targets: [labAddress(254)] } },
  nodes: nodesConfig(nodes),
  packages: { web: { ...packageConfig(nodes, 100), checks: [{ tcp: '80' }] } },
});

/** Returns when alpha has activated the file with beta, whose daemon has never run. */
async function applyWithBeta(before: string, after: string) {
  const next = fileWith(PAIR, after);
  const options = {
    nodes: PAIR,
    started: ['alpha'],
    cluster: fileWith(['alpha'], before),
    story: { differs: { beta: next } },
  };
  const pair = await createChangeFixture({ next }, options);
  const serving = (): readonly string[] => pair.lab.watcher.answering(labAddress(100));
  for (let i = 0; i < 15 && serving().length === 0; i++) await pair.pass(1000);
  await pair.pass(2000);
  const earlierGaps = pair.gaps().length;
  expect(await pair.do('alpha', 'apply next')).toMatchObject({ code: 0 });
  for (let i = 0; i < 15 && (await pair.status('alpha')).file?.state !== 'settled'; i++) await pair.pass(1000);
  expect((await pair.status('alpha')).file).toMatchObject({ number: 2, state: 'settled' });
  return { ...pair, serving, newGaps: () => pair.gaps().slice(earlierGaps) };
}

test.each([
  ['1s', '1s'],
  ['1s', '5s'],
  ['5s', '5s'],
])('with a nodeTimeout of %s and then %s, beta joins without a lost packet, and takes over', async (before, after) => {
  const pair = await applyWithBeta(before, after);
  await pair.lab.startDaemon('beta');
  await pair.pass(8000);
  expect(await pair.status('beta')).toMatchObject({
    peers: [{ roundTripMs: expect.any(Number) as unknown }],
    packages: [{ node: 'alpha', state: 'running', ready: { ok: true } }],
  });
  expect(pair.newGaps()).toEqual([]);
  await pair.inflict('power-off alpha');
  await pair.pass(7000);
  expect(pair.serving()).toEqual(['beta']);
});

test.each([[['alpha']], [['beta']], [PAIR]])(
  'if the firewall of %j drops heartbeats, beta measures no round trip, and is removed without a lost packet',
  async (walled) => {
    const pair = await applyWithBeta('1s', '1s');
    for (const node of walled) await pair.inflict(`close-port ${node}`);
    await pair.lab.startDaemon('beta');
    await pair.pass(17_000);
    expect((await pair.status('beta')).peers[0]!.roundTripMs).toBeUndefined();
    await pair.inflict('stop beta');
    await pair.pass(2000);
    expect(await pair.do('alpha', 'apply first')).toMatchObject({ code: 0 });
    await pair.pass(4000);
    expect([pair.running(['alpha']), pair.serving(), pair.lab.overlaps(), pair.newGaps()]).toEqual([
      ['first'],
      ['alpha'],
      [],
      [],
    ]);
  },
);

test('a single node serves although its check has never passed', async () => {
  const single = await createChangeFixture({}, { nodes: ['alpha'], started: [], cluster: fileWith(['alpha'], '1s') });
  await single.inflict('service-off alpha web');
  await single.lab.startDaemon('alpha');
  await single.pass(10_000);
  expect((await single.status('alpha')).packages).toMatchObject([
    { state: 'running', checks: { alpha: { passes: false, fails: 'tcp 80' } } },
  ]);
});
