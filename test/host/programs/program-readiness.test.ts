import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { checkPackagePrograms } from '../../../src/host/programs/program-readiness.js';

async function found(resource: string, node = 0): Promise<string> {
  const cluster = parseCluster(`
cluster: shop
key: /key
quorum: none
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
packages: { web: { nodes: [alpha], exclusive: false, resources: [${resource}] } }`);
  return (await checkPackagePrograms(cluster, cluster.nodes[node]!)).map(({ text }) => text).join('\n');
}

test.each([
  ['{ service: /bin/true }', /^$/],
  ['{ script: /no/script }', /^a command of package web cannot be run: \/no cannot be accessed: ENOENT$/],
  ['{ exec: { start: /bin/true, stop: /etc/passwd } }', /passwd is not executable$/],
  ['{ systemd: baton-no-such.service }', /the unit baton-no-such.service of package web/],
])('the program check verifies that the resource %s can run on this host', async (resource, expected) =>
  expect(await found(resource)).toMatch(expected),
);

test('the program check skips packages that cannot run on this node', async () => {
  expect(await found('{ script: /no/script }', 1)).toBe('');
});
