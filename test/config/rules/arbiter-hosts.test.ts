import { describe, expect, test } from 'vitest';
import { configErrorsWith, configWarningsWith, type TextReplacement } from '../two-nodes.js';

const at = (...hosts: string[]): TextReplacement[] => [
  ["'http://10.77.0.9:2379'", hosts.map((host) => `'http://${host}:2379'`).join(', ')],
];

test('an etcd arbiter endpoint must not be a virtual IP of the cluster', () => {
  expect(configErrorsWith(at('10.77.0.9', '10.77.0.100'))).toEqual([
    "quorum.arbiter.etcd.endpoints[1]: 10.77.0.100 is a virtual IP of package web, which may need the arbiter's vote before it can start; use the address of an etcd server outside the cluster",
  ]);
});

describe('an etcd that fails together with a node', () => {
  const gamma: TextReplacement = [
    'quorum:',
    '  gamma: { public: { primary: eth0, address: 10.77.0.3/24 }, private1: { primary: hb0, address: 10.78.0.3/24 } }\nquorum:',
  ];
  const along = (nodes: string): string[] => [
    `quorum.arbiter.etcd.endpoints: the etcd arbiter runs on a cluster node, so it fails together with ${nodes}, just when its vote is needed; run etcd on a machine outside the cluster`,
  ];

  test.each(['10.77.0.3', 'gamma', 'Gamma.example.com'])('V1: gets no vote at %s, on one of three nodes', (host) => {
    expect(configWarningsWith([...at(host), gamma])).toEqual([
      expect.stringContaining('gets no vote, because it runs on gamma'),
    ]);
  });

  test.each<[string, TextReplacement[], string[]]>([
    ['on a node', at('10.77.0.1'), along('alpha')],
    ['on one node with two addresses', at('10.77.0.1', '10.78.0.1'), along('alpha')],
    ['on two nodes', at('10.77.0.1', '10.77.0.2'), along('alpha or beta')],
    ['on three nodes', [...at('10.77.0.1', '10.77.0.2', '10.77.0.3'), gamma], []],
    ['on two nodes and an external host', at('10.77.0.1', '10.77.0.2', '10.77.0.9'), []],
    ['on a host with a similar name', [...at('gamma2.example.com'), gamma], []],
    ['on a host given by name', at('etcd.example.com'), []],
  ])(
    "validation warns only if one node's failure takes down an etcd arbiter that runs %s",
    (_what, changes, expected) => expect(configWarningsWith(changes)).toEqual(expected),
  );
});
