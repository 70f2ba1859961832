/**
 * Describes a cluster as it is now, or as its configuration file defines it. It is plain data because it is sent to
 * worker processes.
 */

import { createHash } from 'node:crypto';
import type { Cluster, Package } from '../../base/cluster.js';
import { parseClusterFile } from '../../config/parse.js';
import { parseConfigYaml } from '../../config/reading/yaml-reader.js';
import { findSharedSwitches, type SharedSwitch } from '../../core/reporting/shared-switch.js';
import type { NicCondition, NodeStatus, PackageStatus } from '../../core/status.js';
import type { ReadinessTest } from '../../core/wire/health-flags.js';
import type { KnownPort } from '../../render/bond-ports.js';
import { modelBondPorts } from './bonds.js';
import { inferWiringOfCards } from './shared-cards.js';
import type { InferredWiring } from './wiring.js';

export interface FailingCheck {
  node: string;
  package: string;
  /** The number of the check within its package, from 1. */
  nth: number;
  /**
   * The kind of health check. A `leader` check passes only on the service's own leader, so it is normal for it to fail
   * on every replica.
   */
  kind: 'optional' | 'required' | 'leader' | 'weighted';
  /** It is set for a weighted check that has never passed on the node, and is therefore no evidence of an outage. */
  isUnverified?: true;
}

/** The ways in which a cluster differs from a healthy one on which no operator command has been run. */
export interface DeviationsFromHealthyCluster {
  /** The current coordinator. If it is null, any node may be elected. */
  coordinator: string | null;
  /**
   * The nodes that went offline (`lost`) and that stopped cleanly (`left`). Each list is in chronological order,
   * because every loss changed the voters.
   */
  lost: string[];
  left: string[];
  /** The nodes that an operator has stopped. */
  halted: string[];
  /** Maps each NIC that is down, such as `alpha.eth0`, to the reason, such as `carrier` or `silent`. */
  nics: Record<string, string>;
  locked: { node: string; nic: string }[];
  /** The commands that recreate the package locks, node locks and maintenance mode. It is absent if there are none. */
  stilled?: string[][];
  /** The networks whose addresses are on a standby NIC, which `nic` names. */
  carried: { node: string; net: string; nic: string }[];
  /** Maps each package to its active node. */
  holders: Record<string, string>;
  /**
   * The packages that an operator has stopped (`stopped`), and the packages that may not start automatically
   * (`disabled`).
   */
  stopped: string[];
  disabled: string[];
  /** The health checks that are failing. For each package, a node reports only the most important one. */
  failingChecks: FailingCheck[];
  /** The nodes from which a package is banned, because one of its programs has failed there. */
  bans: { node: string; package: string }[];
  /** The number of failovers of each package that count toward `stopAfterMoves`. */
  failovers: Record<string, number>;
  arbiterDead: boolean;
  /** It is set if the commands of a provider address are failing or rate limited. */
  providerFailing?: true;
  /** The failing readiness tests of each node that has any. */
  failedTests?: Record<string, ReadinessTest[]>;
}

export interface WhatIfSituation {
  /** The source of the state: `live` for the status of the daemon on `node`, or `file` for the configuration alone. */
  from: 'live' | 'file';
  node: string | null;
  /** The content of the configuration file as written. */
  file: Record<string, unknown>;
  /** The SHA-256 digest of the file's text. */
  fileDigest: string;
  cluster: Cluster;
  wiring: InferredWiring;
  /** The nodes of the packages whose planned moves are not relayed, according to the status. */
  noRelays?: string[];
  /** The redundant interfaces that are on one switch, according to LLDP. Only a daemon's status has them. */
  sharedSwitches?: SharedSwitch[];
  /** The ports of the nodes' bonds. Only a daemon's status has them. */
  bondPorts?: KnownPort[];
  deviations: DeviationsFromHealthyCluster;
}

const HEALTHY_CONDITION: DeviationsFromHealthyCluster = {
  coordinator: null,
  lost: [],
  left: [],
  halted: [],
  nics: {},
  locked: [],
  carried: [],
  holders: {},
  stopped: [],
  disabled: [],
  failingChecks: [],
  bans: [],
  failovers: {},
  arbiterDead: false,
};

/**
 * Builds the input of a what-if analysis from a configuration file alone. Throws a `ClusterFileError` if the file is
 * invalid or uses features that this version lacks.
 */
export function whatIfInputFromConfig(text: string, path: string): WhatIfSituation {
  const { cluster } = parseClusterFile(text, path);

  return {
    from: 'file',
    node: null,
    file: parseConfigYaml(text).value as Record<string, unknown>,
    fileDigest: createHash('sha256').update(text).digest('hex'),
    cluster,
    wiring: inferWiringOfCards(cluster),
    deviations: { ...HEALTHY_CONDITION, failingChecks: cluster.packages.flatMap(assumedReplicas) },
  };
}

/**
 * Returns the nodes that are assumed to fail the package's leader check because they are replicas. A configuration file
 * does not say which node is the service's leader, so the package's first node is assumed to be.
 */
function assumedReplicas({ name, nodes, checks = [] }: Package): FailingCheck[] {
  const nth = checks.findIndex(({ leader }) => leader) + 1;
  return nth === 0 ? [] : nodes.slice(1).map((node) => ({ node, package: name, nth, kind: 'leader' }));
}

/**
 * Builds the input of a what-if analysis from a daemon's status. `text` is the configuration file that the daemon runs.
 * Throws a `ClusterFileError` if it is invalid.
 */
