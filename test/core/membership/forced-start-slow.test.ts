/** Tests, on simulated clusters, which history wins after a forced quorum, and when a node may start a package (rules P5, E12, N3). */

import { describe, expect, test } from 'vitest';
import { start, VIP } from './simulated-cluster.js';

const NODES = ['alpha', 'beta', 'gamma'];

/** Starts three nodes, and cuts the power. */
async function afterPowerCut() {
  const cluster = await start('three nodes');
  const { inject, heal, wait, run, membership } = cluster;
  for (const node of NODES) await inject(`power-off ${node}`);
  const bootAndForce = async (node: string): Promise<void> => {
    await heal(`power-off ${node}`);
    await wait(3);
    expect((await run(node, 'cluster run --force')).code).toBe(0);
    await wait(2);
  };
  const coordinators = (nodes = NODES) => Promise.all(nodes.map(async (it) => (await membership(it)).coordinator));
  return { ...cluster, bootAndForce, coordinators };
}

test.each([
  ['gamma', 'alpha'],
  ['alpha', 'gamma'],
])('P5: if %s is forced and then %s, the later force wins', async (first, second) => {
  const { lab, inject, heal, wait, run, bootAndForce } = await afterPowerCut();
  await bootAndForce(first);
  expect((await run(first, 'package halt web')).code).toBe(0);
  await inject(`power-off ${first}`);
  await bootAndForce(second);
  await heal(`power-off ${first}`);
  await wait(5);
  expect(lab.watcher.answering(VIP)).toEqual([second]);
  await inject(`drop both ${first}.eth0`);
  await wait(5);
  expect((await lab.status(first))!.membership!.role).not.toBe('coordinator');
});

test.each([
  { why: 'dies', fault: 'power-off beta', nodes: ['alpha', 'gamma'] },
  { why: 'is cut off for a while', fault: 'drop both beta.eth0', nodes: NODES },
])('E12: a second quorum serves on if the forced node is heard once and then $why', async ({ fault, nodes }) => {
  const { lab, inject, heal, wait, membership, bootAndForce, coordinators } = await afterPowerCut();
  await bootAndForce('beta');
  const { term } = await membership('beta');
  await inject('power-off beta');
  for (const node of ['alpha', 'gamma']) await heal(`power-off ${node}`);
  await wait(5);
  const [leader] = await coordinators(['alpha']);
  await heal('power-off beta');
  for (let ms = 0; ms < 3000 && (await membership(leader!)).term < term; ms += 5) await wait(0.005);
  expect((await membership(leader!)).term).toBe(term);
  await inject(fault);
  await wait(3);
  expect(lab.watcher.answering(VIP)).toEqual(expect.arrayContaining([expect.not.stringMatching('beta')]));
  if (nodes.includes('beta')) await heal(fault);
  await wait(3);
  expect(new Set(await coordinators(nodes))).toEqual(new Set([expect.not.stringMatching('beta')]));
  expect(lab.watcher.answering(VIP)).toHaveLength(1);
});

describe('N3: after a forced quorum', () => {
  test('the forced node starts a package only after a second quorum has released it', async () => {
    const resources = [{ address: VIP, net: 'public' }, { service: ['/usr/bin/web'] }];
    const { lab, inject, heal, wait, run } = await start('three nodes', { exclusive: false, resources });
    for (const node of ['alpha', 'beta']) await inject(`power-off ${node}`);
    await wait(3);
    expect((await run('gamma', 'cluster run --force')).code).toBe(0);
    await inject('power-off gamma');
    for (const node of ['alpha', 'beta']) await heal(`power-off ${node}`);
    await wait(5);
    expect(lab.watcher.answering(VIP)).toEqual(['beta']);

    const since = lab.now();
    // Without alpha's vote, beta cannot win the next election before gamma does.
    await inject('disk-frozen alpha');
    await heal('power-off gamma');
    await wait(4);
    const changes = lab.journal().filter(({ event, at }) => event === 'package' && at > since);
    expect(changes.map(({ node, to }) => `${node} ${to}`)).toEqual([
      'beta halting',
      'beta halted',
      'gamma starting',
      'gamma running',
    ]);
    expect(changes[2]!.at - changes[1]!.at).toBeLessThan(10);
    expect(lab.watcher.answering(VIP)).toEqual(['gamma']);
  });

  test.each(['package move web --to gamma', 'power-off beta', 'freeze beta'])(
    'a package that has run since before the force still moves in time: %s',
    async (action) => {
      const { lab, inject, heal, wait, run, outages } = await start('five nodes');
      const others = ['alpha', 'delta', 'epsilon'];
      for (const node of others) await inject(`power-off ${node}`);
      await wait(3);
      expect((await run('beta', 'cluster run --force')).code).toBe(0);
      for (const node of others) await heal(`power-off ${node}`);
      await wait(8);
      expect(lab.watcher.answering(VIP)).toEqual(['beta']);

      const before = outages().length;
      const isPlanned = action.startsWith('package');
      if (isPlanned) expect((await run('beta', action)).code).toBe(0);
      else await inject(action);
      await wait(3);
      const gapsMs = outages().map(({ fromMs, toMs }) => toMs - fromMs);
      expect(Math.max(0, ...gapsMs.slice(before))).toBeLessThanOrEqual(isPlanned ? 0 : 1050);
      expect(lab.watcher.answering(VIP)).toEqual([expect.not.stringMatching('beta')]);
    },
  );
});
