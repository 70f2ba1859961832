import { expect, test } from 'vitest';
import { diagnoseMasquerade } from '../../../src/cli/doctor/masquerade.js';
import { readClusterFile } from '../../../src/config/parse.js';

function fixes(sample: string, rule: string): string[] {
  const { cluster } = readClusterFile(`docs/samples/${sample}.yaml`);
  const firewall = [{ table: 'ip nat', chain: 'postrouting', listed: rule, text: rule }];
  return diagnoseMasquerade({ cluster, self: cluster.nodes[0]!, firewall }).map(({ fix }) => fix);
}

test.each([
  ['nat-gateway', 'ip saddr 10.77.0.0/24 oifname "eth1" masquerade', '203.0.113.100'],
  ['nat-gateway', 'oifname { "eth1", "ppp0" } masquerade random', '203.0.113.100'],
  ['nat-gateway', '-A POSTROUTING -o eth1 -j MASQUERADE', '203.0.113.100'],
  ['nat-gateway', 'ip saddr 10.77.0.0/24 masquerade', 'VIRTUAL-IP'],
  ['kubernetes', 'oifname "eth*" masquerade', '10.77.0.110'],
])('doctor warns in the %s sample about the rule %s', (sample, rule, address) => {
  expect(fixes(sample, rule)).toEqual([expect.stringContaining(`snat to ${address}`)]);
});

test.each([
  ['nat-gateway', 'oifname "eth2" masquerade'],
  ['nat-gateway', 'oifname "eth10" masquerade'],
  ['kubernetes', 'ip saddr 172.17.0.0/16 oifname != "docker0" counter masquerade'],
  ['kubernetes', '-A POSTROUTING -s 172.17.0.0/16 ! -o eth0 -j MASQUERADE'],
  ['kubernetes', 'meta mark & 0x00004000 != 0x00000000 masquerade fully-random'],
])('doctor accepts in the %s sample the rule %s', (sample, rule) => {
  expect(fixes(sample, rule)).toEqual([]);
});
