/** Lists the components of a cluster that can fail, each with its failure modes. */

import type { Cluster, Package } from '../../base/cluster.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import { testsService } from '../../core/placement/candidates/priorities.js';
import { packagesUsingProvider, runsRoutingDaemon } from './routing.js';
import type { WhatIfSituation } from './situation.js';
import { arbiterKind } from './user-faults.js';
import { failableSwitches, pingTargetAddresses } from './wiring.js';

export interface FailableComponent {
  /** The kind of component. A `card` is a physical NIC that several VLAN interfaces share. */
  kind:
    | 'NIC'
    | 'card'
    | 'switch'
    | 'trunk'
    | 'net'
    | 'node'
    | 'daemon'
    | 'arbiter'
    | 'target'
    | 'serial line'
    | 'routing daemon'
    | 'provider'
    | 'service';
  /** The name of the component, such as `alpha.eth0`, `left` or `alpha`. */
  name: string;
  /** The node that the component belongs to. */
  node?: string;
  /** The failure modes, each a list of simultaneous faults. Double faults use only the first mode. */
  ways: string[][];
}

/** Returns the components that can fail, leaving out any that are already down. */
export function listComponents(situation: WhatIfSituation): FailableComponent[] {
  const { cluster, wiring, deviations } = situation;
  const silent = [...deviations.lost, ...deviations.left];
  const living = cluster.nodes.filter(({ name }) => !silent.includes(name));
  const ofNodes = living.flatMap(({ name: node }): FailableComponent[] => [
    { kind: 'node', name: node, ways: [[`power-off ${node}`]] },
    { kind: 'daemon', name: node, node, ways: [[`kill ${node}`], [`freeze ${node}`], [`stop ${node}`]] },
  ]);
  const nics = living.map(({ name: node }) => ({
    node,
    well: nicsOf(cluster, node).filter((nic) => !(nic in deviations.nics)),
  }));
  const trunks = Object.keys(wiring.trunks);
  const targets = pingTargetAddresses(cluster);
  const hasArbiter = arbiterKind(cluster) !== null && !deviations.arbiterDead;
  const parts: FailableComponent[] = [
    ...failableSwitches(wiring).map((name): FailableComponent => ({
      kind: 'switch',
      name,
      ways: [[`switch-off ${name}`], [`switch-mute ${name}`]],
    })),
    ...trunks.map((name): FailableComponent => ({ kind: 'trunk', name, ways: [[`trunk ${name}`]] })),
    ...privateNetComponents(situation),
    ...nics.flatMap(({ node, well }) => well.map((nic) => nicComponent(node, nic))),
    ...nics.flatMap(({ node, well }) => sharedCardComponents(node, well)),
    ...ofNodes,
    ...living
      .filter(({ name }) => runsRoutingDaemon(cluster, name))
      .map(({ name }): FailableComponent => ({
        kind: 'routing daemon',
        name,
        node: name,
        ways: [[`bgp-off ${name}`]],
      })),
    ...targets.map((name): FailableComponent => ({ kind: 'target', name, ways: [[`client-off ${name}`]] })),
  ];
  if (hasArbiter) {
    parts.push({ kind: 'arbiter', name: arbiterKind(cluster)!, ways: [['arbiter-off'], ['arbiter-freeze']] });
  }
  if (cluster.nodes.some(({ serial }) => serial)) {
    parts.push({ kind: 'serial line', name: 'serial line', ways: [['serial-cut']] });
  }
  if (packagesUsingProvider(cluster).length > 0 && !deviations.providerFailing) {
    parts.push({ kind: 'provider', name: 'API', ways: [['provider-fail'], ['provider-throttle 60s']] });
  }
  return parts;
}

/**
 * Returns the service of each package on its active node, if a health check or the monitor of a program would notice its failure.
 * `holders` maps each running package to its node.
 */
export function listServiceComponents({ packages }: Cluster, holders: Record<string, string>): FailableComponent[] {
  return packages.flatMap((pkg): FailableComponent[] => {
    const node = holders[pkg.name];
    const ways = node === undefined ? [] : serviceFailures(pkg, node);
    return ways.length === 0 ? [] : [{ kind: 'service', name: pkg.name, node: node!, ways }];
  });
}

function serviceFailures(pkg: Package, node: string): string[][] {
  const { name, checks = [] } = pkg;
  const stop = `service-off ${node} ${name}`;
  // A check of a file or an interface would keep passing, so it must not hasten the failover.
  const failing = checks.flatMap((check, i) => (testsService(check, node) ? `${stop} ${i + 1}` : []));
  const stops = failing.length === 0 ? [] : [failing.length === checks.length ? [stop] : failing];
  const crashes = programsInStartOrder(pkg).flatMap(({ kind, commands, isRouting, hostname }, i) => {
    const isWatched = kind === 'service' || commands.monitor !== undefined;
    return isWatched && !isRouting && hostname === undefined ? [[`program-die ${node} ${name} ${i + 1}`]] : [];
  });
  return [...stops, ...crashes];
}

function nicComponent(node: string, nic: string): FailableComponent {
  return {
    kind: 'NIC',
    name: nic,
    node,
    ways: [[`drop both ${nic}`], [`cut ${nic}`], [`drop in ${nic}`], [`drop out ${nic}`]],
  };
}

/** Returns the physical NIC of an interface, such as `eth0` for the VLAN `eth0.20`. */
export function physicalNicName(nic: string): string {
  return nic.split('.')[0]!;
}

/** Returns the physical NICs that several of these interfaces share. `nics` has names such as `alpha.eth0.20`. */
function sharedCardComponents(node: string, nics: readonly string[]): FailableComponent[] {
  const cards = Map.groupBy(nics, (nic) => `${node}.${physicalNicName(nic.slice(node.length + 1))}`);
  return [...cards]
    .filter(([, shared]) => shared.length > 1)
    .map(([name, shared]) => ({
      kind: 'card',
      name,
      node,
      ways: [shared.map((nic) => `drop both ${nic}`), shared.map((nic) => `cut ${nic}`)],
    }));
}

function nicsOf(cluster: Cluster, node: string): string[] {
  const nets = cluster.nodes.find(({ name }) => name === node)?.nets ?? [];
  return [...new Set(nets.flatMap(({ primary, standby }) => [primary, ...standby]))].map((nic) => `${node}.${nic}`);
}

/** Returns each private network as one component, unless it is equivalent to a single switch. */
function privateNetComponents({ cluster, wiring }: WhatIfSituation): FailableComponent[] {
  return cluster.nets.flatMap(({ name, heartbeat }): FailableComponent[] => {
    const segment = wiring.segments.find(({ nets }) => nets.includes(name));
    if (heartbeat !== 'private' || segment === undefined) return [];
    const [only] = segment.bridges;
    const { bridges, isRouters } = wiring.switches[only!.switch]!;
    if (segment.bridges.length === 1 && bridges.length === 1 && !isRouters) return [];
    return [
      { kind: 'net', name, ways: [segment.bridges.flatMap(({ nics }) => nics).map((nic) => `drop both ${nic}`)] },
    ];
  });
}
