/** Tests, on simulated clusters, which nodes must return after the nodes have stopped one after another (rule V1). */

import { expect, test } from 'vitest';
import { start, VIP } from './simulated-cluster.js';

test.each([
  ['three nodes', 'a tie-breaker on gamma', { hasTieBreakerOnNode: true }, ['alpha', 'beta'], true],
  ['three nodes', 'an arbiter that stays off', { arbiter: 'etcd' }, ['alpha', 'beta'], false],
  ['three nodes', 'an arbiter that stays off', { arbiter: 'etcd' }, ['beta', 'gamma'], true],
  ['five nodes', 'no arbiter', {}, ['alpha', 'beta', 'gamma'], false],
  ['five nodes', 'no arbiter', {}, ['alpha', 'gamma', 'delta'], true],
] as const)('V1: of %s with %s (%j), %j can start the cluster: %s', async (kind, _arbiter, spec, booting, serves) => {
  const { lab, inject, heal, wait } = await start(kind, {}, spec);
  for (const node of lab.network.daemons.keys()) {
    await inject(`stop ${node}`);
    await wait(4);
    await inject(`power-off ${node}`);
  }
  if ('arbiter' in spec) await inject('arbiter-off');
  for (const node of booting) await heal(`power-off ${node}`);
  await wait(8);
  expect(lab.watcher.answering(VIP).length).toBe(serves ? 1 : 0);
});
