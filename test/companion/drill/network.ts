/**
 * A topology of three nodes with one standby NIC each, one package, and a client that probes the package's address
 * every millisecond.
 */

import { scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';

export const NODES = ['alpha', 'beta', 'gamma'];
export const WEB_ADDRESS = '10.77.0.100';

/**
 * Returns package settings in which the address answers only while the program runs, so the client measures the same
 * downtime as the report.
 */
export function packageWithProgram(program: object): object {
  return { exclusive: false, resources: [program, { address: WEB_ADDRESS, net: 'public' }] };
}

export const PACKAGE_WITH_PROGRAM = packageWithProgram({ script: '/lab/program' });

/** Builds the scenario. `web` adds keys to the package, and `file` adds keys to the configuration file. */
export function makeDrillScenario(web: object = {}, file: object = {}): Scenario {
  const each = (of: (n: number) => object): object => Object.fromEntries(NODES.map((name, i) => [name, of(i + 1)]));
  const parsed = scenarioSchema.parse({
    title: 'drills',
    topology: {
      switches: ['left'],
      nodes: each(() => ({ eth0: 'left', eth1: 'left' })),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'], probes: [WEB_ADDRESS] } },
    },
    cluster: {
      nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'], upDelay: '200ms' } },
      nodes: each((n) => ({ public: { primary: 'eth0', standby: ['eth1'], address: `10.77.0.${n}/24` } })),
      packages: { web: { nodes: NODES, resources: [{ address: WEB_ADDRESS, net: 'public' }], ...web } },
      ...file,
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'drills' };
}
