import { describe, expect, test } from 'vitest';
import { parseClusterFile } from '../../src/config/parse.js';
import { errors, type Change } from './two-nodes.js';

describe('an address that no host can have on its net', () => {
  test.each<[string, Change, string[]]>([
    [
      'a floating address that is the broadcast address of the nodes there',
      ['10.77.0.100', '10.77.0.255'],
      [
        'packages.web.resources[0].address: 10.77.0.255/24 is the broadcast address of its prefix; expected an address of one host',
      ],
    ],
    [
      'one that is the network address',
      ['10.77.0.100', '10.77.0.0'],
      [
        'packages.web.resources[0].address: 10.77.0.0/24 is the network address of its prefix; expected an address of one host',
      ],
    ],
    [
      'a target',
      ['10.77.0.254', '10.77.0.255'],
      [
        'nets.public.targets[0]: 10.77.0.255/24 is the broadcast address of its prefix; expected the address of another machine on the net',
      ],
    ],
    ['a floating address out of their prefix is judged alone', ['10.77.0.100', '10.99.0.255'], []],
  ])('%s', (_what, change, expected) => expect(errors([change])).toEqual(expected));

  test('of two in a /31 both are hosts (RFC 3021)', () => {
    const text = `cluster: shop
key: /etc/baton/cluster.key
nets: { public: { targets: [10.77.0.255] } }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.254/31 } } }
`;
    expect(() => parseClusterFile(text, 'c.yaml')).not.toThrow();
  });
});

test('a target may be anywhere for hosts with a /32, whose routes say what is on-link', () => {
  const hosts: Change[] = ['1', '2'].map((n) => [`10.77.0.${n}/24`, `10.77.0.${n}/32`]);
  const gateway: Change = ['targets: [10.77.0.254]', 'targets: [172.31.1.1]'];
  expect(errors([...hosts, gateway])).toEqual([]);
  expect(errors([hosts[0]!, gateway])).toEqual([expect.stringContaining('not on-link for beta')]);
});

describe('a package that fits on no node', () => {
  const capacities = (alpha: string, beta: string): Change[] => [
    ['  alpha:\n', `  alpha:\n    ${alpha}\n`],
    ['  beta:\n', `  beta:\n    ${beta}\n`],
  ];
  const heavy: Change = ['web: {', 'web: { weight: 20,'];
  const onDb: Change = [
    'web: {',
    'db: { weight: 6, nodes: [alpha, beta], resources: [{ address: 10.77.0.101, net: public }] }\n  web: { weight: 6, dependsOn: db,',
  ];

  test.each<[string, Change[], string[]]>([
    [
      'it alone',
      [...capacities('capacity: 10', 'capacity: 19'), heavy],
      ['packages.web.weight: web weighs 20, but no node for that takes more than 19'],
    ],
    ['one node takes just that', [...capacities('capacity: 10', 'capacity: 20'), heavy], []],
    ['one node takes any weight', [...capacities('capacity: 10', ''), heavy], []],
    [
      'with what it depends on',
      [...capacities('capacity: 10', 'capacity: 10'), onDb],
      ['packages.web.weight: db, web run on one node and weigh 12, but no node for that takes more than 10'],
    ],
  ])('%s', (_what, changes, expected) => expect(errors(changes)).toEqual(expected));
});
