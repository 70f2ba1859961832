/** A situation as a scenario: the topology of its wiring, with what stands around a cluster made up where nobody knows it. */
import { contains, parseAddress, unfitForHost } from '../../config/address.js';
import type { Cluster, Prefix } from '../../config/cluster.js';
import { etcdHosts, nodeAt, nodesWithArbiter } from '../../config/etcd-hosts.js';
import type { Ms } from '../../input.js';
import { floatingAddresses } from '../../takeover/floating-address.js';
import type { Scenario } from '../scenario.js';
import { FaultError } from './fault-error.js';
import type { Situation } from './situation.js';
import { reachOf } from '../../membership/fence-agent.js';
import type { Segment } from './wiring.js';
import { packagesWithPrograms } from '../../package/programs.js';

type Topology = Scenario['topology'];
type FileOfFence = Record<string, unknown>;

export interface Model {
  topology: Topology;
  /** The cluster file as the lab gets it. */
  cluster: Record<string, unknown>;
  /** Target's address → client that answers for it. */
  targets: Record<string, string>;
  assumed: string[];
}

/** How long a fence agent is taken to need. */
const FENCE_TAKES_MS: Ms = 1000;
const ARBITER = 'arbiter';

export function modelOf(situation: Situation): Model {
  const { cluster, wiring, file } = situation;
  const assumed = [...wiring.assumed];
  const programmed = packagesWithPrograms(cluster).map(({ name }) => name);
  if (programmed.length > 0)
    assumed.push(
      `the programs of ${programmed.join(', ')} work on every node, and start and halt within 20 ms: add their own time`,
    );
  const used = usedAddresses(cluster);
  const targets: Record<string, string> = {};
  const clients: Topology['clients'] = {};
  const add = (name: string, segment: Segment, addresses: string[], probes: string[] = []): void => {
    clients[name] = { switch: segment.hub, addresses, probes, tcp: [], stuck: false };
  };
  for (const [i, segment] of wiring.segments.entries()) {
    for (const target of targetsOf(cluster, segment)) {
      const name = `target${Object.keys(targets).length + 1}`;
      add(name, segment, [withLength(cluster, segment, target)]);
      targets[target] = name;
    }
    const probes = probesOf(cluster, segment, assumed);
    if (probes.length === 0) continue;
    const own = ([4, 6] as const).flatMap((family) => freeAddress(cluster, segment, family, used) ?? []);
    // A client asks with an address of its own; for the rest it counts who says that he has them.
    const asked = probes.filter((address) => own.some((one) => one.includes(':') === address.includes(':')));
    if (asked.length > 0) add(i === 0 ? 'client' : `client${i + 1}`, segment, own, asked);
  }
  const { quorum, arbiter } = withArbiter(situation, used, targets, clients, add, assumed);
  const { fenceAgents, fences } = withFences(situation, assumed);
  return {
    topology: {
      switches: wiring.segments.flatMap(({ bridges, hub }) => [...new Set([...bridges.map((one) => one.bridge), hub])]),
      trunks: Object.values(wiring.trunks).flat(),
      nodes: Object.fromEntries(orderOf(situation).map((node) => [node, nicsOf(situation, node)])),
      lags: {},
      clients,
      fences,
      ...(arbiter === undefined ? {} : { arbiter }),
      members: [],
      cards: 'plain',
      routes: {},
      neighbours: {},
      firewall: {},
      asking: {},
      addressesAtBoot: true,
    },
    cluster: {
      ...withoutKey(file),
      switches: {},
      ...(quorum !== undefined && { quorum }),
      ...(fenceAgents && { fenceAgents }),
    },
    targets,
    assumed,
  };
}

/** Each lab has a key of its own. */
function withoutKey({ key: _, ...file }: Record<string, unknown>): Record<string, unknown> {
  return file;
}

/** Who starts first is mostly elected. */
function orderOf({ cluster, standing }: Situation): string[] {
  const names = cluster.nodes.map(({ name }) => name);
  const first = names.filter((name) => name === standing.coordinator);
  return [...first, ...names.filter((name) => !first.includes(name))];
}

