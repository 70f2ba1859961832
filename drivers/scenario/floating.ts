/** Extracts the virtual IPs from a scenario's configuration file, even if a daemon would reject that file. */

import { withZone } from '../../src/base/ip.js';
import { parseAddress } from '../../src/config/values/address.js';
import { parsedCluster } from './parsed-cluster.js';
import type { Scenario } from './scenario.js';

export interface ScenarioFloatingAddress {
  package: string;
  /** The IP address without its prefix length. A link-local one has its network as the zone. */
  address: string;
  net: string;
  /** The address's own MAC, if it has one. */
  mac?: string;
}

interface WrittenPackages {
  [name: string]: {
    resources?: { address?: string; net?: string; mac?: string }[];
    providerAddresses?: { address?: string; routeTable?: string }[];
  } | null;
}

interface WrittenNodes {
  [name: string]: Record<string, { primary?: string; standby?: string | string[] }>;
}

export function floatingAddresses(scenario: Scenario): ScenarioFloatingAddress[] {
  const packages = (scenario.cluster['packages'] ?? {}) as WrittenPackages;
  return Object.entries(packages).flatMap(([name, given]) =>
    (given?.resources ?? []).flatMap(({ address, net: written, mac }, i) => {
      if (address === undefined) return [];
      const net = written ?? impliedNet(scenario, name, i);
      if (net === undefined) return [];
      return {
        package: name,
        address: withZone(canonical(address.split('/')[0]!), net),
        net,
        ...(mac !== undefined && { mac: mac.toLowerCase() }),
      };
    }),
  );
}

function canonical(address: string): string {
  return parseAddress(address)?.address ?? address;
}

function impliedNet({ cluster }: Scenario, name: string, index: number): string | undefined {
  const resource = parsedCluster(cluster)?.packages.find((pkg) => pkg.name === name)?.resources[index];
  return resource?.kind === 'address' ? resource.net : undefined;
}

/**
 * Returns the addresses at which clients reach each package: its virtual IPs, and its other provider addresses,
 * each followed by its route table if it has one. Only the simulator knows who has the latter.
 */
export function packageAddresses(scenario: Scenario): Pick<ScenarioFloatingAddress, 'package' | 'address'>[] {
  const floating = floatingAddresses(scenario);
  const packages = (scenario.cluster['packages'] ?? {}) as WrittenPackages;
  const provided = Object.entries(scenario.topology.provider ? packages : {}).flatMap(([name, given]) =>
    (given?.providerAddresses ?? []).map(({ address = '', routeTable }) => ({
      package: name,
      address: [address.replace(address.includes(':') ? /\/128$/ : /\/32$/, ''), routeTable ?? []].flat().join(' in '),
    })),
  );
  return [...floating, ...provided.filter(({ address }) => !floating.some((one) => one.address === address))];
}

/**
 * Returns the scenario with the replacement configuration that the `new-file` fault installs, as if all nodes had
 * loaded it.
 */
export function scenarioAfterConfigChange(scenario: Scenario): Scenario {
  return { ...scenario, cluster: { ...scenario.cluster, ...scenario.later } };
}

/**
 * Returns the configuration that the scenario step `apply NAME` applies, without its `key` setting. Throws an Error if
 * the scenario has no such file.
 */
export function getNamedConfig({ cluster, files }: Scenario, name: string): Record<string, unknown> {
  if (!(name in files)) {
    throw new Error(
      `the scenario does not define a file named "${name}". Its files are: ${Object.keys(files).join(', ')}`,
    );
  }
  return { ...cluster, ...files[name] };
}

/** Returns the virtual IPs of the initial configuration and of every configuration that may be applied. */
export function allFloatingAddresses(scenario: Scenario): ScenarioFloatingAddress[] {
  const later = Object.keys(scenario.files).map((name) => ({ ...scenario, cluster: getNamedConfig(scenario, name) }));
  return [scenario, ...later].flatMap(floatingAddresses);
}

/** Maps each switch to the virtual IPs that may answer on it, because a NIC of their network is connected to it. */
export function floatingAddressesBySwitch(scenario: Scenario): Map<string, string[]> {
  const nodes = (scenario.cluster['nodes'] ?? {}) as WrittenNodes;
  const found = new Map<string, string[]>();
  for (const { address, net } of allFloatingAddresses(scenario)) {
    for (const [node, nics] of Object.entries(scenario.topology.nodes)) {
      const { primary, standby } = nodes[node]?.[net] ?? {};
      for (const nic of [primary ?? [], standby ?? []].flat()) {
        const at = nics[nic];
        if (at !== undefined && !found.get(at)?.includes(address)) found.getOrInsert(at, []).push(address);
      }
    }
  }
  return found;
}
