/** Compares the configuration file with the output of `ip -j -d address show`, with one table row per finding. */

import { describe, expect, test } from 'vitest';
import { macvlanName } from '../../src/base/macvlan.js';
import { parseCluster } from '../../src/config/parse.js';
import { checkHostInterfaces } from '../../src/host/host-findings.js';
import { parseHostNics } from '../../src/host/host.js';

type IpJson = Record<string, unknown>;

const FOREVER = 4294967295;
const inet = (local: string, life = FOREVER): IpJson => ({
  family: 'inet',
  local,
  prefixlen: 24,
  scope: 'global',
  valid_life_time: life,
});
const inet6 = (local: string, scope = 'global', life = FOREVER): IpJson => ({
  family: 'inet6',
  local,
  prefixlen: 64,
  scope,
  valid_life_time: life,
});

function nic(ifindex: number, ifname: string, change: IpJson = {}): IpJson {
  const flags = ['BROADCAST', 'MULTICAST', 'UP', 'LOWER_UP'];
  return {
    ifindex,
    ifname,
    flags,
    mtu: 1500,
    link_type: 'ether',
    address: '02:00:00:00:00:01',
    addr_info: [],
    ...change,
  };
}

const LO = nic(1, 'lo', { link_type: 'loopback', mtu: 65536 });
const ETH0 = nic(2, 'eth0', { addr_info: [inet('10.77.0.1'), inet6('fe80::1', 'link')] });
const ETH1 = nic(3, 'eth1', { addr_info: [inet6('fe80::2', 'link')] });

