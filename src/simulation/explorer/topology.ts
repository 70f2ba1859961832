/** Generates a cluster and its wiring for the explorer, which is everything that a seed decides except the injections. */

import { stringify } from 'yaml';
import { scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';
import { Random } from '../../../drivers/simulator/random.js';
import type { Cluster } from '../../base/cluster.js';
import { parseCluster } from '../../config/parse.js';
import { generateConfig } from './cluster-file.js';
import { addHostRoutes } from './host-routes.js';
import { chance, pick, pickWeighted } from './sampling.js';
import { addStorageNetToConfig, addStorageNetToTopology } from './storage-network.js';
import {
  generateWiring,
  ETCD_ADDRESSES,
  GUEST_ADDRESSES,
  ROUTER_ADDRESSES,
  SECOND_PING_TARGET_ADDRESSES,
  type GeneratedWiring,
} from './wiring.js';

export { chance, pick, shuffled } from './sampling.js';

const NODES = ['alpha', 'beta', 'gamma', 'delta', 'epsilon', 'zeta', 'eta', 'theta'];
/** The weights of the cluster sizes. Small clusters are favored because they are cheap to simulate and expose most bugs. */
const SIZES = [
  [2, 1],
  [34, 2],
  [36, 3],
  [13, 4],
  [11, 5],
  [2, 6],
  [1, 7],
  [1, 8],
] as const;
/** The number of attempts to generate a configuration file that the parser accepts. */
const TRIES = 50;
const DRAIN_SHARE = 0.08;

export interface GeneratedCluster {
  scenario: Scenario;
  nodes: string[];
  /** The name of each NIC that heartbeats may use, such as `alpha.eth0`. */
  nics: string[];
  switches: string[];
  packages: string[];
  addresses: string[];
  hasArbiter: boolean;
  /** Whether a serial line connects the two nodes. */
  hasLine: boolean;
  /** Whether the arbiter is a shared disk. */
  hasDisk: boolean;
  /** The number of voters whose storage may be lost in turn while the others remain a majority. */
  mayLose: number;
}

/**
 * Generates the cluster for a seed. Each detail has its own random stream, so that adding a detail does not change the
 * others.
 */
export function generateCluster(seed: number): GeneratedCluster {
  for (let n = 0; n < TRIES; n++) {
    const generated = generateCandidate(seed, new Random(seed).stream(`topology ${n}`));
    if (isValid(generated.scenario)) return generated;
  }
  throw new Error(`seed ${seed} did not generate a valid configuration file`);
}

/** Parses the scenario's configuration file and the later file that may replace it. */
export function parseScenarioConfigs({ cluster, later }: Pick<Scenario, 'cluster' | 'later'>): Cluster[] {
  const file = { cluster: 'drill', key: '/k', ...cluster };
  return [file, { ...file, ...later }].map((one) => parseCluster(stringify(one), 'generated'));
}

function isValid(scenario: Scenario): boolean {
  try {
    parseScenarioConfigs(scenario);
    return true;
  } catch {
    return false;
  }
}

function generateCandidate(seed: number, random: Random): GeneratedCluster {
  const nodes = NODES.slice(0, pickWeighted(random.stream('size'), SIZES));
  const wiring = generateWiring(random.stream('wiring'), nodes);
  const { file, later, fences, arbiter, hasLine, addresses } = generateConfig(random.stream('file'), nodes, wiring);
  const isBeside = arbiter === 'etcd' && chance(random.stream('storage'), 0.3);
  const storage = isBeside ? addStorageNetToTopology(wiring.switches, wiring.nics) : null;
  const guest = generateGuest(random.stream('guest'), file, nodes, wiring.switches[0]!);
  const sessions = addDrain(random.stream('drain'), file);
  const addressesAtBoot = chance(random.stream('boot'), 0.8);
  const routes = addressesAtBoot ? addHostRoutes(random.stream('routes'), file, later) : {};
  const scenario = scenarioSchema.parse({
    title: `explored, seed ${seed}`,
    topology: {
      switches: storage?.switches ?? wiring.switches,
      trunks: wiring.trunks,
      nodes: storage?.nodes ?? wiring.nics,
      clients: {
        ...clientsOf(wiring, arbiter !== null, sessions),
        ...(storage && { etcd: storage.etcd }),
        ...guest?.clients,
      },
      ...(guest && { masquerading: guest.masquerading }),
      fences,
      ...(arbiter === 'etcd' && { arbiter: 'etcd' }),
      ...(chance(random.stream('cards'), 0.15) && { cards: 'physical' }),
      addressesAtBoot,
      routes,
    },
    cluster: isBeside ? addStorageNetToConfig(file) : file,
    later: isBeside ? addStorageNetToConfig(later) : later,
    steps: [{ at: '0s', say: 'begin' }],
    until: '1m',
  });
  return {
    scenario: { ...scenario, name: `seed-${seed}` },
    nodes,
    nics: nodes.flatMap((name) => Object.keys(wiring.nics[name]!).map((nic) => `${name}.${nic}`)),
    switches: wiring.switches,
    packages: Object.keys(file['packages'] as object),
    addresses,
    hasArbiter: arbiter !== null,
    hasLine,
    hasDisk: arbiter === 'disk',
    mayLose: Math.ceil((nodes.length + (arbiter === null ? 0 : 1)) / 2) - 1,
  };
}

/**
 * Sometimes generates a host behind a node's NAT, such as a container, a virtual machine or a server on an internal
 * network.
 */
function generateGuest(random: Random, file: Record<string, unknown>, nodes: readonly string[], at: string) {
  if (!chance(random, 0.2)) return null;
  const node = pick(random, nodes);
  const { public: net } = (file['nodes'] as Record<string, { public: { address: string[] } }>)[node]!;
  const gateway = net.address[0]!.split('/')[0]!;
  const own = gateway.includes(':') ? `${GUEST_ADDRESSES.six}/128` : `${GUEST_ADDRESSES.four}/32`;
  return { clients: { guest: { switch: at, addresses: [own], gateway } }, masquerading: [node] };
}

/** Sometimes gives the first package a drain. Returns the connections that a client keeps open to it, if it does. */
function addDrain(random: Random, file: Record<string, unknown>): object[] | null {
  type Written = { drain?: string; resources: { address?: string; net?: string }[] };
  const [first] = Object.values(file['packages'] as Record<string, Written>);
  const to = first?.resources.find(({ net }) => net === 'public')?.address;
  if (first === undefined || to === undefined || !chance(random, DRAIN_SHARE)) return null;
  first.drain = pick(random, ['1s', '3s']);
  return [{ to, count: 2, every: '100ms', lasts: '1500ms' }, ...(chance(random, 0.5) ? [{ to, every: '200ms' }] : [])];
}

function clientsOf(
  { switches }: GeneratedWiring,
  hasArbiter: boolean,
  sessions: object[] | null,
): Record<string, unknown> {
  const [at] = switches;
  const client = ({ four, six }: { four: string; six: string }) => ({
    switch: at,
    addresses: [`${four}/24`, `${six}/64`],
  });
  return {
    router: { ...client(ROUTER_ADDRESSES), ...(sessions && { sessions }) },
    printer: client(SECOND_PING_TARGET_ADDRESSES),
    ...(hasArbiter && { etcd: client(ETCD_ADDRESSES) }),
  };
}
