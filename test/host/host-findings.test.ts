/** The cluster file against what `ip -j -d address show` says: one row a finding. */
import { describe, expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { hostFindings } from '../../src/daemon/host-findings.js';
import { readHost } from '../../src/daemon/host.js';
import { macvlanName } from '../../src/frame/macvlan.js';

type Shown = Record<string, unknown>;

const FOREVER = 4294967295;
const inet = (local: string, life = FOREVER): Shown => ({
  family: 'inet',
  local,
  prefixlen: 24,
  scope: 'global',
  valid_life_time: life,
});
const inet6 = (local: string, scope = 'global', life = FOREVER): Shown => ({
  family: 'inet6',
  local,
  prefixlen: 64,
  scope,
  valid_life_time: life,
});

function nic(ifindex: number, ifname: string, change: Shown = {}): Shown {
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

function check(host: Shown[], address = ', address: 10.77.0.1/24'): string[] {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { targets: [10.77.0.254] } }
nodes: { alpha: { public: { primary: eth0, standby: [eth1]${address} } } }
`);
  return hostFindings(cluster, cluster.nodes[0]!, readHost(host)).map(
    ({ severity, what, nic }) => `${severity} ${what} ${nic}`,
  );
}

test.each<[string, Shown[], string[]]>([
  ['as it should be', [LO, ETH0, ETH1], []],
  ['empty objects of iproute2 among them', [{}, ETH0, {}, ETH1], []],
  ['a tunnel that hangs on no NIC', [nic(5, 'tunl0', { link_type: 'ipip', link: null }), ETH0, ETH1], []],
  ['after a local switch', [nic(2, 'eth0'), nic(3, 'eth1', { addr_info: [inet('10.77.0.1')] })], []],
  [
    'after a local switch that took a learnt address along',
    [nic(2, 'eth0'), nic(3, 'eth1', { addr_info: [inet('10.77.0.1'), inet6('fd77::1')] })],
    [],
  ],
  [
    'a strange address beside one of the file, which the primary has too',
    [ETH0, nic(3, 'eth1', { addr_info: [inet('10.77.0.1'), inet6('fd77::1')] })],
    ['error standby-address eth1'],
  ],
  ['standby missing', [LO, ETH0], ['error missing eth1']],
  ['both missing', [LO], ['error missing eth0', 'error missing eth1']],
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
  ['in a VRF', [nic(2, 'eth0', { master: 'red', linkinfo: { info_slave_kind: 'vrf' } }), ETH1], []],
  [
    'other link type',
    [ETH0, nic(3, 'eth1', { link_type: 'infiniband' })],
    ['error not-ethernet eth1', 'error link-type eth1'],
  ],
  ['other MTU', [ETH0, nic(3, 'eth1', { mtu: 9000 })], ['warning mtu eth1']],
  ['set down', [ETH0, nic(3, 'eth1', { flags: ['BROADCAST'] })], ['warning admin-down eth1']],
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
    'a floating address of the cluster file before this one',
    [nic(2, 'eth0', { addr_info: [inet('10.77.0.1'), { ...inet('10.77.0.99', 27), preferred_life_time: 0 }] }), ETH1],
    [],
  ],
  [
    'an IPv6 address of router advertisements',
    [nic(2, 'eth0', { addr_info: [inet6('fd77::5', 'global', 600)] }), ETH1],
    [],
  ],
  [
    'the address on a NIC that the net does not have',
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
    'the other end of a veth is no child',
    [nic(2, 'eth0', { link: 'eth1', linkinfo: { info_kind: 'veth' } }), ETH1],
    [],
  ],
])('%s', (_what, host, expected) => {
  expect(check(host)).toEqual(expected);
});

test.each<[string, Shown[], string, string[]]>([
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
  ['on such a NIC, where there is no gate', [ETH0, nic(7, 'eth5', { addr_info: [inet('10.77.0.100')] })], 'none', []],
  [
    'on a macvlan of its own MAC',
    [ETH0, nic(7, macvlanName('eth0', '02:ba:73:00:00:64'), { addr_info: [inet('10.77.0.100')] })],
    'gate',
    [],
  ],
])('a floating address %s', (_what, host, fence, expected) => {
  const cluster = parseCluster(`cluster: shop
key: /k
fence: ${fence}
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public }] } }
`);
  const found = hostFindings(cluster, cluster.nodes[0]!, readHost(host)).filter(
    ({ what }) => what === 'floating-elsewhere',
  );
  expect(found.map(({ severity, what, nic: name }) => `${severity} ${what} ${name}`)).toEqual(expected);
});

test('learnt addresses on the standby: wrong while the primary has some, else perhaps a local switch', () => {
  const standby = nic(3, 'eth1', { addr_info: [inet('10.77.0.5')] });
  expect(check([ETH0, standby], '')).toEqual(['error standby-address eth1']);
  expect(check([nic(2, 'eth0'), standby], '')).toEqual(['warning standby-address eth1']);
});

test('what another net has on a shared standby, and a VLAN with a standby of its own, are no strangers', () => {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: {}, lan: {}, san: {} }
nodes:
  alpha:
    public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    lan: { primary: eth2, standby: [eth1], address: 10.79.0.1/24 }
    san: { primary: eth0.7, standby: [eth1.7], address: 10.80.0.1/24 }
`);
  const vlan = (ifindex: number, below: string, address: Shown[] = []): Shown =>
    nic(ifindex, `${below}.7`, { link: below, linkinfo: { info_kind: 'vlan' }, addr_info: address });
  const host = readHost([
    nic(2, 'eth0'),
    nic(3, 'eth1', { addr_info: [inet('10.77.0.1')] }),
    nic(4, 'eth2', { addr_info: [inet('10.79.0.1')] }),
    vlan(5, 'eth0', [inet('10.80.0.1')]),
    vlan(6, 'eth1'),
  ]);
  expect(hostFindings(cluster, cluster.nodes[0]!, host)).toEqual([]);
});

