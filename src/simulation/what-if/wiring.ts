/**
 * Infers which switch each NIC is connected to. The `switches:` section of the configuration file takes precedence.
 * Otherwise, NICs that cannot reach each other are put on separate switches, and all other NICs of a network on one. If
 * a network has several switches, each has an uplink to a core switch with the clients, ping targets and arbiter.
 *
 *     clients, targets, arbiter            clients, targets, arbiter
 *              │                                     │
 *        ┌─────┴─────┐                         ┌─────┴─────┐
 *        │  public   │                   ┌─────┤   core    ├─────┐
 *        └─┬───────┬─┘                   │     └───────────┘     │
 *     all NICs of the network          left                    right
 *
 * A switch may carry several separate networks (VLANs). The simulator then uses one bridge per network. On a routed
 * network, the NICs without a `switches:` entry need not share any switch, so their bridge stands for the routers.
 */

import type { Cluster } from '../../base/cluster.js';
import { isRoutedNet } from '../../base/configured/routed.js';
import type { NodeStatus } from '../../core/status.js';

/** An entry of the connectivity matrix, such as that frames from `alpha/eth0` were received by `beta/eth0`. */
export type ConnectivityEntry = Pick<NodeStatus['nets'][number]['hearing'][number], 'from' | 'to'>;

/** A layer 2 segment: a set of NICs that can reach each other. */
export interface NetworkSegment {
  /** The configured networks on this segment. There are several if they share a standby NIC. */
  nets: string[];
  bridges: { bridge: string; switch: string; nics: string[] }[];
  /** The bridge to which the clients, ping targets and arbiter are connected. */
  hub: string;
}

export interface InferredWiring {
  segments: NetworkSegment[];
  /**
   * Maps each switch to its bridges, its networks and the NICs that are connected to it, such as `alpha.eth0`. An entry
   * with `isRouters` stands for all routers of a routed network, and is not a component that can fail.
   */
  switches: Record<string, { bridges: string[]; nics: string[]; nets: string[]; isRouters?: true }>;
  /** Maps each uplink, such as `left-core`, to the cables between bridges that model it. */
  trunks: Record<string, string[]>;
  /** Descriptions of the assumptions that were made where information was missing. */
  assumed: string[];
}

const CORE = 'core';

export function inferWiring(cluster: Cluster, connectivity: readonly ConnectivityEntry[] = []): InferredWiring {
  const assumed: string[] = [];
  const laid = segmentsOf(cluster).map((nets) => ({
    nets,
    places: assignSwitches(cluster, nets, connectivity, assumed),
  }));
  const carriers = new Map<string, number>();
  for (const { places } of laid) for (const name of places.keys()) carriers.set(name, (carriers.get(name) ?? 0) + 1);
  const core = freeName(CORE, [...carriers.keys()]);
  const trunked = laid.filter(({ places }) => places.size > 1).length;
  const wiring: InferredWiring = { segments: [], switches: {}, trunks: {}, assumed };
  for (const { nets, places } of laid) {
    const bridges = [...places].map(([name, nics]) => ({
      bridge: carriers.get(name)! > 1 ? `${name}/${nets[0]!}` : name,
      switch: name,
      nics,
    }));
    const routers = isRoutedNet(cluster, nets[0]!)
      ? bridges.find((one) => cluster.switches?.[one.switch] === undefined)
      : undefined;
    const center = bridges.length === 1 ? bridges[0] : routers;
    const hub = center?.bridge ?? (trunked > 1 ? `${core}/${nets[0]!}` : core);
    wiring.segments.push({ nets, bridges, hub });
    for (const bridge of bridges) {
      const known = (wiring.switches[bridge.switch] ??= { bridges: [], nics: [], nets: [] });
      known.bridges.push(bridge.bridge);
      known.nics.push(...bridge.nics);
      known.nets.push(...nets);
      if (bridge === routers) known.isRouters = true;
      if (bridge.bridge !== hub) (wiring.trunks[`${bridge.switch}-${core}`] ??= []).push(`${bridge.bridge}-${hub}`);
    }
  }
  const uplinks = Object.keys(wiring.trunks);
  if (uplinks.length > 0) {
    assumed.push(
      `on a network with several switches, each switch is assumed to reach the clients and ping targets through one uplink (${uplinks.join(', ')})`,
    );
  }
  return wiring;
}

/**
 * Groups networks into segments. Networks that share a standby NIC are one segment, because only the configuration file
 * distinguishes them.
 */
