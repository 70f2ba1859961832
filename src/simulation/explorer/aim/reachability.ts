/**
 * Defines a strategy for the faults that only a probe or a weighted check can find. A client uses the virtual IP
 * throughout, and most faults outlast the 10 s of rule L12.
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { PACKAGE_OWNER_PLACEHOLDER } from '../fault-kinds.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick, randomDuration } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import { buildSchedule, type FaultInjectionStrategy, type GeneratedClusterAndSchedule } from './fixture.js';
import { generateRoutedCluster } from './routed.js';

/** The probes have succeeded by this time, even if a provider moves the address. */
const VERIFIED_BY_MS: Ms = 7000;
export const LASTING_MS: Ms = 13_000;
const NETWORKS = ['bridged', 'bridged', 'routed', 'routed', 'provider'] as const;
const CAUSES = ['path', 'path', 'path', 'firewall', 'service', 'probes'] as const;

type NetworkKind = (typeof NETWORKS)[number];
type CauseKind = (typeof CAUSES)[number];

function generateCluster(random: Random, network: NetworkKind, cause: CauseKind): GeneratedCluster {
  const address = network === 'bridged' ? '10.77.1.100' : '192.0.2.100';
  const check = { http: 'http://127.0.0.1:8080/', ...(cause === 'service' && chance(random, 0.7) && { weight: -20 }) };
  const packages = (nodes: string[]): { web: { addresses: string[] } } => {
    const ids = Object.fromEntries(nodes.map((node) => [node, `id-${node}`]));
    const providerAddresses = [{ address, ids, claim: '/lab/claim', holder: '/lab/holder' }];
    return {
      web: {
        addresses: [address],
        ...((cause !== 'path' || chance(random, 0.5)) && { checks: [check] }),
        ...('weight' in check && { nodePriorities: Object.fromEntries(nodes.map((node, i) => [node, 100 - 5 * i])) }),
        ...(chance(random, 0.25) && { failback: 'automatic' }),
        ...(network === 'provider' && { providerAddresses }),
      },
    };
  };
  return generateRoutedCluster(random.stream('wiring'), 'unreachable', packages, {
    isBridged: network === 'bridged',
    clients: { client: { switch: 'outside', addresses: ['10.99.0.1/24'], probes: [address] } },
    ...(network === 'provider' && { topology: { provider: { answersIn: '20ms', takes: '300ms' } } }),
  });
}

function generateFaults(random: Random, generated: GeneratedCluster, network: NetworkKind, cause: CauseKind): string[] {
  const { nodes, addresses } = generated;
  const affected = chance(random, 0.6) ? nodes : [PACKAGE_OWNER_PLACEHOLDER];
  if (cause === 'firewall') return affected.map((node) => `block-service ${node}`);
  if (cause === 'service') return affected.map((node) => `service-off ${node} web`);
  if (cause === 'probes') return [`block-checks ${pick(random, nodes.slice(1))}`];
  if (network === 'provider') return ['swap-provider-ids alpha beta'];
  if (network === 'bridged') {
    return [pick(random, ['ignore-announcements router', `static-neighbor router ${addresses[0]}`])];
  }
  return chance(random, 0.5)
    ? affected.map((node) => `bgp-off ${node}`)
    : [`stale-route ${addresses[0]} ${pick(random, nodes)}`];
}

/** Generates a move or a node's failure. A stale neighbor entry or route does harm only after one of them. */
export function generateChange(random: Random, { nodes }: GeneratedCluster, at: Ms, isMild: boolean): Injection {
  const node = chance(random, 0.6) ? PACKAGE_OWNER_PLACEHOLDER : pick(random, nodes);
  if (isMild || chance(random, 0.4)) {
    const request = { ask: 'package-move', package: 'web', to: pick(random, nodes.slice(1)) } as const;
    return { at, do: 'ask', node: pick(random, nodes), request };
  }
  const how = pick(random, ['power-off', 'power-off', 'kill', 'stop', 'freeze', 'restart']);
  return faultAt(at, `${how} ${node}`, how === 'restart' ? null : pick(random, [2000, LASTING_MS]));
}

function unreachable(random: Random): GeneratedClusterAndSchedule {
  const [network, cause] = [pick(random, NETWORKS), pick(random, CAUSES)];
  const generated = generateCluster(random.stream('cluster'), network, cause);
  const at = Math.round(VERIFIED_BY_MS + random.between(0, 4000));
  const forMs = chance(random, 0.8) ? LASTING_MS : randomDuration(random, [300, 8000]);
  // A fault of the probes alone must move nothing (rule S10).
  const isMild = cause === 'probes';
  const injections =
    isMild && chance(random, 0.4)
      ? [faultAt(0, 'block-probes', at + forMs)]
      : generateFaults(random, generated, network, cause).map((fault) => faultAt(at, fault, forMs));
  if ((cause === 'path' && network === 'bridged') || chance(random, 0.4)) {
    injections.push(generateChange(random, generated, at + randomDuration(random, [100, 5000]), isMild));
  }
  return { generated, schedule: buildSchedule(injections, { isMild, endsAt: at + forMs, stableForMs: 500 }) };
}

export const REACHABILITY_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  unreachable: {
    tries: 'a route, a neighbor entry, a firewall or a dead service cuts off the clients or only the probes',
    share: 0.06,
    draw: unreachable,
  },
};