test('an address of another node: to be removed, or this host is that node', () => {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: {} }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
`);
  const found = (...addresses: string[]): string[] => {
    const host = readHost([nic(2, 'eth0', { addr_info: addresses.map((it) => inet(it)) }), ETH1]);
    return hostFindings(cluster, cluster.nodes[0]!, host).map(({ what, text, fix }) => `${what}: ${text}; ${fix}`);
  };
  expect(found('10.77.0.1')).toEqual([]);
  expect(found('10.77.0.1', '10.77.0.2')).toEqual([
    'other-node: eth0 carries 10.77.0.2/24, an address of node beta; do: ip address del 10.77.0.2/24 dev eth0',
  ]);
  expect(found('10.77.0.2')).toEqual([
    'wrong-node: eth0 carries 10.77.0.2/24, an address of node beta; say --node beta, or give this host the address that the cluster file has for alpha',
  ]);
});

test('DHCP on a NIC without standby: nothing there moves', () => {
  const cluster = parseCluster(`cluster: lone
key: /k
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0 } } }
`);
  const host = readHost([nic(2, 'eth0', { addr_info: [inet('10.77.0.1', 600)] })]);
  expect(hostFindings(cluster, cluster.nodes[0]!, host)).toEqual([]);
});

/** `own`: the address list of the public net in the file; there is a private net besides. */
function ofService(eth0: Shown[], own = '', hb0: Shown[] = []): string[] {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { targets: [10.77.0.254] }, private1: {} }
nodes: { alpha: { public: { primary: eth0${own} }, private1: { primary: hb0 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public }] } }
`);
  const host = [nic(2, 'eth0', { addr_info: eth0 }), nic(3, 'hb0', { addr_info: hb0 })];
  return hostFindings(cluster, cluster.nodes[0]!, readHost(host)).map(({ severity, what }) => `${severity} ${what}`);
}

