import { describe, expect, test } from 'vitest';
import { parseClusterFile } from '../../../src/config/parse.js';
import { configErrorsWith, type TextReplacement } from '../two-nodes.js';

describe('addresses that are invalid for a host on the network', () => {
  test.each<[string, TextReplacement, string[]]>([
    [
      'a virtual IP that is the broadcast address',
      ['10.77.0.100', '10.77.0.255'],
      [
        'packages.web.resources[0].address: 10.77.0.255/24 is the broadcast address of its prefix; use an ordinary unicast host address',
      ],
    ],
    [
      'a virtual IP that is the network address',
      ['10.77.0.100', '10.77.0.0'],
      [
        'packages.web.resources[0].address: 10.77.0.0/24 is the network address of its prefix; use an ordinary unicast host address',
      ],
    ],
    [
      'a ping target that is the broadcast address',
      ['10.77.0.254', '10.77.0.255'],
      [
        'nets.public.targets[0]: 10.77.0.255/24 is the broadcast address of its prefix; use the address of another machine on the network, such as the router',
      ],
    ],
    ['a virtual IP outside the subnet of the nodes', ['10.77.0.100', '10.99.0.255'], []],
  ])('validation rejects an address only if a host cannot use it (case: %s)', (_what, change, expected) =>
    expect(configErrorsWith([change])).toEqual(expected),
  );

  test('both addresses of a /31 are valid host addresses (RFC 3021)', () => {
    const text = `cluster: shop
key: /etc/baton/cluster.key
nets: { public: { targets: [10.77.0.255] } }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.254/31 } } }
`;
    expect(() => parseClusterFile(text, 'c.yaml')).not.toThrow();
  });
});

test('a ping target may be in any subnet if the nodes have /32 addresses', () => {
  const hosts: TextReplacement[] = ['1', '2'].map((n) => [`10.77.0.${n}/24`, `10.77.0.${n}/32`]);
  const gateway: TextReplacement = ['targets: [10.77.0.254]', 'targets: [172.31.1.1]'];
  expect(configErrorsWith([...hosts, gateway])).toEqual([]);
  expect(configErrorsWith([hosts[0]!, gateway])).toEqual([expect.stringContaining('outside the subnet of node beta')]);
});

describe('a package that fits on no node', () => {
  const capacities = (alpha: string, beta: string): TextReplacement[] => [
    ['  alpha:\n', `  alpha:\n    ${alpha}\n`],
    ['  beta:\n', `  beta:\n    ${beta}\n`],
  ];
  const heavy: TextReplacement = ['web: {', 'web: { weight: 20,'];
  const onDb: TextReplacement = [
    'web: {',
    'db: { weight: 6, nodes: [alpha, beta], resources: [{ address: 10.77.0.101, net: public }] }\n  web: { weight: 6, dependsOn: db,',
  ];

  test.each<[string, TextReplacement[], string[]]>([
    [
      'a single package is too heavy',
      [...capacities('capacity: 10', 'capacity: 19'), heavy],
      [
        'packages.web.weight: package web has a weight of 20, but the largest capacity of an eligible node is 19; lower the weight or raise the capacity',
      ],
    ],
    ['one node has exactly enough capacity', [...capacities('capacity: 10', 'capacity: 20'), heavy], []],
    ['one node has unlimited capacity', [...capacities('capacity: 10', ''), heavy], []],
    [
      'a package and its dependency are too heavy together',
      [...capacities('capacity: 10', 'capacity: 10'), onDb],
      [
        'packages.web.weight: packages db, web must run on the same node and have a total weight of 12, but the largest capacity of an eligible node is 10; lower the weight or raise the capacity',
      ],
    ],
  ])(
    'validation rejects packages only if their weight does not fit the capacity of the nodes (case: %s)',
    (_what, changes, expected) => expect(configErrorsWith(changes)).toEqual(expected),
  );
});

describe('link-local addresses', () => {
  const on = (...nets: string[]): TextReplacement => [
    '{ address: 10.77.0.100, net: public }',
    nets.map((net) => `{ address: 'fe80::1', net: ${net} }`).join(', '),
  ];
  const asTarget: TextReplacement = ['10.77.0.254', "'fe80::1'"];

  test.each<[string, TextReplacement[]]>([
    ['on two networks', [on('public', 'private1')]],
    ['as the ping target of another network', [on('private1'), asTarget]],
  ])('a virtual IP may appear %s', (_, changes) => expect(configErrorsWith(changes)).toEqual([]));

  test.each<[string, TextReplacement[]]>([
    ['each address can be used only once', [on('public', 'public')]],
    ['a ping target must be a machine outside the cluster', [on('public'), asTarget]],
    ['cannot move on the routed network', [on('private1'), ['heartbeat: private', 'routed: true']]],
    ['shares a standby', [on('public', 'private1'), ['hb0,', 'hb0, standby: [eth1],']]],
    ['is a link-local address', [['10.78.0.1/24', "'fe80::2/64'"]]],
  ])('a misuse is rejected with "%s"', (text, changes) => expect(configErrorsWith(changes).join()).toContain(text));
});
