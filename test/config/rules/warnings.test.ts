import { describe, expect, test } from 'vitest';
import { warnings, type Change } from './two-nodes.js';

describe('heartbeats need a way between each two nodes', () => {
  const gamma: Change = [
    'quorum:',
    '  gamma: { public: { primary: eth0, address: 10.77.0.3/24 }, private1: { primary: hb0, address: 10.78.0.3/24 } }\nquorum:',
  ];

  test.each<[string, Change[], string[]]>([
    ['all is well', [], []],
    [
      'no common family',
      [['10.78.0.2/24', '"fd78::2/64"']],
      [
        'nodes.beta.private1.address: only IPv6 here, only IPv4 at alpha: no heartbeats between the two over net private1',
      ],
    ],
    ['one common family is enough', [['10.78.0.2/24', '["fd78::2/64", 10.78.0.2/24]']], []],
    [
      'another prefix',
      [['10.78.0.2/24', '10.87.0.2/24']],
      [
        'nodes.beta.private1.address: heartbeats over net private1 go between 10.87.0.2/24 and 10.78.0.1/24 of alpha, which are not in one prefix',
      ],
    ],
    [
      'on link for one of the two',
      [['10.78.0.2/24', '10.78.1.2/16']],
      [
        'nodes.beta.private1.address: heartbeats over net private1 go between 10.78.1.2/16 and 10.78.0.1/24 of alpha, which are not in one prefix',
      ],
    ],
    [
      'each node is told of once',
      [gamma, ['10.78.0.1/24', '10.87.0.1/24']],
      [expect.stringMatching(/^nodes\.beta\.private1/), expect.stringMatching(/^nodes\.gamma\.private1/)],
    ],
    [
      'a net without heartbeats may have several',
      [
        ['heartbeat: public, ', ''],
        ['targets: [10.77.0.254]', ''],
        ['10.77.0.2/24', '10.99.0.2/24'],
      ],
      [],
    ],
  ])('%s', (_what, changes, expected) => expect(warnings(changes)).toEqual(expected));
});

describe('a floating address', () => {
  const HERE = 'packages.web.resources[0]';
  const WAY = '10.99.0.9 is in no prefix of net public: clients on it need a route';

  test.each<[string, string, string[]]>([
    ['in the subnet of the nodes', 'address: 10.77.0.8', []],
    [
      'in another subnet, without its prefix length',
      'address: 10.99.0.9',
      [`${HERE}.address: ${WAY}; for clients in a subnet of its own give its prefix length, as in 10.99.0.9/24`],
    ],
    ['in another subnet', 'address: 10.99.0.9/24', [`${HERE}.address: ${WAY}`]],
    [
      'an IPv4 one as source',
      'source: true, address: 10.77.0.8',
      [
        `${HERE}.source: does nothing for IPv4, where the route names the source: ip route ... src 10.77.0.8, or let the program bind to it`,
      ],
    ],
  ])('%s', (_what, written, expected) => expect(warnings([['address: 10.77.0.100', written]])).toEqual(expected));

  test('hosts with a /32 have no subnet in which it could be', () => {
    const hosts: Change[] = ['1', '2'].map((n) => [`10.77.0.${n}/24`, `10.77.0.${n}/32`]);
    expect(warnings(hosts).filter((text) => text.startsWith('packages'))).toEqual([]);
  });
});