test.each<[string, string[], string[]]>([
  ['baton put it there', ofService([inet('10.77.0.100', 30)]), []],
  ['beside an own one', ofService([inet('10.77.0.100'), inet('10.77.0.1')]), ['warning service-address']],
  [
    'an own one is in the file',
    ofService([inet('10.77.0.100')], ', address: 10.77.0.1/24'),
    ['warning service-address'],
  ],
  ['alone on its net', ofService([inet('10.77.0.100')], '', [inet('10.78.0.1')]), ['error service-address']],
  ['the only one of its family', ofService([inet('10.77.0.100'), inet6('fd77::1')]), ['error only-address']],
  ['the only one', ofService([inet('10.77.0.100')]), ['error only-address']],
])('a service address in the network configuration: %s', (_, found, wanted) => {
  expect(found).toEqual(wanted);
});

describe('no advice cuts the host off', () => {
  const file = (primary: string): string => `cluster: shop
key: /k
nets: { public: {} }
nodes: { alpha: { public: { primary: ${primary}, standby: [eth1], address: 10.77.0.1/24 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100/24, net: public }] } }
`;
  const found = (host: Shown[], primary = 'eth0'): string[] => {
    const cluster = parseCluster(file(primary));
    return hostFindings(cluster, cluster.nodes[0]!, readHost(host)).map(({ what, fix }) => `${what}: ${fix}`);
  };

  test('a NIC under another name: the first one is to be written, and nothing else is wrong', () => {
    const host = [LO, { ...ETH0, altnames: ['enp1s0', 'enx02'] }, ETH1];
    expect(found(host, 'enp1s0')).toEqual(['other-name: write eth0 in the cluster file']);
    expect(found(host)).toEqual([]);
  });

  test('the address of the server on a strange NIC stays until the net has it', () => {
    const strange = nic(4, 'eth9', { addr_info: [inet('10.77.0.1')] });
    expect(found([nic(2, 'eth0'), ETH1, strange])).toEqual([
      'elsewhere: name eth9 in the cluster file, or give the address to eth0 in the network configuration',
    ]);
    expect(found([ETH0, ETH1, strange])).toEqual([
      'elsewhere: name eth9 in the cluster file, or do: ip address del 10.77.0.1/24 dev eth9',
    ]);
  });

  test('the only address stays, though it is on a standby', () => {
    const [only] = found([nic(2, 'eth0'), nic(3, 'eth1', { addr_info: [inet('10.9.0.1')] })]);
    expect(only).toBe('standby-address: name eth1 as the primary, or give eth0 an address of its own first');
  });

  test('the first address of a subnet does not take the others along', () => {
    const both = (...addresses: string[]): Shown[] => [
      nic(2, 'eth0', { addr_info: addresses.map((it) => inet(it)) }),
      ETH1,
    ];
    const config = "service-address: take it out of this host's network configuration, and do: ";
    expect(found(both('10.77.0.100', '10.77.0.1'))).toEqual([
      `${config}sysctl -w net/ipv4/conf/eth0/promote_secondaries=1; ip address del 10.77.0.100/24 dev eth0`,
    ]);
    expect(found(both('10.77.0.1', '10.77.0.100'))).toEqual([`${config}ip address del 10.77.0.100/24 dev eth0`]);
  });

  test('a port by which its bridge is reached stays in it', () => {
    const port = nic(2, 'eth0', { master: 'br0', linkinfo: { info_slave_kind: 'bridge' } });
    const bridge = nic(5, 'br0', { addr_info: [inet('10.9.0.1')], linkinfo: { info_kind: 'bridge' } });
    expect(found([port, ETH1, bridge])).toEqual(['port: name br0 in the cluster file']);
    expect(found([port, ETH1, { ...bridge, addr_info: [] }])).toEqual([
      'port: name br0 in the cluster file, or do: ip link set eth0 nomaster',
    ]);
  });
});