function nicsOf({ wiring }: Situation, node: string): Record<string, string> {
  const bridges = wiring.segments.flatMap((segment) => segment.bridges);
  return Object.fromEntries(
    bridges.flatMap(({ bridge, nics }) =>
      nics.filter((nic) => nic.startsWith(`${node}.`)).map((nic) => [nic.slice(node.length + 1), bridge]),
    ),
  );
}

function prefixesOf(cluster: Cluster, { nets }: Segment): Prefix[] {
  return cluster.nodes.flatMap((node) =>
    node.nets.filter(({ net }) => nets.includes(net)).flatMap((net) => net.addresses),
  );
}

function targetsOf(cluster: Cluster, { nets }: Segment): string[] {
  const named = cluster.nets.filter(({ name }) => nets.includes(name)).flatMap(({ targets }) => targets);
  return [...new Set(named.map(({ address }) => address))];
}

function withLength(cluster: Cluster, segment: Segment, address: string): string {
  const around = prefixesOf(cluster, segment).find((prefix) => contains(prefix, address));
  return `${address}/${around?.prefixLength ?? (address.includes(':') ? 64 : 24)}`;
}

/** What clients of that bridged net ask for: floating addresses, and stationary ones where it does not serve heartbeats alone. */
function probesOf(cluster: Cluster, segment: Segment, assumed: string[]): string[] {
  const { nets } = segment;
  const prefixes = prefixesOf(cluster, segment);
  const floating = floatingAddresses(cluster)
    .filter(({ net }) => nets.includes(net))
    .map(({ prefix }) => prefix.address);
  const onLink = floating.filter((address) => prefixes.some((prefix) => contains(prefix, address)));
  for (const address of floating)
    if (!onLink.includes(address))
      assumed.push(`${address} is in no prefix of its net: it is out for as long as no server answers for it`);
  const serves = cluster.nets.some(({ name, heartbeat }) => nets.includes(name) && heartbeat !== 'private');
  return [...onLink, ...(serves ? prefixes.map(({ address }) => address) : [])];
}

function usedAddresses(cluster: Cluster): Set<string> {
  const stationary = cluster.nodes.flatMap(({ nets }) => nets.flatMap(({ addresses }) => addresses));
  return new Set([
    ...stationary.map(({ address }) => address),
    ...floatingAddresses(cluster).map(({ prefix }) => prefix.address),
    ...cluster.nets.flatMap(({ targets }) => targets.map(({ address }) => address)),
    ...etcdHosts(cluster),
  ]);
}

/** One on the link of that bridged net that the file leaves free, with prefix length; null: there is none. */
function freeAddress(cluster: Cluster, segment: Segment, family: 4 | 6, used: Set<string>): string | null {
  const prefix = prefixesOf(cluster, segment).find((one) => one.family === family);
  if (!prefix) return null;
  const stem = prefix.address.replace(/[^.:]*$/, '');
  for (let last = 250; last > 0; last--) {
    const address = parseAddress(`${stem}${family === 4 ? last : last.toString(16)}`)?.address;
    if (address === undefined || used.has(address) || !contains(prefix, address)) continue;
    if (unfitForHost({ ...prefix, address }) !== null) continue;
    used.add(address);
    return `${address}/${prefix.prefixLength}`;
  }
  return null;
}

