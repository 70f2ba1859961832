/** Tests the detection of virtual IPs in the files of Debian's four network configuration tools. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { parseHostNics } from '../../../src/host/host.js';
import { checkNetworkConfigFiles } from '../../../src/host/network/network-files.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public }, { address: 'fd77::100', net: public }] } }
`);

let etc: string;
beforeEach(() => {
  etc = directoryForTest('etc');
});

test.each<[string, string, string, number | null]>([
  ['ifupdown', 'network/interfaces', 'iface eth0 inet static\n  address 10.77.0.100\n', 2],
  ['ifupdown, by a command', 'network/interfaces.d/eth0', 'up ip addr add 10.77.0.100/32 dev eth0\n', 1],
  ['netplan', 'netplan/01.yaml', "addresses: ['10.77.0.1/24', 'fd77::100/64']\n", 1],
  ['networkd', 'systemd/network/eth0.network', '[Network]\nAddress=10.77.0.100/24\n', 2],
  ['NetworkManager', 'NetworkManager/system-connections/lan', 'address1=10.77.0.100/24,10.77.0.254\n', 1],
  ['a comment', 'network/interfaces', '# address 10.77.0.100/24\n', null],
  ['a router', 'network/interfaces', 'gateway 10.77.0.100\nup ip route add 10.1.0.0/16 via 10.77.0.100\n', null],
  ['a route to it', 'systemd/network/eth0.network', 'Destination=10.77.0.100/32\n', null],
  ['a longer address', 'network/interfaces', 'address 10.77.0.10/24\naddress 110.77.0.100/24\n', null],
])(
  'the scan of network configuration files reports only real assignments of a virtual IP: %s',
  (_what, file, text, line) => {
    mkdirSync(dirname(join(etc, file)), { recursive: true });
    writeFileSync(join(etc, file), text);
    const found = checkNetworkConfigFiles(cluster, [], etc).map((it) => it.text.split(', assigns')[0]);
    expect(found).toEqual(line === null ? [] : [`${join(etc, file)}, line ${line}`]);
  },
);

test("a virtual IP configured on lo, as on a load balancer's real server, is accepted", () => {
  const shown = { ifname: 'lo', ifindex: 1, flags: ['LOOPBACK', 'UP'] };
  const lo = parseHostNics([{ ...shown, addr_info: [{ family: 'inet', local: '10.77.0.100', prefixlen: 32 }] }]);
  mkdirSync(join(etc, 'network'));
  writeFileSync(join(etc, 'network/interfaces'), 'iface lo:0 inet static\n  address 10.77.0.100/32\n');
  expect(checkNetworkConfigFiles(cluster, lo, etc)).toEqual([]);
});