function segmentsOf(cluster: Cluster): string[][] {
  const segments = cluster.nets.map(({ name }) => [name]);
  for (const { nets } of cluster.nodes) {
    for (const nodeNet of nets) {
      for (const other of nets) {
        if (nodeNet !== other && nodeNet.standby.some((nic) => other.standby.includes(nic))) {
          merge(segments, nodeNet.net, other.net);
        }
      }
    }
  }
  return segments;
}

export function merge(groups: string[][], first: string, second: string): void {
  const into = groups.find((group) => group.includes(first))!;
  const from = groups.find((group) => group.includes(second))!;
  if (into === from) return;
  into.push(...from);
  groups.splice(groups.indexOf(from), 1);
}

/** Maps each switch to the NICs of this segment that are connected to it. */
function assignSwitches(
  cluster: Cluster,
  nets: readonly string[],
  connectivity: readonly ConnectivityEntry[],
  assumed: string[],
): Map<string, string[]> {
  const hints = Object.entries(cluster.switches ?? {});
  const places = new Map<string, string[]>();
  const put = (name: string, nic: string): void => void places.getOrInsert(name, []).push(nic);
  const silent: string[] = [];
  for (const nic of nicsOnNets(cluster, nets)) {
    const hint = hints.find(([, nics]) => nics.includes(nic));
    if (hint) put(hint[0], nic);
    else silent.push(nic);
  }
  if (silent.length === 0) return places;
  const taken = hints.map(([name]) => name);
  if (isRoutedNet(cluster, nets[0]!)) {
    assumed.push(
      `${silent.join(', ')} ${silent.length === 1 ? 'is' : 'are'} assumed to reach the routers of network ${nets[0]!} without a shared switch, because the configuration file has no "switches" entry for ${silent.length === 1 ? 'it' : 'them'}`,
    );
    return places.set(freeName(nets[0]!, taken), silent);
  }
  const groups = connectedGroups(silent, connectivity);
  groups.forEach((group, i) => {
    const name = freeName(groups.length > 1 ? `${nets[0]!}${i + 1}` : nets[0]!, taken);
    for (const nic of group) put(name, nic);
  });
  const where = groups.length > 1 ? `${groups.length} switches, judging by the connectivity matrix` : 'one switch';
  assumed.push(
    `${silent.join(', ')} ${silent.length === 1 ? 'is' : 'are'} assumed to be connected to ${where} (${[...places.keys()].filter((name) => !taken.includes(name)).join(', ')}), because the configuration file has no "switches" entry for ${silent.length === 1 ? 'it' : 'them'}`,
  );
  return places;
}

/** Returns the names of the switches that can fail. */
export function failableSwitches({ switches }: InferredWiring): string[] {
  return Object.keys(switches).filter((name) => !switches[name]!.isRouters);
}

/** Returns the addresses of the networks' ping targets, including those that only one node has. */
export function pingTargetAddresses(cluster: Cluster, nets = cluster.nets.map(({ name }) => name)): string[] {
  const shared = cluster.nets.filter(({ name }) => nets.includes(name));
  const own = cluster.nodes.flatMap((node) => node.nets.filter(({ net }) => nets.includes(net)));
  return [...new Set([...shared, ...own].flatMap(({ targets = [] }) => targets.map(({ address }) => address)))];
}

export function nicsOnNets(cluster: Cluster, nets: readonly string[]): string[] {
  const nics = cluster.nodes.flatMap(({ name, nets: own }) =>
    own
      .filter(({ net }) => nets.includes(net))
      .flatMap(({ primary, standby }) => [primary, ...standby])
      .map((nic) => `${name}.${nic}`),
  );
  return [...new Set(nics)];
}

/**
 * Groups the NICs that reach each other in either direction. A NIC with no connectivity at all reveals nothing about
 * its switch.
 */
function connectedGroups(nics: readonly string[], connectivity: readonly ConnectivityEntry[]): string[][] {
  const pairs = connectivity.map(({ from, to }) => [from.replace('/', '.'), to.replace('/', '.')] as const);
  const connected = nics.filter((nic) => pairs.some((pair) => pair.includes(nic)));
  const groups = connected.map((nic) => [nic]);
  for (const [from, to] of pairs) if (connected.includes(from) && connected.includes(to)) merge(groups, from, to);
  if (groups.length < 2) return [[...nics]];
  groups[0]!.push(...nics.filter((nic) => !connected.includes(nic)));
  return groups;
}

export function freeName(name: string, taken: readonly string[]): string {
  for (let i = 0; ; i++) {
    const candidate = i === 0 ? name : `${name}-${i}`;
    if (!taken.includes(candidate)) return candidate;
  }
}

/** Returns the physical NIC of an interface, such as `alpha.eth0` for the VLAN `alpha.eth0.20`. */
export function cardOf(nic: string): string {
  return nic.split('.').slice(0, 2).join('.');
}
