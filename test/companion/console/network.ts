/** The clusters whose pages are looked at. */
import { scenarioSchema, type Scenario } from '../../src/drill/scenario.js';

export const GATEWAY = '10.77.0.254';

/** Each node has eth0 at the left switch, eth1 at the right one, and hb0 on a private net. The client is at the left. */
export function networkOf(nodes: readonly string[], cluster: object): Scenario {
  const each = (of: (number: number) => object) => Object.fromEntries(nodes.map((name, i) => [name, of(i + 1)]));
  const parsed = scenarioSchema.parse({
    title: 'the live page',
    topology: {
      switches: ['left', 'right', 'heart'],
      trunks: ['left-right'],
      nodes: each(() => ({ eth0: 'left', eth1: 'right', hb0: 'heart' })),
      clients: { client: { switch: 'left', addresses: [`${GATEWAY}/24`] } },
    },
    cluster: {
      cluster: 'shop',
      nets: { public: { heartbeat: 'public', targets: [GATEWAY], upDelay: '300ms' }, heart: { heartbeat: 'private' } },
      nodes: each((n) => ({
        public: { primary: 'eth0', standby: ['eth1'], address: `10.77.0.${n}/24` },
        heart: { primary: 'hb0', address: `10.78.0.${n}/24` },
      })),
      ...cluster,
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'page' };
}

export function packageOf(nodes: readonly string[], number: number, ...programs: object[]) {
  return { nodes, resources: [{ address: `10.77.0.${100 + number}`, net: 'public' }, ...programs] };
}
