/** Rehearses a change of the cluster file in the simulator: who moves, and how long each floating address is without an answer. */
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { floatingIn } from '../../config/change.js';
import type { Cluster, ClusterNode, NodeNet } from '../../config/cluster.js';
import type { Ms } from '../../input.js';
import { runDrill } from '../drill.js';
import type { Scenario } from '../scenario.js';
import { arrange } from './arrangement.js';
import { modelOf } from './model.js';
import { scenarioOf } from './rehearsal.js';
import type { Situation } from './situation.js';
import { wiringOf } from './wiring.js';

export interface AddressOutlook {
  address: string;
  /** Package and node, now and afterwards; null: it is not in that file, or is served nowhere. */
  from: { package: string; node: string | null } | null;
  to: { package: string; node: string | null } | null;
  /** Longest time without an answer; null: it is not served both before and after. */
  outageMs: Ms | null;
}

/** `moves`: packages that are moved away first. Throws an Error that says why the simulated cluster did not take the file. */
export async function rehearseChange(
  now: Situation,
  next: Situation,
  moves: readonly string[][],
): Promise<AddressOutlook[]> {
  const lab = new SimulatorLab();
  const [before, after] = [floatingIn(now.cluster), floatingIn(next.cluster)];
  const holders = new Map<string, string | null>();
  const report = await runDrill(storyOf(now, next, moves), lab, {
    arrange: async () => {
      await arrange(lab, now);
      for (const address of before.keys()) holders.set(address, lab.holder(address));
    },
  });
  const refusal = report.broken ?? report.failures.find((text) => text.includes('apply next'));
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

function storyOf(now: Situation, next: Situation, moves: readonly string[][]): Scenario {
  const both = union(now.cluster, next.cluster);
  const wiring = wiringOf(both);
  const hasEtcd = ({ cluster: { quorum } }: Situation): boolean =>
    typeof quorum === 'object' && quorum.arbiter?.kind === 'etcd';
  const { quorum } = (hasEtcd(now) ? now : next).cluster;
  // One simulated etcd stands for that of either file.
  const [first, second] = [now, next].map((one) => {
    const cluster: Cluster = { ...both, fenceAgents: one.cluster.fenceAgents, quorum: hasEtcd(one) ? quorum! : 'none' };
    return modelOf({ ...one, cluster, wiring });
  });
  const { scenario, fromMs } = scenarioOf(now, []);
  const gone = Object.fromEntries(Object.keys(first!.cluster).map((key) => [key, undefined]));
  const file = { ...gone, ...second!.cluster };
  const newNodes = next.cluster.nodes.filter(({ name }) => !now.cluster.nodes.some((node) => node.name === name));
  const on = now.node ?? now.cluster.nodes[0]!.name;
  const commands = [...moves.map((words) => words.join(' ')), 'apply next --cold'];
  return {
    ...scenario,
    topology: {
      ...first!.topology,
      ...(hasEtcd(next) && !hasEtcd(now) && second!.topology),
      fences: { ...first!.topology.fences, ...second!.topology.fences },
    },
    cluster: first!.cluster,
    files: { next: file },
    differs: Object.fromEntries(newNodes.map(({ name }) => [name, file])),
    steps: commands.map((command) => ({ at: fromMs, do: `${on}: ${command}`, exit: 0 })),
  };
}

/** What the simulated network has to have: the nodes, NICs, targets and addresses of both files. */
function union(one: Cluster, other: Cluster): Cluster {
  const joinNets = (a: NodeNet, b: NodeNet): NodeNet => ({
    ...a,
    standby: [...new Set([...a.standby, b.primary, ...b.standby])].filter((nic) => nic !== a.primary),
    addresses: [
      ...a.addresses,
      ...b.addresses.filter((it) => !a.addresses.some(({ address }) => address === it.address)),
    ],
  });
  const joinNodes = (a: ClusterNode, b: ClusterNode): ClusterNode => ({
    ...a,
    nets: joined(a.nets, b.nets, ({ net }) => net, joinNets),
  });
  const known = floatingIn(one);
  const added = other.packages.map((it) => ({
    ...it,
    name: `${it.name} next`,
    resources: it.resources.filter((resource) => resource.kind === 'address' && !known.has(resource.address.address)),
  }));
  return {
    ...one,
    nets: joined(
      one.nets,
      other.nets,
      ({ name }) => name,
      (a, b) => ({ ...a, targets: [...a.targets, ...b.targets] }),
    ),
    nodes: joined(one.nodes, other.nodes, ({ name }) => name, joinNodes),
    packages: [...one.packages, ...added],
  };
}

function joined<T>(some: readonly T[], others: readonly T[], keyOf: (it: T) => string, join: (a: T, b: T) => T): T[] {
  const all = new Map(some.map((it) => [keyOf(it), it]));
  for (const it of others) all.set(keyOf(it), all.has(keyOf(it)) ? join(all.get(keyOf(it))!, it) : it);
  return [...all.values()];
}
