/**
 * Converts the description of a real cluster to a topology for the simulator, and invents the surroundings (such as
 * clients) where they are unknown.
 */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { Cluster, IpPrefix } from '../../base/cluster.js';
import {
  arbiterHosts,
  hasVotingArbiter,
  nodeWithAddress,
  nodesHostingArbiter,
} from '../../base/configured/arbiter-location.js';
import { packagesWithPrograms } from '../../base/configured/package-programs.js';
import type { Ms } from '../../base/time.js';
import { ownAddresses } from '../../config/draft.js';
import { prefixContains, parseAddress, whyNotHostAddress } from '../../config/values/address.js';
import { fenceAgentEffectOnAddresses } from '../../core/membership/fencing/fence-agent.js';
import { hasLeaderCheck } from '../../core/placement/candidates/check-results.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import { withBonds, type Cabling } from './bonds.js';
import { FaultError } from './fault-error.js';
import { addressesBehindRouter, isRoutedSegment, remoteAddress, withRouter } from './routing.js';
import type { WhatIfSituation } from './situation.js';
import { pingTargetAddresses, type NetworkSegment } from './wiring.js';

type Topology = Scenario['topology'];
type FileOfFence = Record<string, unknown>;

export interface SimulationModel {
  topology: Topology;
  /** The configuration file as it is passed to the lab. */
  cluster: Record<string, unknown>;
  assumed: string[];
}

/** The time that a fence agent is assumed to take. */
const FENCE_TAKES_MS: Ms = 1000;
const ARBITER = 'arbiter';

export function buildSimulationModel(situation: WhatIfSituation): SimulationModel {
  const { cluster, wiring, file } = situation;
  const assumed = [...wiring.assumed];
  const programmed = packagesWithPrograms(cluster).map(({ name }) => name);
  if (programmed.length > 0) {
    assumed.push(
      `the programs of ${programmed.join(', ')} are assumed to work on every node, and to start and stop within 20 ms (add their real start and stop times to each outage)`,
    );
  }
  for (const { name, nodes } of cluster.packages.filter(hasLeaderCheck)) {
    if (situation.from === 'file') {
      assumed.push(`${nodes[0]!} is assumed to be the node that passes the leader health check of package ${name}`);
    }
  }
  for (const name of Object.keys(situation.deviations.failovers)) {
    assumed.push(
      `the failover delay (back-off) of package ${name} is assumed to have expired; because the package failed over recently, a real failover may start up to a minute later`,
    );
  }
  const used = usedAddresses(cluster);
  const targets: Record<string, string> = {};
  const clients: Topology['clients'] = {};
  const add = (name: string, segment: NetworkSegment, addresses: string[], probes: string[] = []): void => {
    clients[name] = { switch: segment.hub, addresses, probes, tcp: [], stuck: false };
  };
  for (const [i, segment] of wiring.segments.entries()) {
    for (const target of pingTargetAddresses(cluster, segment.nets)) {
      const name = `target${Object.keys(targets).length + 1}`;
      add(name, segment, [withLength(cluster, segment, target)]);
      targets[target] = name;
    }
    if (isRoutedSegment(cluster, segment)) continue;
    const probes = addressesToProbe(cluster, segment, assumed);
    if (probes.length === 0) continue;
    const own = ([4, 6] as const).flatMap((family) => freeAddress(cluster, segment, family, used) ?? []);
    // The client can ping only addresses of an IP family in which it has an address of its own. For the others, the
    // outage is measured from which node answers for them.
    const asked = probes.filter((address) => own.some((one) => one.includes(':') === address.includes(':')));
    if (asked.length > 0) add(i === 0 ? 'client' : `client${i + 1}`, segment, own, asked);
  }
  const { quorum, arbiter } = withArbiter(situation, used, targets, clients, add, assumed);
  const routing = withRouter(cluster, wiring, clients, assumed);
  const { fenceAgents, fences } = withFences(situation, assumed);
  const nics = Object.fromEntries(nodeStartOrder(situation).map((node) => [node, nicsOf(situation, node)]));
  const cabling: Cabling = {
    switches: wiring.segments.flatMap(({ bridges, hub }) => [...new Set([...bridges.map((one) => one.bridge), hub])]),
    trunks: Object.values(wiring.trunks).flat(),
    nodes: nics,
    lags: {},
  };
  return {
    topology: {
      ...withBonds(cabling, situation.bondPorts ?? [], wiring, assumed),
      clients,
      fences,
      ...(arbiter === undefined ? {} : { arbiter }),
      members: [],
      cards: 'plain',
      routes: {},
      neighbours: {},
      firewall: {},
      asking: {},
      ...(situation.noRelays && { noRelays: situation.noRelays }),
      addressesAtBoot: true,
      ...routing,
    },
    cluster: {
      ...withoutKey(file),
      switches: {},
      ...(quorum !== undefined && { quorum }),
      ...(fenceAgents && { fenceAgents }),
    },
    assumed,
  };
}

