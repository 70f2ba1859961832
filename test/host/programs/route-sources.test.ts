import { expect, test } from 'vitest';
import { parseClusterFile } from '../../../src/config/parse.js';
import { routeSourcesOf } from '../../../src/host/programs/route-sources.js';

function missingOnBeta(source: string, earlier: object[]): string[] {
  const node = (n: number) => ({ lan: { primary: 'eth0', address: `192.0.2.${n}/24` } });
  const route = `198.51.100.0/24 via 192.0.2.254 dev eth0 proto dhcp src ${source} metric 100`;
  const web = {
    nodes: ['alpha', 'beta'],
    exclusive: false,
    resources: [{ address: '192.0.2.100' }, ...earlier, { route }],
  };
  const file = {
    cluster: 'shop',
    quorum: 'none',
    nets: { lan: { heartbeat: 'public' } },
    nodes: { alpha: node(1), beta: node(2) },
    packages: { web },
  };
  const { cluster } = parseClusterFile(JSON.stringify({ ...file, key: '/etc/baton/key' }), 'cluster.yaml');
  return routeSourcesOf(cluster, 'beta', cluster.packages[0]!).flatMap(({ address, isPresent }) =>
    isPresent ? [] : address,
  );
}

const TUNNEL = [{ systemd: 'tunnel.service' }];

test.each([
  { why: "another node's address", source: '192.0.2.1', earlier: [], isMissing: true },
  { why: "another node's address, even after a program", source: '192.0.2.1', earlier: TUNNEL, isMissing: true },
  { why: 'an address that this host lacks', source: '203.0.113.7', earlier: [], isMissing: true },
  { why: 'an address that an earlier program may add', source: '203.0.113.7', earlier: TUNNEL, isMissing: false },
  { why: "the node's own address", source: '192.0.2.2', earlier: [], isMissing: false },
  { why: 'a virtual IP', source: '192.0.2.100', earlier: [], isMissing: false },
  { why: 'an address that this host has', source: '127.0.0.1', earlier: [], isMissing: false },
])('if the source of a route is $why, it is missing: $isMissing', ({ source, earlier, isMissing }) => {
  expect(missingOnBeta(source, earlier)).toEqual(isMissing ? [source] : []);
});
