/** Knows the interfaces of a scenario, and words the errors about names that it does not have. */

import { allFloatingAddresses } from '../../drivers/scenario/floating.js';
import { interfacesOf } from '../../drivers/scenario/implied-vlans.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { macvlanName } from '../base/macvlan.js';
import { closestMatch, unknownNameMessage } from '../config/problem.js';

/** The names of these kinds are too many to list. */
const LISTED_IN: Record<string, string> = {
  alarm: 'write a code from docs/reference/alarms.md, such as "node-lost"',
  event: 'write a code from docs/reference/events.md, such as "switch-done"',
};

export function describeUnknownName(kind: string, name: string, known: readonly string[]): string {
  const [short = ''] = name.split('.');
  if (kind === 'node' && known.includes(short)) {
    return `unknown node "${name}"; write "${short}", which is the host name without its domain`;
  }
  const hint = LISTED_IN[kind];
  return hint && closestMatch(name, known) === null
    ? `unknown ${kind} "${name}"; ${hint}`
    : unknownNameMessage(kind, name, known);
}

/** Returns what is wrong with the name of an interface of an existing node, or null if the node can have such an interface. */
export function whyUnknownInterface(scenario: Scenario, node: string, nic: string): string | null {
  const { topology, cluster, later, files, differs, before, steps } = scenario;
  const known = interfacesOf(topology, node);
  if (known.includes(nic)) return null;
  const renamed = [...before, ...steps.flatMap(({ fault }) => fault ?? [])].flatMap(
    (text) => /\brename +\S+ +([^\s,]+)/.exec(text)?.[1] ?? [],
  );
  const macs = allFloatingAddresses(scenario).flatMap(({ mac }) => mac ?? []);
  const macvlans = known.flatMap((lower) => macs.map((mac) => macvlanName(lower, mac)));
  // An inline configuration may name an interface that is missing on purpose, or that its own commands create.
  const mentioned = scenario.clusterFile ? [] : JSON.stringify([cluster, later, files, differs]).split(/[^\w.-]+/);
  if ([...renamed, ...macvlans, ...mentioned].includes(nic)) return null;
  const meant = known.find((name) => nic.endsWith(`.${name}`));
  return meant === undefined
    ? unknownNameMessage(
        'interface',
        `${node}.${nic}`,
        known.map((name) => `${node}.${name}`),
      )
    : `unknown interface "${node}.${nic}"; write "${node}.${meant}", with the host name without its domain`;
}
