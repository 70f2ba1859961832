/** Completes a scenario whose `cluster` is the path of a configuration file, with the model that `baton what-if` uses. */

import * as z from 'zod';
import { withImpliedVlans } from '../../drivers/scenario/implied-vlans.js';
import { ScenarioError } from '../../drivers/scenario/scenario-error.js';
import { scenarioSchema, type Scenario } from '../../drivers/scenario/scenario.js';
import type { Cluster } from '../base/cluster.js';
import { packagesWithPrograms } from '../base/configured/package-programs.js';
import { ownAddresses } from '../config/draft.js';
import { withResolvedFaults } from './fault-names.js';
import { buildSimulationModel, quorumAt, type SimulationModel } from './what-if/model.js';
import { failingCheckFault } from './what-if/reproduce-state.js';
import { whatIfInputFromConfig, type WhatIfSituation } from './what-if/situation.js';
import { arbiterKind } from './what-if/user-faults.js';

type Topology = Scenario['topology'];

export const namedClusterScenarioSchema = scenarioSchema.extend({
  cluster: z.string(),
  topology: scenarioSchema.shape.topology.optional(),
});

export type NamedClusterScenario = z.infer<typeof namedClusterScenarioSchema>;

/** `text` is the content of the configuration file at `path`. Throws a `ClusterFileError` if it is invalid. */
export function withNamedCluster(
  written: NamedClusterScenario & { name: string },
  text: string,
  path: string,
): Scenario {
  const input = whatIfInputFromConfig(text, path);
  const derived = buildSimulationModel(input);
  const model = written.topology
    ? withOwnTopology(derived, input, written.topology, path)
    : withDerivedTopology(derived, input.cluster);
  const replicas = input.deviations.failingChecks.map(failingCheckFault);
  const scenario: Scenario = {
    ...written,
    topology: model.topology,
    cluster: withExplicitExclusive(model.cluster, input.cluster),
    before: [...new Set([...written.before, ...replicas])],
    clusterFile: { path, assumed: model.assumed, hasTieBreaker: arbiterKind(input.cluster) === 'tie-breaker' },
  };
  return written.topology ? withResolvedFaults(withImpliedVlans(scenario)) : withResolvedFaults(scenario, input.wiring);
}

/** The scenario's topology replaces the wiring. The fence devices and the provider still come from the file. */
function withOwnTopology(model: SimulationModel, input: WhatIfSituation, own: Topology, path: string): SimulationModel {
  const { fences, provider, arbiter } = model.topology;
  const topology = { ...(provider && { provider }), ...own, fences: { ...fences, ...own.fences } };
  const assumed = model.assumed.filter((line) => !input.wiring.assumed.includes(line));
  if (arbiter === undefined) return { ...model, topology, assumed };
  const address = own.clients[own.arbiter ?? '']?.addresses[0]?.split('/')[0];
  if (address === undefined) {
    throw new ScenarioError(
      `${path} has an arbiter, so topology.arbiter must name the client that acts as the arbiter`,
    );
  }
  return { ...model, topology, assumed, cluster: { ...model.cluster, quorum: quorumAt(input.file, address) } };
}

/**
 * Adds the configuration file at `path` to the scenario's files, under the name by which a step applies it. It uses the scenario's
 * arbiter and fence devices. Throws a `ClusterFileError` if it is invalid.
 */
export function withAppliedFile(scenario: Scenario, name: string, text: string, path: string): Scenario {
  const input = whatIfInputFromConfig(text, path);
  const model = buildSimulationModel(input);
  const { topology } = scenario;
  const arbiter = topology.clients[topology.arbiter ?? '']?.addresses[0]?.split('/')[0];
  const usesArbiter = arbiter !== undefined && model.topology.arbiter !== undefined;
  const removed = Object.fromEntries(Object.keys(scenario.cluster).map((key) => [key, undefined]));
  const file = {
    ...removed,
    ...withExplicitExclusive(model.cluster, input.cluster),
    ...(usesArbiter && { quorum: quorumAt(input.file, arbiter) }),
  };
  return {
    ...scenario,
    topology: { ...topology, fences: { ...model.topology.fences, ...topology.fences } },
    files: { ...scenario.files, [name]: file },
  };
}

function withDerivedTopology(model: SimulationModel, cluster: Cluster): SimulationModel {
  const topology = withoutProbesOfNodes(model.topology, cluster);
  return { ...model, topology, assumed: [...model.assumed, ...describeHosts(topology)] };
}

/** Clients use the virtual IPs. The address of a node that is off would only add an outage that nobody suffers. */
function withoutProbesOfNodes(topology: Topology, cluster: Cluster): Topology {
  if (cluster.packages.length === 0) return topology;
  const stationary = cluster.nodes.flatMap(({ name }) => ownAddresses(cluster, name));
  const clients = structuredClone(topology.clients);
  for (const client of Object.values(clients)) client.probes = client.probes.filter((it) => !stationary.includes(it));
  return { ...topology, clients };
}

/** Storage makes a package exclusive by default. That must still hold when a stand-in has replaced the storage. */
function withExplicitExclusive(file: Scenario['cluster'], cluster: Cluster): Scenario['cluster'] {
  const packages = { ...(file['packages'] as Record<string, object> | undefined) };
  for (const { name, exclusive = false } of packagesWithPrograms(cluster)) {
    packages[name] = { ...packages[name], exclusive };
  }
  return { ...file, packages };
}

function describeHosts({ clients }: Topology): string[] {
  return Object.entries(clients).map(
    ([name, host]) =>
      `the host ${name} (${host.addresses.join(', ')}) is assumed to be connected to switch ${host.switch.split('/')[0]!}`,
  );
}
