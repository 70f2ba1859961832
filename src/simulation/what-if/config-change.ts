/** Simulates a configuration change to predict which packages move and how long each virtual IP is unreachable. */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { Cluster, ClusterNode, NodeNet } from '../../base/cluster.js';
import { arbiterHosts, nodeWithAddress } from '../../base/configured/arbiter-location.js';
import type { Ms } from '../../base/time.js';
import { floatingAddressMap } from '../../config/change.js';
import { runScenario } from '../scenario-run.js';
import { buildSimulationModel } from './model.js';
import { reproduceClusterState } from './reproduce-state.js';
import { inferWiringOfCards } from './shared-cards.js';
import { buildWhatIfScenario, createSimulator } from './simulation-run.js';
import type { WhatIfSituation } from './situation.js';

export interface AddressImpact {
  address: string;
  /**
   * The address's package and node before and after the change. Each is null if the address is not in that file, and
   * `node` is null if no node serves it.
   */
  from: { package: string; node: string | null } | null;
  to: { package: string; node: string | null } | null;
  /** The longest outage. It is null unless the address is served both before and after the change. */
  outageMs: Ms | null;
}

/** By default, the simulation is abandoned after this real time, so that it cannot hold up a change to a large cluster. */
const TIME_LIMIT_MS: Ms = 20_000;
const APPLY = 'apply next --cold';

/**
 * Simulates the change after running the package move commands in `moves`. Throws an Error with the reason if the
 * simulated cluster rejects the file, or if the simulation exceeds its time limit.
 */
export async function simulateConfigChange(
  now: WhatIfSituation,
  next: WhatIfSituation,
  moves: readonly string[][],
  onProgress?: (text: string) => void,
  limitMs = TIME_LIMIT_MS,
): Promise<AddressImpact[]> {
  const startedAt = performance.now();
  const limit = `${limitMs / 1000} s`;
  const lab = createSimulator(1, () => {
    const elapsedMs = performance.now() - startedAt;
    if (elapsedMs > limitMs) throw new Error(`the simulation did not finish within its limit of ${limit}`);
    onProgress?.(`Simulating the change (${Math.floor(elapsedMs / 1000)} s of at most ${limit})`);
  });
  const [before, after] = [floatingAddressMap(now.cluster), floatingAddressMap(next.cluster)];
  const holders = new Map<string, string | null>();
  const report = await runScenario(buildChangeScenario(now, next, moves), lab, {
    splitBrainOnly: true,
    arrange: async () => {
      await reproduceClusterState(lab, now);
      for (const address of before.keys()) holders.set(address, lab.currentOwner(address));
    },
  });
  const refusal = report.broken ?? report.failed?.find(({ subject }) => subject?.endsWith(APPLY))?.text;
  if (refusal !== undefined) throw new Error(refusal);
  const atTheEnd = report.holds.filter(({ toMs }) => toMs >= report.endedAt);
  return [...new Set([...before.keys(), ...after.keys()])].map((address) => {
    const [was, is] = [before.get(address), after.get(address)];
    const from = was ? { package: was.package, node: holders.get(address) ?? null } : null;
    const to = is ? { package: is.package, node: atTheEnd.find((it) => it.address === address)?.node ?? null } : null;
    const outageMs = report.outages.find((it) => it.address === address)?.longestMs ?? null;
    return { address, from, to, outageMs: from?.node && to?.node ? outageMs : null };
  });
}

function buildChangeScenario(now: WhatIfSituation, next: WhatIfSituation, moves: readonly string[][]): Scenario {
  const both = union(now.cluster, next.cluster);
  const wiring = inferWiringOfCards(both, [], now.bondPorts);
  const hasArbiterHost = ({ cluster }: WhatIfSituation): boolean => arbiterHosts(cluster).length > 0;
  const { quorum } = (hasArbiterHost(now) ? now : next).cluster;
  // One simulated etcd serves as the arbiter for both configurations.
  const [first, second] = [now, next].map((input) => {
    const cluster: Cluster = {
      ...both,
      fenceAgents: input.cluster.fenceAgents,
      quorum: hasArbiterHost(input) ? quorum! : 'none',
    };
    return buildSimulationModel({ ...input, cluster, wiring, bondPorts: now.bondPorts ?? [] });
  });
  const { scenario, fromMs } = buildWhatIfScenario(now, []);
  const gone = Object.fromEntries(Object.keys(first!.cluster).map((key) => [key, undefined]));
  const file = { ...gone, ...second!.cluster };
  const newNodes = next.cluster.nodes.filter(({ name }) => !now.cluster.nodes.some((node) => node.name === name));
  // A renamed node has the addresses of its former self, and starts only after the change.
  const renamed = newNodes.filter(({ nets }) =>
    nets.some(({ addresses }) => addresses.some(({ address }) => nodeWithAddress(now.cluster, address))),
  );
  const on = now.node ?? now.cluster.nodes[0]!.name;
  const commands = [...moves.map((words) => words.join(' ')), APPLY];
  return {
    ...scenario,
    topology: {
      ...first!.topology,
      ...(hasArbiterHost(next) && !hasArbiterHost(now) && second!.topology),
      fences: { ...first!.topology.fences, ...second!.topology.fences },
    },
    cluster: first!.cluster,
    before: [...scenario.before, ...renamed.map(({ name }) => `power-off ${name}`)],
    files: { next: file },
    differs: Object.fromEntries(newNodes.map(({ name }) => [name, file])),
    steps: commands.map((command) => ({ at: fromMs, do: `${on}: ${command}`, exit: 0 })),
  };
}

/** Merges the nodes, NICs, ping targets and addresses of both configurations, all of which the simulated network needs. */
function union(first: Cluster, second: Cluster): Cluster {
  const joinNets = (a: NodeNet, b: NodeNet): NodeNet => ({
    ...a,
    standby: [...new Set([...a.standby, b.primary, ...b.standby])].filter((nic) => nic !== a.primary),
    ...((a.targets ?? b.targets) && { targets: [...(a.targets ?? []), ...(b.targets ?? [])] }),
    addresses: [
      ...a.addresses,
      ...b.addresses.filter((it) => !a.addresses.some(({ address }) => address === it.address)),
    ],
  });
  const joinNodes = (a: ClusterNode, b: ClusterNode): ClusterNode => ({
    ...a,
    nets: joined(a.nets, b.nets, ({ net }) => net, joinNets),
  });
  const known = floatingAddressMap(first);
  const added = second.packages.map((it) => ({
    ...it,
    name: `${it.name} next`,
    resources: it.resources.filter((resource) => resource.kind === 'address' && !known.has(resource.address.address)),
  }));
  return {
    ...first,
    nets: joined(
      first.nets,
      second.nets,
      ({ name }) => name,
      (a, b) => ({ ...a, targets: [...a.targets, ...b.targets], ...(b.routed && { routed: true }) }),
    ),
    nodes: joined(first.nodes, second.nodes, ({ name }) => name, joinNodes),
    packages: [...first.packages, ...added],
  };
}

function joined<T>(some: readonly T[], others: readonly T[], keyOf: (it: T) => string, join: (a: T, b: T) => T): T[] {
  const all = new Map(some.map((it) => [keyOf(it), it]));
  for (const it of others) all.set(keyOf(it), all.has(keyOf(it)) ? join(all.get(keyOf(it))!, it) : it);
  return [...all.values()];
}
