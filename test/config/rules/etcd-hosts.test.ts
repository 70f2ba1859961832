import { describe, expect, test } from 'vitest';
import { errors, warnings, type Change } from './two-nodes.js';

const at = (...hosts: string[]): Change[] => [
  ["'http://10.77.0.9:2379'", hosts.map((host) => `'http://${host}:2379'`).join(', ')],
];

test('the arbiter is not asked at a floating address, which is served only where it has voted', () => {
  expect(errors(at('10.77.0.9', '10.77.0.100'))).toEqual([
    'quorum.arbiter.etcd.endpoints[1]: 10.77.0.100 is a floating address of package web, which nobody serves before the arbiter has voted; expected an address of another machine',
  ]);
});

describe('an etcd that fails together with a node', () => {
  const gamma: Change = [
    'quorum:',
    '  gamma: { public: { primary: eth0, address: 10.77.0.3/24 }, private1: { primary: hb0, address: 10.78.0.3/24 } }\nquorum:',
  ];
  const along = (nodes: string): string[] => [
    `quorum.arbiter.etcd.endpoints: when ${nodes} fails the arbiter fails, too, just when its vote is needed; run etcd on another machine`,
  ];

  test.each<[string, Change[], string[]]>([
    ['on a node', at('10.77.0.1'), along('alpha')],
    ['on a node, by two ways', at('10.77.0.1', '10.78.0.1'), along('alpha')],
    [
      'on two nodes, of which each takes the majority of its members along',
      at('10.77.0.1', '10.77.0.2'),
      along('alpha or beta'),
    ],
    ['on three nodes, of which each may fail', [...at('10.77.0.1', '10.77.0.2', '10.77.0.3'), gamma], []],
    ['elsewhere as well', at('10.77.0.1', '10.77.0.2', '10.77.0.9'), []],
    ['at a host whose address nobody knows', at('etcd.example.com'), []],
  ])('%s', (_what, changes, expected) => expect(warnings(changes)).toEqual(expected));
});
