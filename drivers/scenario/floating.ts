/** Floating addresses of a scenario's cluster file, which may be one that a daemon refuses. */
import type { Scenario } from './scenario.js';

export interface Floating {
  package: string;
  /** Without prefix length. */
  address: string;
  net: string;
  /** Of its own. */
  mac?: string;
}

interface WrittenPackages {
  [name: string]: { resources?: { address?: string; net?: string; mac?: string }[] } | null;
}

interface WrittenNodes {
  [name: string]: Record<string, { primary?: string; standby?: string | string[] }>;
}

export function floatingAddresses(scenario: Scenario): Floating[] {
  const packages = (scenario.cluster['packages'] ?? {}) as WrittenPackages;
  return Object.entries(packages).flatMap(([name, given]) =>
    (given?.resources ?? []).flatMap(({ address, net, mac }) =>
      address === undefined || net === undefined
        ? []
        : [
            {
              package: name,
              address: address.split('/')[0]!,
              net,
              ...(mac !== undefined && { mac: mac.toLowerCase() }),
            },
          ],
    ),
  );
}

/** As it is once all nodes read the file that `new-file` puts in place. */
export function withLaterFile(scenario: Scenario): Scenario {
  return { ...scenario, cluster: { ...scenario.cluster, ...scenario.later } };
}

/** What `apply NAME` applies, without `key`. Throws an Error where the scenario has no such file. */
export function namedFile({ cluster, files }: Scenario, name: string): Record<string, unknown> {
  if (!(name in files)) throw new Error(`the scenario has no file "${name}"; it has: ${Object.keys(files).join(', ')}`);
  return { ...cluster, ...files[name] };
}

/** Of the first file, and of those that may be applied. */
function everFloating(scenario: Scenario): Floating[] {
  const later = Object.keys(scenario.files).map((name) => ({ ...scenario, cluster: namedFile(scenario, name) }));
  return [scenario, ...later].flatMap(floatingAddresses);
}

/** Switch → floating addresses that may answer there, since a NIC of their net hangs on it. */
export function floatingBySwitch(scenario: Scenario): Map<string, string[]> {
  const nodes = (scenario.cluster['nodes'] ?? {}) as WrittenNodes;
  const found = new Map<string, string[]>();
  for (const { address, net } of everFloating(scenario)) {
    for (const [node, nics] of Object.entries(scenario.topology.nodes)) {
      const { primary, standby } = nodes[node]?.[net] ?? {};
      for (const nic of [primary ?? [], standby ?? []].flat()) {
        const at = nics[nic];
        if (at !== undefined && !found.get(at)?.includes(address)) found.set(at, [...(found.get(at) ?? []), address]);
      }
    }
  }
  return found;
}