/** Removes the cluster key from the configuration, because each lab uses its own. */
function withoutKey({ key: _, ...file }: Record<string, unknown>): Record<string, unknown> {
  return file;
}

/** Returns the nodes with the current coordinator first, because the node that starts first is usually elected. */
function nodeStartOrder({ cluster, deviations }: WhatIfSituation): string[] {
  const names = cluster.nodes.map(({ name }) => name);
  const first = names.filter((name) => name === deviations.coordinator);
  return [...first, ...names.filter((name) => !first.includes(name))];
}

function nicsOf({ wiring }: WhatIfSituation, node: string): Record<string, string> {
  const bridges = wiring.segments.flatMap((segment) => segment.bridges);
  return Object.fromEntries(
    bridges.flatMap(({ bridge, nics }) =>
      nics.filter((nic) => nic.startsWith(`${node}.`)).map((nic) => [nic.slice(node.length + 1), bridge]),
    ),
  );
}

function prefixesOf(cluster: Cluster, { nets }: NetworkSegment): IpPrefix[] {
  return cluster.nodes.flatMap((node) =>
    node.nets.filter(({ net }) => nets.includes(net)).flatMap((net) => net.addresses),
  );
}

function withLength(cluster: Cluster, segment: NetworkSegment, address: string): string {
  const around = prefixesOf(cluster, segment).find((prefix) => prefixContains(prefix, address));
  return `${address}/${around?.prefixLength ?? (address.includes(':') ? 64 : 24)}`;
}

/**
 * Returns the addresses that clients ping on this segment: the virtual IPs, plus the nodes' own addresses unless
 * the segment carries only heartbeats.
 */
function addressesToProbe(cluster: Cluster, segment: NetworkSegment, assumed: string[]): string[] {
  const { nets } = segment;
  const prefixes = prefixesOf(cluster, segment);
  const behindRouter = addressesBehindRouter(cluster).map(({ address }) => address);
  const floating = floatingAddresses(cluster)
    .filter(({ net, prefix }) => nets.includes(net) && !behindRouter.includes(prefix.address))
    .map(({ prefix }) => prefix.address);
  const onLink = floating.filter((address) => prefixes.some((prefix) => prefixContains(prefix, address)));
  for (const address of floating) {
    if (!onLink.includes(address)) {
      assumed.push(
        `${address} is outside the subnets of its network, so the simulator assumes that clients can reach it whenever a node answers for it`,
      );
    }
  }
  const serves = cluster.nets.some(({ name, heartbeat }) => nets.includes(name) && heartbeat !== 'private');
  return [...onLink, ...(serves ? prefixes.map(({ address }) => address) : [])];
}

function usedAddresses(cluster: Cluster): Set<string> {
  const stationary = cluster.nodes.flatMap(({ nets }) => nets.flatMap(({ addresses }) => addresses));
  return new Set([
    ...stationary.map(({ address }) => address),
    ...floatingAddresses(cluster).map(({ prefix }) => prefix.address),
    ...pingTargetAddresses(cluster),
    ...arbiterHosts(cluster),
  ]);
}

/** Returns an unused address with its prefix length that the segment's nodes can reach, or null if there is none. */
function freeAddress(cluster: Cluster, segment: NetworkSegment, family: 4 | 6, used: Set<string>): string | null {
  const prefix = prefixesOf(cluster, segment).find((one) => one.family === family);
  if (!prefix) return null;
  if (isRoutedSegment(cluster, segment)) return remoteAddress(family, 9);
  const stem = prefix.address.replace(/[^.:]*$/, '');
  for (let last = 250; last > 0; last--) {
    const address = parseAddress(`${stem}${family === 4 ? last : last.toString(16)}`)?.address;
    if (address === undefined || used.has(address) || !prefixContains(prefix, address)) continue;
    if (whyNotHostAddress({ ...prefix, address }) !== null) continue;
    used.add(address);
    return `${address}/${prefix.prefixLength}`;
  }
  return null;
}

