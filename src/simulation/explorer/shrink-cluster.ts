/**
 * Derives smaller clusters for the same recorded scenario. Each function returns null if there is nothing that it can
 * remove.
 */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { RecordedScenario } from './recorded-scenario.js';

type Written = Record<string, unknown>;

function without(record: unknown, names: readonly string[]): Written {
  return Object.fromEntries(Object.entries((record ?? {}) as Written).filter(([name]) => !names.includes(name)));
}

function changed(
  recorded: RecordedScenario,
  cluster: Written,
  topology: Partial<Scenario['topology']> = {},
): RecordedScenario {
  const { scenario } = recorded;
  return { ...recorded, scenario: { ...scenario, cluster, topology: { ...scenario.topology, ...topology } } };
}

/** Removes every injection that has a step matching the pattern. */
function withoutStepsMatching(recorded: RecordedScenario, isGone: RegExp): RecordedScenario {
  const touched = new Set(
    recorded.acts
      .filter(({ fault, heal, ask }) => isGone.test(fault ?? heal ?? ask ?? ''))
      .map(({ injectionId }) => injectionId),
  );
  return { ...recorded, acts: recorded.acts.filter(({ injectionId }) => !touched.has(injectionId)) };
}

/** Matches the commands that any node accepts. */
const FOR_ALL = /^\w+: (?=(?:cluster|node|package) )/;

/** Sends the cleanup commands that went to this node after the last heal to another node instead. */
function redirectCleanupCommands(recorded: RecordedScenario, name: string): RecordedScenario {
  const { peace, acts } = recorded;
  const other = peace?.core.find((node) => node !== name);
  if (peace === null || other === undefined) return recorded;
  const moved = acts.map((act) =>
    act.at >= peace.at && act.ask?.startsWith(`${name}: `) === true
      ? { ...act, ask: act.ask.replace(FOR_ALL, `${other}: `) }
      : act,
  );
  return { ...recorded, acts: moved };
}

export function withoutNode(recorded: RecordedScenario, name: string): RecordedScenario | null {
  const { cluster, topology, before } = recorded.scenario;
  if (Object.keys(topology.nodes).length <= 2) return null;
  const packages = Object.entries((cluster['packages'] ?? {}) as Record<string, Written>).map(([key, pkg]) => {
    const nodes = (pkg['nodes'] as string[]).filter((node) => node !== name);
    return [key, { ...pkg, nodes }] as const;
  });
  if (packages.some(([, { nodes }]) => nodes.length === 0)) return null;
  const smaller = changed(
    redirectCleanupCommands(recorded, name),
    { ...cluster, nodes: without(cluster['nodes'], [name]), packages: Object.fromEntries(packages) },
    {
      nodes: without(topology.nodes, [name]) as Scenario['topology']['nodes'],
      routes: without(topology.routes, [name]) as Scenario['topology']['routes'],
    },
  );
  const left = withoutStepsMatching(smaller, new RegExp(`\\b${name}\\b`));
  const { peace } = left;
  return {
    ...left,
    scenario: { ...left.scenario, before: before.filter((fault) => !fault.includes(` ${name} `)) },
    peace: peace && { ...peace, core: peace.core.filter((node) => node !== name) },
  };
}

export function withoutPackage(recorded: RecordedScenario, name: string): RecordedScenario | null {
  const { cluster } = recorded.scenario;
  const packages = without(cluster['packages'], [name]);
  if (Object.keys(packages).length === 0) return null;
  return withoutStepsMatching(changed(recorded, { ...cluster, packages }), new RegExp(` ${name}\\b`));
}

export function withoutPrivateNets(recorded: RecordedScenario): RecordedScenario | null {
  const { cluster, topology } = recorded.scenario;
  const nets = (cluster['nets'] ?? {}) as Record<string, Written>;
  const gone = Object.keys(nets).filter((name) => nets[name]!['heartbeat'] === 'private');
  if (gone.length === 0) return null;
  const nodes = Object.entries((cluster['nodes'] ?? {}) as Written).map(([name, written]): [string, Written] => [
    name,
    without(written, gone),
  ]);
  const nics = Object.entries(topology.nodes).map(([name, own]): [string, Record<string, string>] => [
    name,
    Object.fromEntries(Object.entries(own).filter(([nic]) => !/^h[bs]\d/.test(nic))),
  ]);
  const smaller = changed(
    recorded,
    { ...cluster, nets: without(nets, gone), nodes: Object.fromEntries(nodes) },
    { nodes: Object.fromEntries(nics) },
  );
  return withoutStepsMatching(smaller, /\.h[bs]\d|blue|green|red/);
}
