import { expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { isSmall } from '../../src/daemon/compiler.js';

function clusterOf(nodes: number, addresses: number, timing: string) {
  const names = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  const nics = (i: number) => ({ public: { primary: 'eth0', standby: ['eth1'], address: `10.77.0.${i + 1}/16` } });
  const resources = Array.from({ length: addresses }, (_, i) => ({ address: `10.77.1.${i}`, net: 'public' }));
  return parseCluster(
    JSON.stringify({
      ...{ cluster: 'shop', key: '/key', timing, nets: { public: { heartbeat: 'public' } } },
      nodes: Object.fromEntries(names.map((name, i) => [name, nics(i)])),
      packages: { web: { nodes: names, resources } },
    }),
  );
}

test.each([
  [6, 32, 'default', true],
  [7, 1, 'default', false],
  [3, 33, 'default', false],
  [3, 1, 'fast', false],
  [15, 1, 'calm', true],
])('%i nodes of two NICs, %i addresses, timing %s: without the optimizer %s', (nodes, addresses, timing, is) => {
  expect(isSmall(clusterOf(nodes, addresses, timing))).toBe(is);
});
