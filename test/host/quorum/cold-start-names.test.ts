import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { checkColdStartNames } from '../../../src/host/quorum/cold-start-names.js';
import { twoNodeConfigWith } from '../../config/two-nodes.js';

const OWN = 'nameserver 10.77.0.100\n';
const RESOLVER = '/etc/resolv.conf';
const NAMES = ['etcd.example.com', 'alpha-bmc', 'beta-bmc'];
const cluster = parseCluster(
  twoNodeConfigWith([
    ['10.77.0.9:', 'etcd.example.com:'],
    ['quorum:', "fenceAgents: [{ agent: fence_ipmilan, parameters: { ip: '{node}-bmc' } }]\nquorum:"],
  ]),
);

test.each<[string, Record<string, string>, string[]]>([
  ['the only name server is a virtual IP', { [RESOLVER]: `${OWN}# nameserver 10.77.0.53` }, NAMES],
  [
    'systemd-resolved forwards to it',
    { [RESOLVER]: 'nameserver 127.0.0.53', '/run/systemd/resolve/resolv.conf': OWN },
    NAMES,
  ],
  [
    'the hosts file has some',
    { [RESOLVER]: OWN, '/etc/hosts': '10.0.0.1 a Alpha-bmc # beta-bmc' },
    ['etcd.example.com', 'beta-bmc'],
  ],
  ['there is another name server', { [RESOLVER]: `${OWN}nameserver 10.77.0.53` }, []],
  ['no name server is configured', {}, []],
])('the names that need a virtual IP are reported when %s', (_case, files, names) => {
  const found = checkColdStartNames(cluster, (path) => files[path] ?? null);
  expect(found.map(({ text }) => text)).toEqual(names.map((name): unknown => expect.stringContaining(name)));
});

test('an arbiter with an IP address needs no name server', () => {
  expect(checkColdStartNames(parseCluster(twoNodeConfigWith([])), () => OWN)).toEqual([]);
});