function check(host: IpJson[], address = ', address: 10.77.0.1/24'): string[] {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { targets: [10.77.0.254] } }
nodes: { alpha: { public: { primary: eth0, standby: [eth1]${address} } } }
`);
  return checkHostInterfaces(cluster, cluster.nodes[0]!, parseHostNics(host)).map(
    ({ severity, what, nic }) => `${severity} ${what} ${nic}`,
  );
}

test.each<[string, IpJson[], string[]]>([
  ['a correct host', [LO, ETH0, ETH1], []],
  ['empty objects in the iproute2 output', [{}, ETH0, {}, ETH1], []],
  ['a tunnel without a parent NIC', [nic(5, 'tunl0', { link_type: 'ipip', link: null }), ETH0, ETH1], []],
  ['a host after an interface failover', [nic(2, 'eth0'), nic(3, 'eth1', { addr_info: [inet('10.77.0.1')] })], []],
  [
    'an interface failover that also moved a learned address',
    [nic(2, 'eth0'), nic(3, 'eth1', { addr_info: [inet('10.77.0.1'), inet6('fd77::1')] })],
    [],
  ],
  [
    'a standby with an unknown address and a copy of the configured one',
    [ETH0, nic(3, 'eth1', { addr_info: [inet('10.77.0.1'), inet6('fd77::1')] })],
    ['error standby-address eth1'],
  ],
  ['a missing standby', [LO, ETH0], ['error missing eth1']],
  ['a missing primary and standby', [LO], ['error missing eth0', 'error missing eth1']],
  [
    'a bridge port',
    [ETH0, nic(3, 'eth1', { master: 'br0', linkinfo: { info_slave_kind: 'bridge' } })],
    ['error port eth1'],
  ],
  [
    'a bond port',
    [nic(2, 'eth0', { master: 'bond0', linkinfo: { info_slave_kind: 'bond' } }), ETH1],
    ['error port eth0'],
  ],
  ['a NIC in a VRF', [nic(2, 'eth0', { master: 'red', linkinfo: { info_slave_kind: 'vrf' } }), ETH1], []],
  [
    'other link type',
    [ETH0, nic(3, 'eth1', { link_type: 'infiniband' })],
    ['error not-ethernet eth1', 'error link-type eth1'],
  ],
  ['other MTU', [ETH0, nic(3, 'eth1', { mtu: 9000 })], ['warning mtu eth1']],
  ['a standby that is admin down', [ETH0, nic(3, 'eth1', { flags: ['BROADCAST'] })], ['warning admin-down eth1']],
  [
    'standby with an address',
    [ETH0, nic(3, 'eth1', { addr_info: [inet('10.9.0.1')] })],
    ['error standby-address eth1'],
  ],
  [
    'a standby that takes router advertisements',
    [ETH0, nic(3, 'eth1', { addr_info: [inet6('fd77::5', 'global', 600)] })],
    ['warning standby-address eth1'],
  ],
  ['DHCP on the primary', [nic(2, 'eth0', { addr_info: [inet('10.77.0.1', 600)] }), ETH1], ['error dhcp eth0']],
  [
    'a virtual IP left from the previous configuration',
    [nic(2, 'eth0', { addr_info: [inet('10.77.0.1'), { ...inet('10.77.0.99', 27), preferred_life_time: 0 }] }), ETH1],
    [],
  ],
  [
    'an IPv6 address of router advertisements',
    [nic(2, 'eth0', { addr_info: [inet6('fd77::5', 'global', 600)] }), ETH1],
    [],
  ],
  [
    'the node address on a NIC outside the network',
    [ETH0, ETH1, nic(4, 'eth9', { addr_info: [inet('10.77.0.1')] })],
    ['error elsewhere eth9'],
  ],
  [
    'a target that is this host itself',
    [ETH0, ETH1, nic(4, 'br0', { addr_info: [inet('10.77.0.254')] })],
    ['error own-target br0'],
  ],
  [
    'a VLAN on the primary',
    [ETH0, ETH1, nic(4, 'eth0.5', { link: 'eth0', linkinfo: { info_kind: 'vlan' } })],
    ['warning child eth0'],
  ],
  [
    'a veth peer, which is not a child device',
    [nic(2, 'eth0', { link: 'eth1', linkinfo: { info_kind: 'veth' } }), ETH1],
    [],
  ],
])(
  'the host check reports an error or warning only for NICs that do not suit the configuration (case: %s)',
  (_what, host, expected) => {
    expect(check(host)).toEqual(expected);
  },
);

test.each<[string, IpJson[], string, string[]]>([
  ['where baton puts it', [LO, nic(2, 'eth0', { addr_info: [inet('10.77.0.1'), inet('10.77.0.100')] })], 'gate', []],
  [
    'on lo, as a real server of LVS has it',
    [nic(1, 'lo', { flags: ['LOOPBACK', 'UP'], addr_info: [inet('10.77.0.100')] }), ETH0],
    'gate',
    [],
  ],
  [
    'on a dummy, as kube-proxy has it',
    [ETH0, nic(7, 'kube-ipvs0', { flags: ['BROADCAST', 'NOARP'], addr_info: [inet('10.77.0.100')] })],
    'gate',
    [],
  ],
  [
    'on a NIC that the cluster file does not name',
    [ETH0, nic(7, 'eth5', { addr_info: [inet('10.77.0.100')] })],
    'gate',
    ['warning floating-elsewhere eth5'],
  ],
  ['on an unconfigured NIC without a gate', [ETH0, nic(7, 'eth5', { addr_info: [inet('10.77.0.100')] })], 'none', []],
  [
    'on a macvlan of its own MAC',
    [ETH0, nic(7, macvlanName('eth0', '02:ba:73:00:00:64'), { addr_info: [inet('10.77.0.100')] })],
    'gate',
    [],
  ],
])(
  'the host check warns about a floating address on another interface only where it could cause a conflict (an address %s)',
  (_what, host, fence, expected) => {
    const cluster = parseCluster(`cluster: shop
key: /k
fence: ${fence}
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public }] } }
`);
    const found = checkHostInterfaces(cluster, cluster.nodes[0]!, parseHostNics(host)).filter(
      ({ what }) => what === 'floating-elsewhere',
    );
    expect(found.map(({ severity, what, nic: name }) => `${severity} ${what} ${name}`)).toEqual(expected);
  },
);

test('unconfigured addresses on the standby NIC are an error if the primary NIC has addresses, and otherwise only a warning', () => {
  const standby = nic(3, 'eth1', { addr_info: [inet('10.77.0.5')] });
  expect(check([ETH0, standby], '')).toEqual(['error standby-address eth1']);
  expect(check([nic(2, 'eth0'), standby], '')).toEqual(['warning standby-address eth1']);
});

test("the host check accepts another network's address on a shared standby NIC, and a VLAN with its own standby NIC", () => {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: {}, lan: {}, san: {} }
nodes:
  alpha:
    public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    lan: { primary: eth2, standby: [eth1], address: 10.79.0.1/24 }
    san: { primary: eth0.7, standby: [eth1.7], address: 10.80.0.1/24 }
`);
  const vlan = (ifindex: number, below: string, address: IpJson[] = []): IpJson =>
    nic(ifindex, `${below}.7`, { link: below, linkinfo: { info_kind: 'vlan' }, addr_info: address });
  const host = parseHostNics([
    nic(2, 'eth0'),
    nic(3, 'eth1', { addr_info: [inet('10.77.0.1')] }),
    nic(4, 'eth2', { addr_info: [inet('10.79.0.1')] }),
    vlan(5, 'eth0', [inet('10.80.0.1')]),
    vlan(6, 'eth1'),
  ]);
  expect(checkHostInterfaces(cluster, cluster.nodes[0]!, host)).toEqual([]);
});

