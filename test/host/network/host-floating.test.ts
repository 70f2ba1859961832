import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { checkHostInterfaces } from '../../../src/host/host-findings.js';
import type { HostNic } from '../../../src/host/host.js';

/** Returns the findings for a host that has 10.77.0.1/24, which is not in the configuration file. */
function findings(address: string, change: Partial<HostNic> = {}): string[] {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { targets: [10.77.0.254] } }
nodes: { alpha: { public: { primary: eth0 } } }
packages: { web: { nodes: [alpha], resources: [{ address: '${address}', net: public }] } }
`);
  const eth0: HostNic = {
    nic: 'eth0',
    ifindex: 2,
    mac: '02:00:00:00:00:01',
    mtu: 1500,
    linkType: 'ether',
    admin: true,
    carrier: true,
    addresses: [{ family: 4, address: '10.77.0.1', prefixLength: 24, linkLocal: false }],
    ...change,
  };
  return checkHostInterfaces(cluster, cluster.nodes[0]!, [eth0]).map(({ severity, what }) => `${severity} ${what}`);
}

test.each<[string, Partial<HostNic>, string[]]>([
  ['10.77.0.100', {}, []],
  ['10.99.0.100', {}, ['warning no-subnet']],
  ['10.99.0.100/24', {}, []],
  ['fd77::100', {}, []],
  ['fd77::100', { noIpv6: 'sysctl' }, ['error no-ipv6']],
  ['10.77.0.100', { noIpv6: 'kernel' }, []],
])(
  "the host check reports a virtual IP only if it does not suit the host's network settings (virtual IP %s, NIC with %j)",
  (address, change, expected) => {
    expect(findings(address, change)).toEqual(expected);
  },
);
