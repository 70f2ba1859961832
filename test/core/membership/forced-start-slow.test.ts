/** Tests, on simulated clusters, when a node may start a package after a forced quorum (rule N3). */
import { describe, expect, test } from 'vitest';
import { start, VIP } from './simulated-cluster.js';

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
