/** Finds errors in a scenario that is syntactically valid but would pass without testing anything. */

import { interfacesOf } from '../../drivers/scenario/implied-vlans.js';
import { parsedCluster } from '../../drivers/scenario/parsed-cluster.js';
import { faultsOf } from '../../drivers/scenario/scenario-faults.js';
import { splitTrunkNameIntoSwitches } from '../../drivers/scenario/scenario-layout.js';
import { parseFault, type Fault, type Scenario } from '../../drivers/scenario/scenario.js';
import { parseNodeCommand } from '../../drivers/scenario/step-command.js';
import { isRecord } from '../base/guards.js';
import { unknownNameMessage } from '../config/problem.js';
import { findUnknownExpectedNames, knownPackages } from './expected-names.js';
import { describeUnknownName, whyUnknownInterface } from './known-names.js';

export interface ScenarioMistake {
  /** The path of keys to the error in the scenario file. */
  at: (string | number)[];
  text: string;
}

export function findScenarioMistakes(scenario: Scenario): ScenarioMistake[] {
  const { topology, before, steps, until } = scenario;
  const injections = [
    ...before.map((fault, i) => ({ at: ['before', i], fault })),
    ...steps.flatMap(({ fault, heal }, i) => [
      ...(fault === undefined ? [] : [{ at: ['steps', i, 'fault'], fault }]),
      ...(heal === undefined ? [] : [{ at: ['steps', i, 'heal'], fault: heal }]),
    ]),
  ];
  return [
    ...findWrongCables(topology),
    ...findBondMistakes(topology),
    ...findMissingInterfaces(scenario),
    ...findUnknownCommandNodes(scenario),
    ...findTrafficWithoutLoad(scenario),
    ...findUnknownExpectedNames(scenario).map(({ path, text }) => ({ at: [...path], text })),
    ...injections.flatMap(({ at, fault }) => validateFault(scenario, fault).map((text) => ({ at, text }))),
    ...steps.flatMap((step, i) =>
      step.at > until
        ? [{ at: ['steps', i, 'at'], text: 'this step comes after the end of the scenario. Increase "until".' }]
        : [],
    ),
  ];
}

function findWrongCables({ switches, trunks, cables = [], nodes, clients }: Scenario['topology']): ScenarioMistake[] {
  const found: ScenarioMistake[] = [];
  const trunkEnds = trunks.map((name) => splitTrunkNameIntoSwitches(name, switches));
  for (const [i, ends] of trunkEnds.entries()) {
    if (!ends.every((end) => switches.includes(end))) {
      found.push({ at: ['topology', 'trunks', i], text: 'expected two of the switches, joined by a dash' });
    }
  }
  const plugs = Object.values(nodes).flatMap((nics) => Object.values(nics));
  const others = [...trunkEnds.flat(), ...Object.values(clients).map((client) => client.switch)];
  for (const [i, name] of cables.entries()) {
    const at = ['topology', 'cables', i];
    if (!switches.includes(name)) {
      found.push({ at, text: unknownNameMessage('switch', name, switches) });
    } else if (plugs.filter((it) => it === name).length !== 2 || others.includes(name)) {
      found.push({ at, text: 'a direct cable must connect two interfaces of nodes, and nothing else' });
    }
  }
  return found;
}

function findBondMistakes({ nodes, lags, trunks }: Scenario['topology']): ScenarioMistake[] {
  const describe = (
    node: string,
    { kind, ports, primary, minLinks, hash }: (typeof lags)[string][string],
  ): string | null => {
    if (primary !== undefined && (kind !== 'bond' || !ports.includes(primary))) {
      return '"primary" must name a port of an active-backup bond';
    }
    if (kind !== 'lacp') return (minLinks ?? hash) === undefined ? null : '"minLinks" and "hash" need "kind: lacp"';
    const switches = [...new Set(ports.map((port) => nodes[node]?.[port]))];
    const isPair =
      switches.length === 2 && [switches, switches.toReversed()].some((it) => trunks.includes(it.join('-')));
    return switches.length === 1 || isPair
      ? null
      : 'the ports of an LACP bond must be on one switch, or on two that a trunk joins';
  };
  return Object.entries(lags).flatMap(([node, own]) =>
    Object.entries(own).flatMap(([name, lag]) => {
      const text = describe(node, lag);
      return text === null ? [] : [{ at: ['topology', 'lags', node, name], text }];
    }),
  );
}

