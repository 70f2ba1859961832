/** The default nodes of the fixture: a simulated cluster that accepts configuration changes and checks all invariants. */

import { parseFault, scenarioSchema } from '../../../drivers/scenario/scenario.js';
import { buildLab } from '../../kit/simulator.js';

export const THREE_NODES = ['alpha', 'beta', 'gamma'];
const ALL = [...THREE_NODES, 'delta'];
export const ETCD_QUORUM = { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } }, startWait: '200ms' };

export const labAddress = (last: number) => `10.77.0.${last}`;
export const addressResource = (last: number) => ({ address: labAddress(last), net: 'public' });
export const packageConfig = (nodes: string[], ...lasts: number[]) => ({
  nodes,
  resources: lasts.map(addressResource),
});
export const nodesConfig = (names: string[], more = {}) =>
  Object.fromEntries(
    names.map((name) => [
      name,
      { public: { primary: 'eth0', address: `${labAddress(ALL.indexOf(name) + 1)}/24`, ...more } },
    ]),
  );

interface Options {
  nodes?: string[];
  /** The nodes whose daemons run from the start. The default is all of them. */
  started?: string[];
  /** Overrides for the default configuration, which has the package web at 10.77.0.100. */
  cluster?: object;
  /** Additional keys for the scenario. */
  story?: object;
  nics?: object;
  routes?: object;
  record?: string;
}

/** Starts a simulated cluster. `files` has the same format as the `files` key of a scenario. */
export async function createChangeFixture(
  files: object,
  {
    nodes = THREE_NODES,
    started = nodes,
    cluster = {},
    story = {},
    nics = { eth0: 'left' },
    routes = {},
    record = '',
  }: Options = {},
) {
  const scenario = scenarioSchema.parse({
    title: 'change',
    topology: {
      switches: ['left'],
      nodes: Object.fromEntries(nodes.map((name) => [name, nics])),
      clients: {
        client: { switch: 'left', addresses: [`${labAddress(254)}/24`], probes: [labAddress(100)] },
        etcd: { switch: 'left', addresses: [`${labAddress(9)}/24`] },
      },
      arbiter: 'etcd',
      routes,
    },
    cluster: {
      nets: { public: { heartbeat: 'public', upDelay: '200ms' } },
      nodes: nodesConfig(nodes),
      packages: { web: packageConfig(nodes, 100) },
      ...cluster,
    },
    files: { first: {}, ...files },
    ...story,
    steps: [],
    until: '1s',
  });
  const lab = await buildLab({ ...scenario, name: 'change' }, { checksLiveness: true, recordTo: record });
  for (const node of started) await lab.startDaemon(node);
  await lab.runUntil(lab.now() + 4000);
  lab.begin();
  const status = async (node: string) => (await lab.status(node))!;
  return {
    lab,
    status,
    pass: (ms: number) => lab.runUntil(lab.now() + ms),
    do: (node: string, words: string) => lab.runCommand(node, words.split(' ')),
    ask: (node: string, words: string) => lab.startCommand(node, words.split(' ')),
    inflict: (text: string) => lab.injectFault(parseFault(text)),
    heal: (text: string) => lab.clearFault(parseFault(text)),
    coordinator: async () => (await status(nodes[0]!)).membership!.coordinator!,
    /** Returns the scenario's name for the configuration file that each node runs. */
    running: (some = nodes) => some.map((node) => lab.appliedAt(node)),
    alarms: async (node: string) => (await status(node)).alarms.map(({ what }) => what),
    gaps: () => lab.probes().flatMap(({ gaps }) => gaps),
  };
}
