import { describe, expect, test } from 'vitest';
import { configWarningsWith, type TextReplacement } from '../two-nodes.js';

describe('heartbeat paths between each pair of nodes', () => {
  const gamma: TextReplacement = [
    'quorum:',
    '  gamma: { public: { primary: eth0, address: 10.77.0.3/24 }, private1: { primary: hb0, address: 10.78.0.3/24 } }\nquorum:',
  ];

  test.each<[string, TextReplacement[], string[]]>([
    ['the addresses are consistent', [], []],
    [
      'two nodes share no address family',
      [['10.78.0.2/24', '"fd78::2/64"']],
      [
        'nodes.beta.private1.address: beta and alpha cannot exchange heartbeats over network private1, because beta has only IPv6 and alpha has only IPv4; give both an address of the same family',
      ],
    ],
    ['two nodes share one address family', [['10.78.0.2/24', '["fd78::2/64", 10.78.0.2/24]']], []],
    [
      'two nodes are in different subnets',
      [['10.78.0.2/24', '10.87.0.2/24']],
      [
        'nodes.beta.private1.address: heartbeats on network private1 are sent between 10.87.0.2/24 (beta) and 10.78.0.1/24 (alpha), which are not in the same subnet; check the addresses and prefix lengths, or set routed: true on the network if routers connect the nodes',
      ],
    ],
    [
      'only one node has the other on-link',
      [['10.78.0.2/24', '10.78.1.2/16']],
      [
        'nodes.beta.private1.address: heartbeats on network private1 are sent between 10.78.1.2/16 (beta) and 10.78.0.1/24 (alpha), which are not in the same subnet; check the addresses and prefix lengths, or set routed: true on the network if routers connect the nodes',
      ],
    ],
    [
      'one node is in a different subnet from two others',
      [gamma, ['10.78.0.1/24', '10.87.0.1/24']],
      [expect.stringMatching(/^nodes\.beta\.private1/), expect.stringMatching(/^nodes\.gamma\.private1/)],
    ],
    [
      'a network without heartbeats has several subnets',
      [
        ['heartbeat: public, ', ''],
        ['targets: [10.77.0.254]', ''],
        ['10.77.0.2/24', '10.99.0.2/24'],
      ],
      [],
    ],
  ])(
    "validation warns only if the nodes' addresses leave a heartbeat path unusable or doubtful (case: %s)",
    (_what, changes, expected) => expect(configWarningsWith(changes)).toEqual(expected),
  );
});

describe('a floating address', () => {
  const HERE = 'packages.web.resources[0]';
  const WAY =
    "the virtual IP 10.99.0.9 is outside the nodes' subnets on network public, so clients in those subnets need a route to it";

  test.each<[string, string, string[]]>([
    ['in the subnet of the nodes', 'address: 10.77.0.8', []],
    [
      'in another subnet, without its prefix length',
      'address: 10.99.0.9',
      [`${HERE}.address: ${WAY}; if it belongs to a separate subnet, add the prefix length, as in 10.99.0.9/24`],
    ],
    ['in another subnet', 'address: 10.99.0.9/24', [`${HERE}.address: ${WAY}`]],
    [
      'that is IPv4 and sets source',
      'source: true, address: 10.77.0.8',
      [
        `${HERE}.source: source has no effect on an IPv4 address, because routes select the source address; remove it, and either add a route with src 10.77.0.8 or bind the program to the address`,
      ],
    ],
  ])(
    'validation warns about a virtual IP only if its subnet or prefix length looks wrong (a virtual IP %s)',
    (_what, written, expected) => expect(configWarningsWith([['address: 10.77.0.100', written]])).toEqual(expected),
  );

  test('there is no subnet warning for a virtual IP if the nodes have /32 addresses', () => {
    const hosts: TextReplacement[] = ['1', '2'].map((n) => [`10.77.0.${n}/24`, `10.77.0.${n}/32`]);
    expect(configWarningsWith(hosts).filter((text) => text.startsWith('packages'))).toEqual([]);
  });
});

test.each([
  ['{}', true],
  ['{ heartbeat: public }', false],
])('whether a package on a second network %s gets advice on heartbeats is %s', (net, isWarned) => {
  const warnings = configWarningsWith([
    ['{ heartbeat: private }', net],
    ['net: public }', 'net: public }, { address: 10.78.0.100 }'],
  ]);
  expect(warnings.join().includes('set heartbeat: public on network private1')).toBe(isWarned);
});

test.each([
  { nodes: 3, hasArbiter: false, warns: false },
  { nodes: 4, hasArbiter: false, warns: true },
  { nodes: 4, hasArbiter: true, warns: false },
  { nodes: 5, hasArbiter: false, warns: false },
  { nodes: 6, hasArbiter: false, warns: true },
])('an even split of $nodes nodes, arbiter $hasArbiter: warning $warns', ({ nodes, hasArbiter, warns }) => {
  const quorum = "quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }\n";
  const more = Array.from(
    { length: nodes - 2 },
    (_, i) =>
      `  node${i}: { public: { primary: eth0, address: 10.77.0.1${i}/24 }, private1: { primary: hb0, address: 10.78.0.1${i}/24 } }\n`,
  );
  const warnings = configWarningsWith([[quorum, more.join('') + (hasArbiter ? quorum : '')]]);
  expect(warnings).toEqual(warns ? [expect.stringContaining(`${nodes} nodes split into two halves`)] : []);
});
