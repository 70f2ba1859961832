/** Defines the ordinary clusters of the test, and the single faults and operator actions that are played on each. */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import { namedClusterScenarioSchema, withNamedCluster } from '../../../src/simulation/named-cluster.js';
import { listComponents, listServiceComponents } from '../../../src/simulation/what-if/components.js';
import { whatIfInputFromConfig, type WhatIfSituation } from '../../../src/simulation/what-if/situation.js';
import { toLabFaults } from '../../../src/simulation/what-if/user-faults.js';

interface SiteShape {
  nodeCount?: number;
  hasProgram?: true;
  hasStandby?: true;
  hasHeartbeatCable?: true;
  hasTieBreaker?: true;
}

export const SITE_SHAPES = {
  pair: {},
  'pair+program': { hasProgram: true },
  'pair+standby': { hasStandby: true },
  'pair+cable': { hasHeartbeatCable: true },
  'pair+tie': { hasTieBreaker: true },
  'pair+all': { hasStandby: true, hasHeartbeatCable: true, hasTieBreaker: true },
  three: { nodeCount: 3 },
} satisfies Record<string, SiteShape>;

export type SiteName = keyof typeof SITE_SHAPES;

export interface Site {
  situation: WhatIfSituation;
  scenario: Scenario;
}

/** A play injects `faults`, which are repaired later, or gives a `command`, which `undo` or `laterFault` follows. */
export interface Play {
  name: string;
  faults?: string[];
  command?: string;
  undo?: string;
  laterFault?: string;
}

/** The timing is the one that `baton init` chooses on virtual machines. */
function configOf({ nodeCount = 2, hasStandby, hasHeartbeatCable, hasTieBreaker, hasProgram }: SiteShape): string {
  const names = ['alpha', 'beta', 'gamma'].slice(0, nodeCount);
  const netsOf = (n: number) => ({
    public: { primary: 'eth0', address: `10.77.0.${n}/24`, ...(hasStandby && { standby: ['eth1'] }) },
    ...(hasHeartbeatCable && { private: { primary: 'eth2', address: `10.78.0.${n}/24` } }),
  });
  const address = { address: '10.77.0.100', net: 'public' };
  return JSON.stringify({
    cluster: 'shop',
    key: '/etc/baton/cluster.key',
    timing: { nodeTimeout: '3100ms', heartbeat: '400ms', poll: '400ms', carrierPoll: '200ms' },
    nets: {
      public: { heartbeat: 'public', targets: ['10.77.0.254'] },
      ...(hasHeartbeatCable && { private: { heartbeat: 'private' } }),
    },
    nodes: Object.fromEntries(names.map((name, i) => [name, netsOf(i + 1)])),
    ...(nodeCount === 2 && {
      quorum: hasTieBreaker ? { arbiter: { baton: { address: '10.77.0.9' } } } : 'none',
      onTargetLoss: 'keep',
    }),
    packages: {
      vip: {
        nodes: names,
        ...(hasProgram && { exclusive: false }),
        resources: hasProgram ? [{ service: { command: ['/usr/sbin/webd'] } }, address] : [address],
        checks: [{ http: 'http://127.0.0.1/health' }],
      },
    },
  });
}

export function buildSite(name: SiteName): Site {
  const config = configOf(SITE_SHAPES[name]);
  const written = namedClusterScenarioSchema.parse({ title: name, cluster: 'cluster.yaml', steps: [], until: '1s' });
  return {
    situation: whatIfInputFromConfig(config, 'cluster.yaml'),
    scenario: withNamedCluster({ ...written, name }, config, 'cluster.yaml'),
  };
}

const FAULTS_BEYOND_AUDIT = [
  'restart alpha',
  'slow-restart alpha 5s',
  'restart beta',
  'slow-restart beta 5s',
  'service-off beta vip',
  'block-service alpha',
  'unbind-service alpha',
  'flush-firewall alpha',
];

const COMMANDS = [
  { command: 'package move vip beta', undo: 'package move vip alpha' },
  { command: 'package halt vip', undo: 'package start vip' },
  { command: 'node halt alpha', undo: 'node run alpha' },
  { command: 'node halt beta', undo: 'node run beta' },
  { command: 'cluster halt', undo: 'cluster run' },
];

/** Lists every fault that `baton audit` tries at the site, and a few faults and commands that it does not try. */
export function listPlays({ situation, scenario }: Site): Play[] {
  const components = [...listComponents(situation), ...listServiceComponents(situation.cluster, { vip: 'alpha' })];
  const ways = [...components.flatMap((it) => it.ways), ...FAULTS_BEYOND_AUDIT.map((fault) => [fault])];
  const maintenance = { command: 'cluster halt --keep-packages', undo: 'cluster run' };
  const commands = situation.cluster.quorum === 'none' ? COMMANDS : [...COMMANDS, maintenance];
  return [
    ...ways.map((way) => ({
      name: way.join(' + '),
      faults: way.flatMap((fault) => toLabFaults(situation, scenario.topology, fault)),
    })),
    ...commands.map((it) => ({ name: it.command, ...it })),
    { name: 'move, then restart alpha', command: 'package move vip beta', laterFault: 'restart alpha' },
  ];
}
