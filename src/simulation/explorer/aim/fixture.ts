/**
 * Builds the simulated cluster for a fault injection strategy. The cluster is as small as possible, and the strategy
 * chooses every detail.
 */

import { scenarioSchema } from '../../../../drivers/scenario/scenario.js';
import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import type { Injection } from '../injection.js';
import type { InjectionSchedule } from '../schedule.js';
import { addStorageNetToConfig, addStorageNetToTopology } from '../storage-network.js';
import type { GeneratedCluster } from '../topology.js';

const NODES = ['alpha', 'beta', 'gamma', 'delta', 'epsilon', 'zeta', 'eta', 'theta'];
export const ROUTER_ADDRESS = '10.77.0.254';
/**
 * The `flapMax` setting (the limit on failbacks to a primary NIC). It is so high that no alarm about a flapping
 * interface remains at the end of a run.
 */
const FLAP_MAX = 1000;

export interface StrategyClusterSpec {
  nodes: number;
  /** Whether each node has a second NIC in the public network, connected to a separate switch. */
  standby?: boolean;
  /** The number of private heartbeat networks. */
  privates?: number;
  arbiter?: 'etcd' | 'disk';
  /** Whether the last node also runs a tie-breaker. It excludes `arbiter`. */
  hasTieBreakerOnNode?: boolean;
  /** Whether etcd is on a dedicated network that carries nothing else. */
  beside?: boolean;
  /** Extra keys for the `quorum` section, if there is an arbiter. */
  quorum?: Record<string, unknown>;
  /** Whether the router is a ping target of the public network. */
  target?: boolean;
  /** Extra configuration keys for the public network. */
  net?: Record<string, unknown>;
  timing?: unknown;
  /** Maps each package name to its `addresses` and any extra configuration keys. */
  packages?: Record<string, { addresses: unknown[] } & Record<string, unknown>>;
  /** The clients that are added to the default ones, or replace them. */
  clients?: Record<string, unknown>;
  /** Extra keys for the topology. */
  topology?: Record<string, unknown>;
  /** Extra top-level keys for the configuration file. */
  file?: Record<string, unknown>;
  /** Extra top-level keys for the scenario, such as `differs` and `later`, which give nodes other configuration files. */
  story?: Record<string, unknown>;
}

export interface GeneratedClusterAndSchedule {
  generated: GeneratedCluster;
  schedule: InjectionSchedule;
}

/** A strategy: a description of what it tests, and a function that generates the cluster and schedule. */
export interface FaultInjectionStrategy {
  tries: string;
  /**
   * Marks a strategy that was added later. It selects its seeds with its own random stream, so that the seeds of older
   * strategies stay the same.
   */
  isLater?: true;
  /** Marks a strategy that runs only if `--aim` names it, and so changes no seed of the default mix. */
  isByNameOnly?: true;
  /** The share of the default mix that the strategy takes first. All other seeds stay the same. */
  share?: number;
  draw: (random: Random) => GeneratedClusterAndSchedule;
}

/**
 * Timing settings in which elections are short compared with leases. Old leases are then still valid after an election,
 * which gives bugs time to show.
 */
export const FAST_ELECTION_TIMING = { poll: '600ms', heartbeat: '50ms', nodeTimeout: '1s', margin: '30ms' };
export const LEASE_MS: Ms = 970;
/** The time by which a cluster with this timing has a coordinator and runs its packages. */
export const CLUSTER_FORMED_BY_MS: Ms = 700;
/** The time of the first fault. Earlier package moves have completed by then. */
export const FIRST_INJECTION_MS: Ms = 1400;
/** The duration of a fault that is healed only in the final recovery phase. */
export const FAULT_DURATION_UNTIL_RECOVERY_MS: Ms = Infinity;

export const TWO_PACKAGES = { web: { addresses: ['10.77.0.100', 'fd77::100'] }, mail: { addresses: ['10.77.0.110'] } };
export const ONE_PACKAGE = { web: { addresses: ['10.77.0.100'] } };

