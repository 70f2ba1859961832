import { describe, expect, it } from 'vitest';
import { parseClusterFile } from '../../../src/config/parse.js';
import { ClusterFileError } from '../../../src/config/problem.js';

const MAC = '02:ba:73:00:00:64';

function file(web: string, mail = '', net = '', nic = 'eth0'): string {
  return `cluster: shop
key: /etc/baton/cluster.key
nets: { public: { heartbeat: public, targets: [10.77.0.254]${net} }, other: { heartbeat: private } }
nodes:
  alpha: { public: { primary: ${nic}, standby: [eth1], address: 10.77.0.1/24 }, other: { primary: eth2, address: 10.78.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }, other: { primary: eth2, address: 10.78.0.2/24 } }
quorum: { arbiter: { etcd: { endpoints: ["http://10.77.0.9:2379"] } } }
packages:
  web: { nodes: [alpha, beta], resources: [${web}] }
${mail}
`;
}

function refused(text: string): string {
  try {
    parseClusterFile(text, 'c.yaml');
    return '';
  } catch (error) {
    if (!(error instanceof ClusterFileError)) throw error;
    return error.message;
  }
}

const address = (last: number, mac: string, net = 'public'): string =>
  `{ address: 10.7${net === 'public' ? 7 : 8}.0.${last}, net: ${net}, mac: "${mac}" }`;

describe('MACs of floating addresses', () => {
  it('addresses of the same package and network may share a virtual MAC, regardless of letter case', () => {
    expect(refused(file(`${address(100, MAC)}, ${address(101, MAC.toUpperCase())}`))).toBe('');
  });

  it('a virtual MAC must be locally administered', () => {
    expect(refused(file(address(100, '00:1b:21:00:00:64')))).toMatch(
      /resources\[0\]\.mac: 00:1b:21:00:00:64 is in a range assigned to manufacturers .*; use a locally administered MAC address, such as 02:1b:21/,
    );
  });

  it('a virtual MAC must be unicast', () => {
    expect(refused(file(address(100, '03:ba:73:00:00:64')))).toMatch(/unicast MAC address/);
  });

  it('a virtual MAC cannot be shared between packages or networks', () => {
    const mail = `  mail: { nodes: [beta], resources: [${address(102, MAC)}] }`;
    expect(refused(file(address(100, MAC), mail))).toMatch(
      /packages\.mail.*already used by package web on network public/,
    );
    expect(refused(file(`${address(100, MAC)}, ${address(103, MAC, 'other')}`))).toMatch(/already used by package web/);
  });

  it("an interface name that is reserved for baton's macvlan devices is rejected", () => {
    expect(refused(file(address(100, MAC), '', '', 'baton-01234567'))).toMatch(/reserved for the macvlan devices/);
  });

  it('validation warns if a virtual MAC is announced less often than switches age it out', () => {
    const warned = parseClusterFile(file(address(100, MAC), '', ', announceEvery: 10m'), 'c.yaml').warnings;
    expect(warned.map(({ text }) => text).join('\n')).toMatch(/switches forget a MAC address after 300s/);
    const fine = parseClusterFile(file(address(100, MAC)), 'c.yaml').warnings;
    expect(fine.map(({ text }) => text).join('\n')).not.toMatch(/forget a MAC/);
  });

  it('validation warns about `mac: follow` (the MAC moves with the addresses) on a network without a standby interface', () => {
    const text = file(address(100, MAC)).replace(
      'other: { heartbeat: private }',
      'other: { heartbeat: private, mac: follow }',
    );
    expect(
      parseClusterFile(text, 'c.yaml')
        .warnings.map((each) => each.text)
        .join('\n'),
    ).toMatch(/mac: follow has no effect/);
  });
});