/** The arbiter's etcd as a client at the hub of its net; disks need none. */
function withArbiter(
  { cluster, wiring, file }: Situation,
  used: Set<string>,
  targets: Record<string, string>,
  clients: Topology['clients'],
  add: (name: string, segment: Segment, addresses: string[]) => void,
  assumed: string[],
): { quorum?: unknown; arbiter?: string } {
  const hosts = etcdHosts(cluster);
  if (hosts.length === 0) return {};
  const isNode = (host: string): boolean => nodeAt(cluster, host) !== undefined;
  // One stands for all members, best one that no node takes along when it fails.
  const address = hosts.find((host) => !isNode(host)) ?? hosts[0]!;
  if (hosts.some(isNode) && nodesWithArbiter(cluster).length === 0)
    assumed.push('the arbiter goes on without its members on nodes of this cluster');
  const quorum = quorumAt(file, address);
  if (targets[address] !== undefined) return { quorum, arbiter: targets[address] };
  const onLink = isNode(address)
    ? undefined
    : wiring.segments.find((segment) => prefixesOf(cluster, segment).some((one) => isOnLink(one, address)));
  if (onLink) {
    add(ARBITER, onLink, [withLength(cluster, onLink, address)]);
    return { quorum, arbiter: ARBITER };
  }
  const public_ = wiring.segments.find(({ nets }) =>
    cluster.nets.some(({ name, heartbeat }) => nets.includes(name) && heartbeat !== 'private'),
  );
  const way = public_ ?? wiring.segments[0]!;
  assumed.push(`the way to the arbiter (${address}) is net ${way.nets[0]!}, beyond its switches`);
  const free = freeAddress(cluster, way, 4, used) ?? freeAddress(cluster, way, 6, used);
  if (free !== null) {
    add(ARBITER, way, [free]);
    return { quorum: quorumAt(file, free.split('/')[0]!), arbiter: ARBITER };
  }
  // A small net: whoever stands there is the arbiter, too.
  const [host, guest] =
    Object.entries(clients).find(([, one]) => one.switch === way.hub && one.addresses.length > 0) ?? [];
  if (host === undefined)
    throw new FaultError(`no address is free on net ${way.nets[0]!} for the arbiter, which the simulator needs`);
  return { quorum: quorumAt(file, guest!.addresses[0]!.split('/')[0]!), arbiter: host };
}

/** As in the file, but for the arbiter: one etcd there. */
function quorumAt({ quorum }: Record<string, unknown>, host: string): unknown {
  const endpoint = `http://${host.includes(':') ? `[${host}]` : host}:2379`;
  return { ...(quorum as Record<string, unknown>), arbiter: { etcd: { endpoints: [endpoint] } } };
}

function isOnLink(prefix: Prefix, address: string): boolean {
  const plain = parseAddress(address);
  return plain?.family === prefix.family && contains(prefix, plain.address);
}

/** Every fence agent as a device that cuts what the file says, else the power. */
function withFences(
  { cluster, file }: Situation,
  assumed: string[],
): { fenceAgents?: FileOfFence[]; fences: Topology['fences'] } {
  if (cluster.fenceAgents.length === 0) return { fences: {} };
  const written = file['fenceAgents'] as FileOfFence[];
  const names = cluster.fenceAgents.map((_, i) => fenceName(i));
  const shutting = cluster.fenceAgents.flatMap((agent, i) =>
    reachOf(agent) === 'node' || agent.cuts === 'storage' ? [i] : [],
  );
  const who = shutting.map((i) => names[i]!).join(', ');
  if (who !== '')
    assumed.push(
      `fence agents (${who}) work, cut ${cluster.fenceAgents.some(({ cuts }) => cuts) ? 'what the file says' : 'the power'} and take ${FENCE_TAKES_MS / 1000} s`,
    );
  return {
    // The others shut nobody, and are taken to let the next one act.
    fenceAgents: shutting.map((i) => {
      const { nodes, cuts } = cluster.fenceAgents[i]!;
      const { action, unfence, timeout } = written[i] ?? {};
      const kept = Object.fromEntries(
        Object.entries({ action, unfence, timeout, cuts }).filter(([, value]) => value !== undefined),
      );
      return { ...kept, nodes, command: [`/lab/${names[i]!}`] };
    }),
    fences: Object.fromEntries(
      names.map((name, i) => [
        name,
        { shuts: cluster.fenceAgents[i]!.cuts ?? 'power', switches: [], takes: FENCE_TAKES_MS },
      ]),
    ),
  };
}

export function fenceName(i: number): string {
  return `fence${i + 1}`;
}
