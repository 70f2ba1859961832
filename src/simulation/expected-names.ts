/** Finds the names in a scenario's expectations that do not exist. A check for the absence of such a thing would always pass. */

import type { Expectation, Scenario } from '../../drivers/scenario/scenario.js';
import { isRecord } from '../base/guards.js';
import { formatIp, parseIp } from '../base/ip.js';
import type { ConfigFinding, ConfigKeyPath } from '../config/problem.js';
import { EVENT_CATALOG } from '../core/event-catalog.js';
import { CATALOG } from '../render/alarm/catalog.js';
import { describeUnknownName, whyUnknownInterface } from './known-names.js';

type Kind = 'node' | 'package' | 'address' | 'alarm' | 'event';

interface UsedName {
  kind: Kind;
  name: string;
  path: ConfigKeyPath;
}

/** `noAlarms` sees this code for a daemon that does not answer. */
export const NO_ANSWER = 'no-answer';

function configurationsOf({ cluster, later, files, differs }: Scenario): Record<string, unknown>[] {
  return [cluster, later, ...Object.values(files), ...Object.values(differs)];
}

/** The configurations are read as they are written, because a scenario may contain one that the daemon is meant to refuse. */
export function knownPackages(scenario: Scenario): string[] {
  const names = configurationsOf(scenario).flatMap(({ packages }) => (isRecord(packages) ? Object.keys(packages) : []));
  return [...new Set(names)];
}

/** Returns every IP address that the configurations, the topology or a fault mentions. */
function knownAddresses(scenario: Scenario): string[] {
  const { topology, before, steps } = scenario;
  const text = JSON.stringify([configurationsOf(scenario), topology, before, steps.map(({ fault }) => fault)]);
  const addresses = text.split(/[^\w.:]+/).flatMap((word) => {
    const bytes = parseIp(word);
    return bytes === null ? [] : [word, formatIp(bytes)];
  });
  return [...new Set(addresses)];
}

/** An address can be followed by a zone, or by a prefix length and a route table. */
const plainAddress = (text: string): string => text.split(/[%/ ]/)[0]!;

function namesInExpectation(expected: Expectation): UsedName[] {
  const used: UsedName[] = [];
  const use = (kind: Kind, name: string, ...path: ConfigKeyPath): void => void used.push({ kind, name, path });
  for (const field of ['answers', 'dark'] as const) {
    expected[field]?.forEach((address, i) => use('address', plainAddress(address), field, i));
  }
  for (const field of ['routesKept', 'peace'] as const) {
    expected[field]?.forEach((node, i) => use('node', node, field, i));
  }
  expected.served?.forEach((name, i) => use('package', name, 'served', i));
  for (const field of [
    'alarms',
    'noAlarms',
    'health',
    'ports',
    'peers',
    'paths',
    'voters',
    'waiting',
    'revision',
    'gate',
  ] as const) {
    for (const key in expected[field]) use('node', key.split('.')[0]!, field, key);
  }
  for (const field of ['alarms', 'noAlarms'] as const) {
    for (const [node, alarms] of Object.entries(expected[field] ?? {})) {
      alarms.forEach((alarm, i) => use('alarm', alarm.split(': ')[0]!, field, node, i));
    }
  }
  for (const field of ['programs', 'draining', 'moveFallback'] as const) {
    for (const key in expected[field]) {
      const [node = '', name = ''] = key.split('.');
      use('node', node, field, key);
      use('package', name, field, key);
    }
  }
  for (const key in expected.events) {
    const [node = '', ...event] = key.split(' ');
    use('node', node, 'events', key);
    use('event', event.join(' '), 'events', key);
  }
  for (const [name, node] of Object.entries(expected.holder ?? {})) {
    use('package', name, 'holder', name);
    if (node !== null) use('node', node, 'holder', name);
  }
  for (const [address, nic] of Object.entries(expected.carried ?? {})) {
    use('address', plainAddress(address), 'carried', address);
    use('node', nic.split('.')[0]!, 'carried', address);
  }
  for (const key in expected.neighbour) use('address', plainAddress(key.split(' ')[1] ?? ''), 'neighbour', key);
  return used;
}

export function findUnknownExpectedNames(scenario: Scenario): ConfigFinding[] {
  const known: Record<Kind, string[]> = {
    node: Object.keys(scenario.topology.nodes),
    package: knownPackages(scenario),
    address: knownAddresses(scenario),
    alarm: [...Object.keys(CATALOG), NO_ANSWER],
    event: Object.keys(EVENT_CATALOG),
  };
  const used = scenario.steps.flatMap(({ expect }, i) =>
    (expect ? namesInExpectation(expect) : []).map((it): UsedName => ({
      ...it,
      path: ['steps', i, 'expect', ...it.path],
    })),
  );
  for (const address in scenario.always.outage) {
    used.push({ kind: 'address', name: plainAddress(address), path: ['always', 'outage', address] });
  }
  const unknown = used
    .filter(({ kind, name }) => !known[kind].includes(name))
    .map(({ kind, name, path }) => ({ path, text: describeUnknownName(kind, name, known[kind]) }));
  return [...unknown, ...findUnknownExpectedInterfaces(scenario)];
}

function findUnknownExpectedInterfaces(scenario: Scenario): ConfigFinding[] {
  return scenario.steps.flatMap(({ expect: { health = {}, ports = {}, carried = {} } = {} }, i) =>
    [
      ...Object.keys(health).map((key) => ({ field: 'health', key, name: key })),
      ...Object.keys(ports).map((key) => ({ field: 'ports', key, name: key })),
      ...Object.entries(carried).map(([key, name]) => ({ field: 'carried', key, name })),
    ].flatMap(({ field, key, name }) => {
      const [node = '', ...nic] = name.split('.');
      const text = node in scenario.topology.nodes ? whyUnknownInterface(scenario, node, nic.join('.')) : null;
      return text === null ? [] : { path: ['steps', i, 'expect', field, key], text };
    }),
  );
}
