import { expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';

const fileWith = (heartbeat: string, subnet: string, resource: string): string => `cluster: shop
key: /key
nets: { one: { heartbeat: public }, two: { heartbeat: ${heartbeat} } }
nodes:
  alpha: { one: { primary: eth0, address: 10.77.0.1/24 }, two: { primary: eth1, address: ${subnet}.2/24 } }
packages: { web: { nodes: [alpha], resources: [{ address: ${resource} }] } }
`;

test.each([
  ['10.77.0.100', 'public', 'one'],
  ['10.78.0.100', 'public', 'two'],
  ['10.78.0.100', 'private', 'two'],
  ['fd77::100/64', 'private', 'one'],
])('%s without a network, beside a %s one, is the same configuration as with net: %s', (address, heartbeat, net) => {
  const explicit = parseCluster(fileWith(heartbeat, '10.78.0', `${address}, net: ${net}`));
  expect(parseCluster(fileWith(heartbeat, '10.78.0', address))).toEqual(explicit);
});

test.each([
  ['in no subnet', '10.78.0', '192.0.2.1'],
  ['in the subnets of two networks', '10.77.0', '10.77.0.100'],
])('an address %s needs its network', (_, subnet, address) => {
  expect(() => parseCluster(fileWith('public', subnet, address))).toThrow(/:6:.*add the net key/);
});