test("for another node's address, the host check advises removing it or correcting the node name", () => {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: {} }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
`);
  const found = (...addresses: string[]): string[] => {
    const host = parseHostNics([nic(2, 'eth0', { addr_info: addresses.map((it) => inet(it)) }), ETH1]);
    return checkHostInterfaces(cluster, cluster.nodes[0]!, host).map(
      ({ what, text, fix }) => `${what}: ${text}; ${fix}`,
    );
  };
  expect(found('10.77.0.1')).toEqual([]);
  expect(found('10.77.0.1', '10.77.0.2')).toEqual([
    'other-node: eth0 has 10.77.0.2/24, which the configuration file assigns to node beta; run: ip address del 10.77.0.2/24 dev eth0',
  ]);
  expect(found('10.77.0.2')).toEqual([
    'wrong-node: eth0 has 10.77.0.2/24, which the configuration file assigns to node beta; if this host is beta, use --node beta; otherwise give it the address that is configured for alpha',
  ]);
});

test.each([
  { why: 'a monitor excuses it on a network with one host', isRefused: false },
  {
    why: 'a second host on the network proves a real duplicate',
    gamma: ', nat: { primary: eth1, address: 10.0.2.16/24 }',
    isRefused: true,
  },
  {
    why: 'a cluster with packages excuses nothing',
    packages: 'packages: { vip: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: lan }] } }',
    isRefused: true,
  },
])('the same address behind a NAT: $why', ({ gamma = '', packages = '', isRefused }) => {
  const cluster = parseCluster(`cluster: rack
key: /k
nets: { lan: { heartbeat: public }, nat: { heartbeat: public } }
nodes:
  alpha: { lan: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { lan: { primary: eth0, address: 10.77.0.2/24 }, nat: { primary: eth1, address: 10.0.2.15/24 } }
  gamma: { lan: { primary: eth0, address: 10.77.0.3/24 }${gamma} }
${packages}
`);
  const host = parseHostNics([
    nic(2, 'eth0', { addr_info: [inet('10.77.0.1')] }),
    nic(3, 'eth1', { addr_info: [inet('10.0.2.15')] }),
  ]);
  const found = checkHostInterfaces(cluster, cluster.nodes[0]!, host).map(({ what }) => what);
  expect(found).toEqual(isRefused ? ['other-node'] : []);
});

test('DHCP is accepted on a NIC without a standby NIC, because its addresses never move', () => {
  const cluster = parseCluster(`cluster: lone
key: /k
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0 } } }
`);
  const host = parseHostNics([nic(2, 'eth0', { addr_info: [inet('10.77.0.1', 600)] })]);
  expect(checkHostInterfaces(cluster, cluster.nodes[0]!, host)).toEqual([]);
});

/**
 * Returns the findings for a node with a public and a private network. `own` is the configured address list of the
 * public network.
 */
function ofService(eth0: IpJson[], own = '', hb0: IpJson[] = []): string[] {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { targets: [10.77.0.254] }, private1: {} }
nodes: { alpha: { public: { primary: eth0${own} }, private1: { primary: hb0 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public }] } }
`);
  const host = [nic(2, 'eth0', { addr_info: eth0 }), nic(3, 'hb0', { addr_info: hb0 })];
  return checkHostInterfaces(cluster, cluster.nodes[0]!, parseHostNics(host)).map(
    ({ severity, what }) => `${severity} ${what}`,
  );
}