/**
 * Adds the arbiter to the topology as a simulated host on the central switch of its network. A tie-breaker is simulated
 * as etcd, because both are the same compare-and-swap register. A disk arbiter needs no host.
 */
function withArbiter(
  { cluster, wiring, file }: WhatIfSituation,
  used: Set<string>,
  targets: Record<string, string>,
  clients: Topology['clients'],
  add: (name: string, segment: NetworkSegment, addresses: string[]) => void,
  assumed: string[],
): { quorum?: unknown; arbiter?: string } {
  const hosts = arbiterHosts(cluster);
  if (hosts.length === 0) return {};
  if (!hasVotingArbiter(cluster)) {
    const home = nodesHostingArbiter(cluster)[0]!;
    return { quorum: quorumAt(file, ownAddresses(cluster, home)[0]!), arbiter: home };
  }
  const isNode = (host: string): boolean => nodeWithAddress(cluster, host) !== undefined;
  // Simulate the whole etcd cluster as one member. Prefer a member that does not run on a baton node, because it would
  // fail with that node.
  const address = hosts.find((host) => !isNode(host)) ?? hosts[0]!;
  if (hosts.some(isNode) && nodesHostingArbiter(cluster).length === 0) {
    assumed.push('the etcd arbiter is assumed to keep working even if the etcd members that run on cluster nodes fail');
  }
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
  const segmentForArbiter = public_ ?? wiring.segments[0]!;
  assumed.push(
    `the nodes are assumed to reach the arbiter (${address}) through ${isRoutedSegment(cluster, segmentForArbiter) ? 'the routers' : 'the switches'} of network ${segmentForArbiter.nets[0]!}`,
  );
  const free = freeAddress(cluster, segmentForArbiter, 4, used) ?? freeAddress(cluster, segmentForArbiter, 6, used);
  if (free !== null) {
    add(ARBITER, segmentForArbiter, [free]);
    return { quorum: quorumAt(file, free.split('/')[0]!), arbiter: ARBITER };
  }
  // The subnet has no free address, so an existing client also acts as the arbiter.
  const [host, guest] =
    Object.entries(clients).find(
      ([, client]) => client.switch === segmentForArbiter.hub && client.addresses.length > 0,
    ) ?? [];
  if (host === undefined) {
    throw new FaultError(
      `the simulator needs a free address on network ${segmentForArbiter.nets[0]!} for the arbiter, but the subnet has none`,
    );
  }
  return { quorum: quorumAt(file, guest!.addresses[0]!.split('/')[0]!), arbiter: host };
}

/** Returns the file's `quorum` section with the arbiter replaced by a single etcd at the given host. */
export function quorumAt({ quorum }: Record<string, unknown>, host: string): unknown {
  const endpoint = `http://${host.includes(':') ? `[${host}]` : host}:2379`;
  return { ...(quorum as Record<string, unknown>), arbiter: { etcd: { endpoints: [endpoint] } } };
}

function isOnLink(prefix: IpPrefix, address: string): boolean {
  const plain = parseAddress(address);
  return plain?.family === prefix.family && prefixContains(prefix, plain.address);
}

/** Models each fence agent as a device that cuts what the configuration specifies, or the power by default. */
function withFences(
  { cluster, file }: WhatIfSituation,
  assumed: string[],
): { fenceAgents?: FileOfFence[]; fences: Topology['fences'] } {
  if (cluster.fenceAgents.length === 0) return { fences: {} };
  const written = file['fenceAgents'] as FileOfFence[];
  const names = cluster.fenceAgents.map((_, i) => simulatedFenceDeviceName(i));
  const fencingAgents = cluster.fenceAgents.flatMap((agent, i) =>
    fenceAgentEffectOnAddresses(agent) === 'node' || agent.cuts === 'storage' ? [i] : [],
  );
  const who = fencingAgents.map((i) => names[i]!).join(', ');
  if (who !== '') {
    assumed.push(
      `the fence agents (${who}) are assumed to succeed within ${FENCE_TAKES_MS / 1000} s, and to cut ${cluster.fenceAgents.some(({ cuts }) => cuts) ? 'what their "cuts" setting specifies' : 'the power'}`,
    );
  }
  return {
    // Leave out the agents that only decide whether fencing may proceed and fence no node themselves. They are assumed
    // to let the next agent act.
    fenceAgents: fencingAgents.map((i) => {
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

export function simulatedFenceDeviceName(i: number): string {
  return `fence${i + 1}`;
}
