/** Three nodes with a standby NIC each, one package, and a client that asks its address each millisecond. */
import { scenarioSchema, type Scenario } from '../../src/drill/scenario.js';

export const NODES = ['alpha', 'beta', 'gamma'];
export const ADDRESS = '10.77.0.100';

/** The address answers only while that program runs, so the client measures what the report counts. */
export function behind(program: object): object {
  return { exclusive: false, resources: [program, { address: ADDRESS, net: 'public' }] };
}

export const WITH_PROGRAM = behind({ script: '/lab/program' });

/** `web`: more keys of the package. `file`: more keys of the cluster file. */
export function network(web: object = {}, file: object = {}): Scenario {
  const each = (of: (n: number) => object): object => Object.fromEntries(NODES.map((name, i) => [name, of(i + 1)]));
  const parsed = scenarioSchema.parse({
    title: 'drills',
    topology: {
      switches: ['left'],
      nodes: each(() => ({ eth0: 'left', eth1: 'left' })),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'], probes: [ADDRESS] } },
    },
    cluster: {
      nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'], upDelay: '200ms' } },
      nodes: each((n) => ({ public: { primary: 'eth0', standby: ['eth1'], address: `10.77.0.${n}/24` } })),
      packages: { web: { nodes: NODES, resources: [{ address: ADDRESS, net: 'public' }], ...web } },
      ...file,
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'drills' };
}
