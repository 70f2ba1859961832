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