export function whatIfInputFromStatus(text: string, path: string, status: NodeStatus): WhatIfSituation {
  const configured = whatIfInputFromConfig(text, path);
  const bondPorts = modelBondPorts(status);
  const hearing = status.nets.flatMap((net) => net.hearing);
  const unrelayed = status.packages.flatMap(({ name, moveFallback }) => (moveFallback === undefined ? [] : [name]));
  const noRelays = configured.cluster.packages.flatMap(({ name, nodes }) => (unrelayed.includes(name) ? nodes : []));
  return {
    ...configured,
    from: 'live',
    node: status.node,
    wiring: inferWiringOfCards(configured.cluster, hearing, bondPorts),
    ...(noRelays.length > 0 && { noRelays: [...new Set(noRelays)] }),
    sharedSwitches: findSharedSwitches(configured.cluster, status),
    bondPorts,
    deviations: conditionFromStatus(configured.cluster, status),
  };
}

function conditionFromStatus(cluster: Cluster, status: NodeStatus): DeviationsFromHealthyCluster {
  const { node, peers, packages, membership, halted } = status;
  const inOrder = [...peers].sort((a, b) => a.since - b.since);
  const having = (health: (typeof peers)[number]['health'][]): string[] =>
    inOrder.filter((peer) => health.includes(peer.health)).map((peer) => peer.node);
  const lost = having(['lost', 'unheard']);
  const left = having(['left']);
  const mute = [...lost, ...left];
  const failedTests = membership?.failedTests;
  const failed = Object.values(failedTests ?? {}).flat();
  const stilled = (status.locks ?? []).map(({ what, name }) => [what, 'lock', name]);
  if (status.maintenance) stilled.push(['cluster', 'halt', '--keep-packages']);
  return {
    coordinator: membership?.coordinator ?? null,
    lost,
    left,
    halted: halted.filter((name) => !mute.includes(name)),
    nics: {
      ...deadNics(node, Object.fromEntries(status.nics.map((nic) => [nic.name, nic]))),
      ...Object.assign(
        {},
        ...peers.filter((peer) => !mute.includes(peer.node)).map((peer) => deadNics(peer.node, peer.nicHealth ?? {})),
      ),
    } as Record<string, string>,
    locked: status.nics.filter(({ locked }) => locked !== undefined).map(({ name }) => ({ node, nic: name })),
    ...(stilled.length > 0 && { stilled }),
    carried: status.nets.flatMap(({ name, carrier }) => {
      const own = cluster.nodes.find((one) => one.name === node)?.nets.find(({ net }) => net === name);
      return carrier === undefined || own === undefined || carrier === own.primary
        ? []
        : [{ node, net: name, nic: carrier }];
    }),
    holders: Object.fromEntries(
      packages.flatMap((pkg) => (pkg.node !== null && pkg.state !== 'halted' ? [[pkg.name, pkg.node]] : [])),
    ),
    // If the cluster has quorum, a package that is still assigned to an offline node must have been stopped by an
    // operator, because it would otherwise have failed over.
    stopped: packages
      .filter(
        ({ state, node: holder }) =>
          state === 'halted' && holder !== null && (membership?.quorum === true || !mute.includes(holder)),
      )
      .map(({ name }) => name),
    disabled: packages
      .filter(({ name, enabled }) => !enabled && cluster.packages.find((pkg) => pkg.name === name)?.enabled === true)
      .map(({ name }) => name),
    failingChecks: packages.flatMap((pkg) => [...failingChecksOf(pkg), ...failingWeightedChecksOf(pkg)]),
    bans: packages.flatMap(({ name, barred = [] }) =>
      barred.filter((at) => !mute.includes(at)).map((at) => ({ node: at, package: name })),
    ),
    failovers: Object.fromEntries(packages.flatMap(({ name, failovers }) => (failovers ? [[name, failovers]] : []))),
    ...(failedTests && { failedTests }),
    arbiterDead: failed.includes('arbiter') || status.alarms.some(({ what }) => what === 'arbiter-unreachable'),
    ...((failed.includes('provider') || packages.some(isProviderFailing)) && { providerFailing: true }),
  };
}

function isProviderFailing({ provider }: PackageStatus): boolean {
  return provider?.state === 'unverified' || provider?.addresses.some(({ error }) => error !== undefined) === true;
}

function failingChecksOf({ name, checks = {} }: PackageStatus): FailingCheck[] {
  return Object.entries(checks).flatMap(([node, { number, isRequired, isReplica }]): FailingCheck[] => {
    const kind = isReplica ? 'leader' : isRequired ? 'required' : 'optional';
    return number === undefined ? [] : [{ node, package: name, nth: number, kind }];
  });
}

function failingWeightedChecksOf({ name, priorities = {} }: PackageStatus): FailingCheck[] {
  return Object.entries(priorities).flatMap(([node, { failing, isServiceUnverified }]) =>
    failing.map(({ number }): FailingCheck => ({
      node,
      package: name,
      nth: number,
      kind: 'weighted',
      ...(isServiceUnverified && { isUnverified: true }),
    })),
  );
}

/** Returns the node's NICs that are down. `nics` maps each NIC to its reported health, such as `down carrier`. */
function deadNics(node: string, nics: Record<string, NicCondition>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(nics).flatMap(([nic, { health, reason }]) =>
      health === 'down' ? [[`${node}.${nic}`, reason ?? 'silent']] : [],
    ),
  );
}