/** An inline configuration may lack an interface on purpose, but a named file describes servers that have theirs. */
function findMissingInterfaces(scenario: Scenario): ScenarioMistake[] {
  const { topology, clusterFile, cluster } = scenario;
  const { nodes, lags, vlans = {}, untagged = {}, clients, trunks, router } = topology;
  const found: ScenarioMistake[] = [];
  const expectAmong = (name: string, known: string[], ...at: string[]): void => {
    if (!known.includes(name)) {
      found.push({ at: ['topology', ...at], text: unknownNameMessage('interface', name, known) });
    }
  };
  for (const [node, own] of Object.entries(lags)) {
    for (const [name, { ports }] of Object.entries(own)) {
      for (const port of ports) expectAmong(port, Object.keys(nodes[node] ?? {}), 'lags', node, name);
    }
  }
  for (const [node, own] of Object.entries(vlans)) {
    const bundled = Object.values(lags[node] ?? {}).flatMap(({ ports }) => ports);
    const devices = Object.keys({ ...nodes[node], ...lags[node] }).filter((nic) => !bundled.includes(nic));
    for (const [name, { on }] of Object.entries(own)) expectAmong(on, devices, 'vlans', node, name);
  }
  for (const { name, nets } of clusterFile ? (parsedCluster(cluster)?.nodes ?? []) : []) {
    for (const nic of name in nodes ? nets.flatMap(({ primary, standby }) => [primary, ...standby]) : []) {
      if (interfacesOf(topology, name).includes(nic)) continue;
      const text = `${clusterFile!.path} uses the interface ${nic}, which ${name} lacks. Add it under "nodes", "lags" or "vlans".`;
      found.push({ at: ['topology', 'nodes', name], text });
    }
  }
  if (found.length > 0) return found;
  const ports = [
    ...Object.entries(nodes).flatMap(([node, nics]) => Object.keys(nics).map((nic) => `${node}.${nic}`)),
    ...Object.keys(clients).map((name) => `${name}.eth0`),
    ...Object.keys(router?.ports ?? {}).map((name) => `router.${name}`),
  ];
  for (const name of Object.keys(untagged)) expectAmong(name, [...ports, ...trunks], 'untagged', name);
  return found;
}

function findUnknownCommandNodes({ steps, topology }: Scenario): ScenarioMistake[] {
  const nodes = Object.keys(topology.nodes);
  return steps.flatMap((step, i) =>
    (['do', 'ask'] as const).flatMap((key) => {
      const [node] = step[key] === undefined ? [] : parseNodeCommand(step[key]);
      return node === undefined || nodes.includes(node)
        ? []
        : { at: ['steps', i, key], text: describeUnknownName('node', node, nodes) };
    }),
  );
}

function findTrafficWithoutLoad({ topology, steps }: Scenario): ScenarioMistake[] {
  const clients = Object.values(topology.clients);
  if (clients.some(({ requests = [], sessions = [] }) => requests.length + sessions.length > 0)) return [];
  const text =
    'no client sends traffic that could be counted. Give a client under "topology" the key "requests" or "sessions".';
  return steps.flatMap(({ expect }, i) => (expect?.traffic ? { at: ['steps', i, 'expect', 'traffic'], text } : []));
}

/** `written` is the content of the scenario file, without the defaults. */
export function findScenarioWarnings({ topology }: Scenario, written: unknown): string[] {
  const asksForTcp = isRecord(written) && isRecord(written['always']) && written['always']['tcp'] === true;
  const hasConnection = Object.values(topology.clients).some(
    ({ tcp, sessions = [] }) => tcp.length + sessions.length > 0,
  );
  return asksForTcp && !hasConnection
    ? [
        'always.tcp checks nothing, because no client has a TCP connection. Give a client under "topology" the key "tcp".',
      ]
    : [];
}

function validateFault(scenario: Scenario, text: string): string[] {
  try {
    const faults = faultsOf(scenario, text).map(parseFault);
    return [...new Set(faults.flatMap((fault) => findUnknownNames(scenario, fault)))].map((what) => `${text}: ${what}`);
  } catch (error) {
    return [`${text}: ${(error as Error).message}`];
  }
}

/** Reports the names in the fault that the scenario does not define. */
function findUnknownNames(scenario: Scenario, fault: Fault): string[] {
  const { switches, trunks, nodes, clients, fences, router } = scenario.topology;
  if (['router-off', 'bgp-off', 'stale-route', 'swap-provider-ids'].includes(fault.fault) && router === undefined) {
    return ['the topology has no router'];
  }
  const members = [...Object.keys(nodes), 'arbiter'];
  const named: [what: string, name: string, known: string[]][] = [];
  if ('at' in fault && fault.at) {
    const { node, nic } = fault.at;
    if (node in nodes) return [whyUnknownInterface(scenario, node, nic) ?? []].flat();
    if (node in clients) named.push(['interface', `${node}.${nic}`, [`${node}.eth0`]]);
    else named.push(['node', node, Object.keys(nodes)]);
  }
  if ('node' in fault) named.push(['node', fault.node, Object.keys(nodes)]);
  if ('package' in fault && fault.package !== undefined) {
    named.push(['package', fault.package, knownPackages(scenario)]);
  }
  if ('switch' in fault) named.push(['switch', fault.switch, switches]);
  // A one-way fault names a trunk in its direction of travel, so accept both orders.
  if ('trunk' in fault && fault.trunk !== undefined) {
    named.push([
      'trunk',
      fault.trunk,
      [...trunks, ...trunks.map((one) => splitTrunkNameIntoSwitches(one, switches).reverse().join('-'))],
    ]);
  }
  if ('client' in fault) named.push(['client', fault.client, Object.keys(clients)]);
  if ('host' in fault) named.push(['host', fault.host, [...Object.keys(clients), ...(router ? ['router'] : [])]]);
  if ('device' in fault) named.push(['fence device', fault.device, Object.keys(fences)]);
  if ('groups' in fault) for (const name of fault.groups.flat()) named.push(['node', name, members]);
  if ('from' in fault) for (const name of [fault.from, fault.to]) named.push(['node', name, members]);
  return named.filter(([, name, known]) => !known.includes(name)).map((one) => describeUnknownName(...one));
}
