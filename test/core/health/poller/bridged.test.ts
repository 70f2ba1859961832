import { describe, expect, it } from 'vitest';
import { parseCluster } from '../../../../src/config/parse.js';
import {
  bridgedNetName,
  bridgesSeveralConfiguredNets,
  bridgedNetConfig,
  nicsOnBridgedNet,
} from '../../../../src/core/health/poller/bridged.js';

const cluster = parseCluster(
  `cluster: shop
key: /etc/baton/cluster.key
nets: { public: { targets: [10.77.0.254] }, lan: { targets: [10.88.0.254] }, heart: { heartbeat: private }, far: {} }
nodes:
  alpha:
    public: { primary: eth0, standby: [eth2, eth3] }
    lan: { primary: eth1, standby: [eth3, eth2] }
    far: { primary: eth4, standby: [eth5] }
  beta:
    heart: { primary: hb0 }
    lan: { primary: eth1, standby: [eth5] }
    far: { primary: eth4, standby: [eth5] }
`,
  'c.yaml',
);
const env = { cluster };

describe('bridged networks', () => {
  it('networks that share a standby NIC on any node, even transitively, are monitored as one bridged network named after the first', () => {
    expect(['public', 'lan', 'far', 'heart'].map((net) => bridgedNetName(env, net))).toEqual([
      'public',
      'public',
      'public',
      'heart',
    ]);
    expect(bridgesSeveralConfiguredNets(env, 'public')).toBe(true);
    expect(bridgesSeveralConfiguredNets(env, 'heart')).toBe(false);
  });

  it('a bridged network has the ping targets of all its member networks', () => {
    expect(bridgedNetConfig(env, 'public').targets.map(({ address }) => address)).toEqual([
      '10.77.0.254',
      '10.88.0.254',
    ]);
    expect(bridgedNetConfig(env, 'heart').targets).toEqual([]);
  });

  it('a bridged network lists each NIC once, with the primaries first', () => {
    const [alpha, beta] = cluster.nodes;
    expect(nicsOnBridgedNet(env, alpha!, 'public')).toEqual(['eth0', 'eth1', 'eth4', 'eth2', 'eth3', 'eth5']);
    expect(nicsOnBridgedNet(env, beta!, 'public')).toEqual(['eth1', 'eth4', 'eth5']);
  });
});
