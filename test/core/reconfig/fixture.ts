/** A simulated cluster under all invariants, to which files can be applied. */
import { expect, onTestFinished } from 'vitest';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { SimulatedScene } from '../../src/drill/invariant/scene.js';
import { parseFault, scenarioSchema } from '../../src/drill/scenario.js';

export const THREE = ['alpha', 'beta', 'gamma'];
const ALL = [...THREE, 'delta'];
export const ETCD = { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } }, startWait: '200ms' };

export const at = (last: number) => `10.77.0.${last}`;
export const address = (last: number) => ({ address: at(last), net: 'public' });
export const on = (nodes: string[], ...lasts: number[]) => ({ nodes, resources: lasts.map(address) });
export const nodesOf = (names: string[], more = {}) =>
  Object.fromEntries(
    names.map((name) => [name, { public: { primary: 'eth0', address: `${at(ALL.indexOf(name) + 1)}/24`, ...more } }]),
  );

interface Options {
  nodes?: string[];
  /** What differs from nodes with the package web at .100. */
  cluster?: object;
  /** More keys of the scenario. */
  story?: object;
  nics?: object;
  routes?: object;
  record?: string;
}

/** `files`: as in a scenario. */
export async function standOf(
  files: object,
  { nodes = THREE, cluster = {}, story = {}, nics = { eth0: 'left' }, routes = {}, record = '' }: Options = {},
) {
  const scenario = scenarioSchema.parse({
    title: 'change',
    topology: {
      switches: ['left'],
      nodes: Object.fromEntries(nodes.map((name) => [name, nics])),
      clients: {
        client: { switch: 'left', addresses: [`${at(254)}/24`], probes: [at(100)] },
        etcd: { switch: 'left', addresses: [`${at(9)}/24`] },
      },
      arbiter: 'etcd',
      routes,
    },
    cluster: {
      nets: { public: { heartbeat: 'public', upDelay: '200ms' } },
      nodes: nodesOf(nodes),
      packages: { web: on(nodes, 100) },
      ...cluster,
    },
    files: { first: {}, ...files },
    ...story,
    steps: [],
    until: '1s',
  });
  const lab = new SimulatorLab();
  if (record !== '') lab.record(record);
  await lab.build({ ...scenario, name: 'change' });
  const violated: string[] = [];
  new SimulatedScene(lab, (name, text) => violated.push(`${name}: ${text}`));
  onTestFinished(() => expect(violated).toEqual([]));
  for (const node of nodes) await lab.startDaemon(node);
  await lab.runUntil(lab.now() + 4000);
  lab.begin();
  const status = async (node: string) => (await lab.status(node))!;
  return {
    lab,
    status,
    pass: (ms: number) => lab.runUntil(lab.now() + ms),
    do: (node: string, words: string) => lab.operate(node, words.split(' ')),
    ask: (node: string, words: string) => lab.ask(node, words.split(' ')),
    inflict: (text: string) => lab.inflict(parseFault(text)),
    heal: (text: string) => lab.heal(parseFault(text)),
    coordinator: async () => (await status(nodes[0]!)).membership!.coordinator!,
    /** The file that each runs, by its name in the scenario. */
    running: (some = nodes) => some.map((node) => lab.appliedAt(node)),
    alarms: async (node: string) => (await status(node)).alarms.map(({ what }) => what),
    gaps: () => lab.probes().flatMap(({ gaps }) => gaps),
  };
}
