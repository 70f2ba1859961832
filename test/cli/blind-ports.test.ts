import { expect, test } from 'vitest';
import { diagnoseHost } from '../../src/cli/doctor/diagnose.js';
import { parseCluster } from '../../src/config/parse.js';
import type { NicCondition, NicStatus, NodeStatus } from '../../src/core/status.js';
import { emptyNodeStatus } from './bare-status.js';
import { healthyEvidence } from './healthy-host.js';

const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
`);

interface Situation {
  /** The peers whose frames alpha receives. */
  heard: string[];
  beta?: NicCondition;
  hasHeartbeats?: boolean;
  onlineForMs?: number;
}

function statusOfAlpha({
  heard,
  beta = { health: 'up' },
  hasHeartbeats = true,
  onlineForMs = 60_000,
}: Situation): NodeStatus {
  const hearing = heard.map((node) => ({ from: `${node}/eth0`, to: 'alpha/eth0', agoMs: 100 }));
  const nic = { name: 'eth0', net: 'public', health: 'up', since: 0, carrying: [], hears: {}, targets: {} };
  return {
    ...structuredClone(emptyNodeStatus),
    node: 'alpha',
    now: 60_000,
    nets: [
      {
        name: 'public',
        polling: 'light',
        switching: false,
        switches: 0,
        hearing,
        quality: { isTesting: false, paths: [], faults: [] },
      },
    ],
    nics: [nic as unknown as NicStatus],
    peers: [
      { node: 'beta', health: 'alive', since: 60_000 - onlineForMs, nicHealth: { eth0: beta } },
      { node: 'gamma', health: 'alive', since: 0, nicHealth: { eth0: { health: 'up' } } },
    ],
    paths: hasHeartbeats ? [{ peer: 'beta', net: 'public', kind: 'public', state: 'up', rerouted: false }] : [],
  };
}

const ISOLATED: NicCondition = { health: 'up', reason: 'isolated' };

test.each<[string, Situation, string[]]>([
  ["another node's port filters", { heard: ['gamma'] }, ['beta/eth0']],
  ['all ports filter', { heard: [] }, ['alpha/eth0, beta/eth0 and gamma/eth0']],
  ['a port has begun to filter, and heartbeats pass', { heard: ['gamma'], beta: ISOLATED }, ['beta/eth0']],
  ['an interface is cut off', { heard: ['gamma'], beta: ISOLATED, hasHeartbeats: false }, []],
  ['an interface is down', { heard: ['gamma'], beta: { health: 'down', reason: 'carrier' } }, []],
  ['a node has just started', { heard: ['gamma'], onlineForMs: 1000 }, []],
  ['all frames pass', { heard: ['beta', 'gamma'] }, []],
])('baton doctor names the interfaces that it cannot measure when %s', (_, situation, expected) => {
  const lateness = { p99Ms: 1, maxMs: 1 };
  const daemon = {
    version: '0.5.0',
    pid: 1,
    uptimeMs: 1,
    lateness,
    shadow: false,
    inputs: 1,
    status: statusOfAlpha(situation),
  };
  const found = diagnoseHost({ ...healthyEvidence, cluster, self: cluster.nodes[0]!, daemon });
  expect(found.flatMap(({ what, text }) => (what === 'fabric' ? text.split(/ ha(?:s|ve) /)[0] : []))).toEqual(expected);
});