export function buildClusterFromSpec(name: string, fixture: StrategyClusterSpec): GeneratedCluster {
  const nodes = NODES.slice(0, fixture.nodes);
  const privates = fixture.privates ?? 0;
  const colours = ['blue', 'green', 'red'].slice(0, privates);
  const switches = ['left', ...(fixture.standby ? ['right'] : []), ...colours];
  const nicsOf = (): Record<string, string> => ({
    eth0: 'left',
    ...(fixture.standby && { eth1: 'right' }),
    ...Object.fromEntries(colours.map((to, i) => [`hb${i}`, to])),
  });
  const packages = fixture.packages ?? ONE_PACKAGE;
  const nics = Object.fromEntries(nodes.map((node) => [node, nicsOf()]));
  const storage = fixture.beside ? addStorageNetToTopology(switches, nics) : null;
  const cluster = {
    timing: fixture.timing ?? FAST_ELECTION_TIMING,
    nets: netsOf(fixture, privates),
    nodes: Object.fromEntries(nodes.map((node, n) => [node, entryOf(n + 1, fixture, privates)])),
    ...((fixture.arbiter || fixture.hasTieBreakerOnNode) && { quorum: quorumOf(fixture) }),
    packages: packagesOf(packages, nodes),
    ...fixture.file,
  };
  const scenario = scenarioSchema.parse({
    title: `explorer strategy ${name}`,
    topology: {
      switches: storage?.switches ?? switches,
      trunks: fixture.standby ? ['left-right'] : [],
      nodes: storage?.nodes ?? nics,
      clients: {
        router: { switch: 'left', addresses: [`${ROUTER_ADDRESS}/24`] },
        ...(fixture.arbiter && { etcd: storage?.etcd ?? { switch: 'left', addresses: ['10.77.0.9/24'] } }),
        ...fixture.clients,
      },
      ...(fixture.arbiter === 'etcd' && { arbiter: 'etcd' }),
      ...(fixture.hasTieBreakerOnNode && { arbiter: nodes.at(-1) }),
      ...fixture.topology,
    },
    cluster: storage ? addStorageNetToConfig(cluster) : cluster,
    ...fixture.story,
    steps: [{ at: '0s', say: 'begin' }],
    until: '1m',
  });
  return {
    scenario: { ...scenario, name: `aim-${name}` },
    nodes,
    nics: nodes.flatMap((node) => Object.keys(nicsOf()).map((nic) => `${node}.${nic}`)),
    switches,
    packages: Object.keys(packages),
    addresses: Object.values(packages).flatMap(({ addresses }) => addresses.map(addressText)),
    hasArbiter: fixture.arbiter !== undefined,
    hasLine: false,
    hasDisk: fixture.arbiter === 'disk',
    mayLose: Math.ceil((nodes.length + (fixture.arbiter ? 1 : 0)) / 2) - 1,
  };
}

/** Makes the kernels refuse relays in half of the seeds, so that planned moves of addresses are also tested without them. */
export function sometimesWithoutRelays(random: Random, spec: StrategyClusterSpec): StrategyClusterSpec {
  if (random.stream('relays').unit() < 0.5) return spec;
  return { ...spec, topology: { ...spec.topology, noRelays: NODES.slice(0, spec.nodes) } };
}

function addressText(address: unknown): string {
  return typeof address === 'string' ? address : (address as { address: string }).address;
}

function netsOf({ target, net }: StrategyClusterSpec, privates: number): Record<string, unknown> {
  const limits = { upDelay: '500ms', flapMax: FLAP_MAX };
  return {
    public: { heartbeat: 'public', ...limits, ...(target && { targets: [ROUTER_ADDRESS] }), ...net },
    ...Object.fromEntries(
      Array.from({ length: privates }, (_, i) => [`private${i}`, { heartbeat: 'private', ...limits }]),
    ),
  };
}

function entryOf(n: number, { standby }: StrategyClusterSpec, privates: number): Record<string, unknown> {
  const entry: Record<string, unknown> = {
    public: {
      primary: 'eth0',
      ...(standby && { standby: ['eth1'] }),
      address: [`10.77.0.${n}/24`, `fd77::${n}/64`],
    },
  };
  for (let i = 0; i < privates; i++) entry[`private${i}`] = { primary: `hb${i}`, address: `10.${78 + i}.0.${n}/24` };
  return entry;
}

function quorumOf({ arbiter, hasTieBreakerOnNode, nodes, quorum }: StrategyClusterSpec): Record<string, unknown> {
  const kind = arbiter === 'disk' ? { disk: '/dev/shared' } : { etcd: { endpoints: ['http://10.77.0.9:2379'] } };
  return {
    arbiter: hasTieBreakerOnNode ? { baton: { address: `10.77.0.${nodes}` } } : kind,
    startWait: '200ms',
    ...quorum,
  };
}

function packagesOf(
  packages: NonNullable<StrategyClusterSpec['packages']>,
  nodes: readonly string[],
): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(packages).map(([name, { addresses, ...more }]) => {
      const resources = addresses.map((address) =>
        typeof address === 'string' ? { address, net: 'public' } : { net: 'public', ...(address as object) },
      );
      return [name, { nodes, resources, ...more }];
    }),
  );
}

export const NO_PROCESS_PAUSES = { chance: 0, maxMs: 0 };

/** Builds a schedule from the given injections, sorted by time. */
export function buildSchedule(injections: Injection[], more: Partial<InjectionSchedule> = {}): InjectionSchedule {
  const sorted = [...injections].sort((a, b) => a.at - b.at);
  return {
    isMild: false,
    injections: sorted,
    endsAt: Math.max(FIRST_INJECTION_MS, ...sorted.map(({ at }) => at)) + 1700,
    pauses: { effect: NO_PROCESS_PAUSES, gate: NO_PROCESS_PAUSES },
    healsAll: true,
    startsTogether: true,
    driftPpm: {},
    ...more,
  };
}
