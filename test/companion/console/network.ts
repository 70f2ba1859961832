/** The gateway address of the clusters that the web console tests use. */

import { scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';

export const GATEWAY = '10.77.0.254';

/**
 * Builds a cluster in which each node has eth0 on the left switch, eth1 on the right switch and hb0 on a private
 * network. The client is on the left switch.
 */
export function consoleScenario(nodes: readonly string[], cluster: object): Scenario {
  const each = (of: (number: number) => object) => Object.fromEntries(nodes.map((name, i) => [name, of(i + 1)]));
  const parsed = scenarioSchema.parse({
    title: 'the live page',
    topology: {
      switches: ['left', 'right', 'sync'],
      trunks: ['left-right'],
      nodes: each(() => ({ eth0: 'left', eth1: 'right', hb0: 'sync' })),
      clients: { client: { switch: 'left', addresses: [`${GATEWAY}/24`] } },
    },
    cluster: {
      cluster: 'shop',
      nets: { public: { heartbeat: 'public', targets: [GATEWAY], upDelay: '300ms' }, sync: { heartbeat: 'private' } },
      nodes: each((n) => ({
        public: { primary: 'eth0', standby: ['eth1'], address: `10.77.0.${n}/24` },
        sync: { primary: 'hb0', address: `10.78.0.${n}/24` },
      })),
      ...cluster,
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'page' };
}

export function numberedPackageConfig(nodes: readonly string[], number: number, ...programs: object[]) {
  return { nodes, resources: [{ address: `10.77.0.${100 + number}`, net: 'public' }, ...programs] };
}

export const MONITOR_HOSTS = { 'sw-a': ['h1', 'h2'], 'sw-b': ['h3', 'h4'], 'sw-c': ['h5', 'h6'] };

/**
 * Builds a link monitor whose hosts have one interface each. The switches form a chain, and the gateway is on the first.
 * The configuration file names no switches unless `cluster` does.
 */
export function monitorScenario(cluster: object, hosts: Record<string, string[]> = MONITOR_HOSTS): Scenario {
  const switches = Object.keys(hosts).map((name) => name.replace('sw-', ''));
  const nodes = Object.values(hosts).flatMap((names, i) => names.map((name) => ({ name, at: switches[i]! })));
  const parsed = scenarioSchema.parse({
    title: 'a link monitor',
    topology: {
      switches,
      trunks: switches.slice(1).map((name, i) => `${switches[i]}-${name}`),
      nodes: Object.fromEntries(nodes.map(({ name, at }) => [name, { eth0: at }])),
      clients: { client: { switch: switches[0], addresses: [`${GATEWAY}/24`] } },
    },
    cluster: {
      cluster: 'rack7',
      nets: { public: { heartbeat: 'public', targets: [GATEWAY] } },
      nodes: Object.fromEntries(
        nodes.map(({ name }, i) => [name, { public: { primary: 'eth0', address: `10.77.0.${i + 1}/24` } }]),
      ),
      ...cluster,
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'monitor' };
}