test.each<[string, string[], string[]]>([
  ['baton put it there', ofService([inet('10.77.0.100', 30)]), []],
  [
    'the host has its own address too',
    ofService([inet('10.77.0.100'), inet('10.77.0.1')]),
    ['warning service-address'],
  ],
  [
    'the configuration gives the host its own address',
    ofService([inet('10.77.0.100')], ', address: 10.77.0.1/24'),
    ['warning service-address'],
  ],
  [
    'it is the only address on its network',
    ofService([inet('10.77.0.100')], '', [inet('10.78.0.1')]),
    ['error service-address'],
  ],
  ['it is the only address of its family', ofService([inet('10.77.0.100'), inet6('fd77::1')]), ['error only-address']],
  ['it is the only address of the host', ofService([inet('10.77.0.100')]), ['error only-address']],
])(
  'the host check complains about a virtual IP that is already on the host only if it is a problem (case: %s)',
  (_, found, wanted) => {
    expect(found).toEqual(wanted);
  },
);

describe('suggested fixes never disconnect the host', () => {
  const file = (primary: string): string => `cluster: shop
key: /k
nets: { public: {} }
nodes: { alpha: { public: { primary: ${primary}, standby: [eth1], address: 10.77.0.1/24 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100/24, net: public }] } }
`;
  const found = (host: IpJson[], primary = 'eth0'): string[] => {
    const cluster = parseCluster(file(primary));
    return checkHostInterfaces(cluster, cluster.nodes[0]!, parseHostNics(host)).map(
      ({ what, fix }) => `${what}: ${fix}`,
    );
  };

  test('for a NIC configured by its alternative name, the only finding advises using its main name', () => {
    const host = [LO, { ...ETH0, altnames: ['enp1s0', 'enx02'] }, ETH1];
    expect(found(host, 'enp1s0')).toEqual(['other-name: use eth0 in the configuration file']);
    expect(found(host)).toEqual([]);
  });

  test("the host check suggests deleting the node's address from an unconfigured NIC only if the primary NIC also has it", () => {
    const unconfigured = nic(4, 'eth9', { addr_info: [inet('10.77.0.1')] });
    expect(found([nic(2, 'eth0'), ETH1, unconfigured])).toEqual([
      "elsewhere: list eth9 for that network in baton's configuration file, or move the address to eth0 in the host's network configuration",
    ]);
    expect(found([ETH0, ETH1, unconfigured])).toEqual([
      "elsewhere: list eth9 for that network in baton's configuration file, or run: ip address del 10.77.0.1/24 dev eth9",
    ]);
  });

  test("the host check never suggests deleting the host's only address, even if it is on a standby NIC", () => {
    const [only] = found([nic(2, 'eth0'), nic(3, 'eth1', { addr_info: [inet('10.9.0.1')] })]);
    expect(only).toBe('standby-address: make eth1 the primary interface, or first give eth0 an address of its own');
  });

  test('the host check suggests enabling promote_secondaries before deleting the primary address of a subnet', () => {
    const standby = nic(3, 'eth1', { addr_info: [inet('10.9.0.1'), inet('10.9.0.2')] });
    const [first, second] = found([nic(2, 'eth0', { addr_info: [inet('10.77.0.1')] }), standby]);
    expect(first).toContain(
      'run: sysctl -w net/ipv4/conf/eth1/promote_secondaries=1; ip address del 10.9.0.1/24 dev eth1',
    );
    expect(second).toContain('run: ip address del 10.9.0.2/24 dev eth1');
  });

  test('the host check never suggests deleting a virtual IP that other software may be serving', () => {
    const [fix] = found([nic(2, 'eth0', { addr_info: [inet('10.77.0.1'), inet('10.77.0.100')] }), ETH1]);
    expect(fix).toMatch(/^service-address: if keepalived is serving it, run "baton cutover"/);
    expect(fix).not.toContain('ip address del');
  });

  test('the host check does not suggest removing a port from a bridge that has an address', () => {
    const port = nic(2, 'eth0', { master: 'br0', linkinfo: { info_slave_kind: 'bridge' } });
    const bridge = nic(5, 'br0', { addr_info: [inet('10.9.0.1')], linkinfo: { info_kind: 'bridge' } });
    expect(found([port, ETH1, bridge])).toEqual(['port: use br0 instead of eth0 in the configuration file']);
    expect(found([port, ETH1, { ...bridge, addr_info: [] }])).toEqual([
      'port: use br0 instead of eth0 in the configuration file, or run: ip link set eth0 nomaster',
    ]);
  });
});
