/**
 * Defines a strategy for the faults that only the count of a port's clients can judge: outages that leave the pings and
 * the health checks working (rule L12), and changes that disturb the probes, but not the service (rules S10 and S24).
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { PACKAGE_OWNER_PLACEHOLDER } from '../fault-kinds.js';
import { faultAt } from '../injection.js';
import { chance, pick, randomDuration } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import { buildSchedule, type FaultInjectionStrategy, type GeneratedClusterAndSchedule } from './fixture.js';
import { generateChange, LASTING_MS } from './reachability.js';
import { generateRoutedCluster } from './routed.js';

/** By this time, the ports have answered their clients and the probes have succeeded. */
const PROVEN_BY_MS: Ms = 6000;

/** The ways in which a package's configuration reveals a port that clients use. */
const SERVICES = [
  { port: 8080, keys: { checks: [{ http: 'http://127.0.0.1:8080/health' }] } },
  { port: 8080, keys: { checks: [{ http: 'http://127.0.0.1:8080/health' }] } },
  { port: 6379, keys: { checks: [{ tcp: 6379 }] } },
  { port: 53, keys: { checks: [{ dns: 'example.org' }] } },
  { port: 443, keys: { ports: [80, 443], checks: [{ http: 'http://127.0.0.1:8080/health' }] } },
  { port: 53, keys: { ports: ['53/udp'] } },
  { port: 5432, keys: { ports: [5432] } },
] as const;

const OUTAGES = ['blocked-port', 'blocked-address', 'unbound'] as const;
const HARMLESS_CHANGES = ['pings', 'pings', 'health-url', 'flood', 'ban'] as const;

type Cause = (typeof OUTAGES | typeof HARMLESS_CHANGES)[number];

function generateCluster(random: Random, keys: object, cause: Cause, isIdle: boolean): GeneratedCluster {
  const isBridged = chance(random, 0.7);
  const hosts = cause === 'blocked-address' || chance(random, 0.2) ? [100, 101] : [100];
  const addresses = hosts.map((host) => `${isBridged ? '10.77.1' : '192.0.2'}.${host}`);
  const sources = pick(random, [[1], [1, 2, 3]]).map((host) => `10.99.0.${host}/24`);
  const web = { addresses, ...keys, ...(chance(random, 0.25) && { failback: 'automatic' }) };
  return generateRoutedCluster(random.stream('wiring'), 'service-ports', () => ({ web }), {
    isBridged,
    clients: {
      client: { switch: 'outside', addresses: sources, probes: isIdle ? [] : addresses },
      guest: { switch: 'outside', addresses: ['10.99.0.66/24'], probes: cause === 'ban' ? addresses : [] },
    },
  });
}

function generateFaults(random: Random, { nodes, addresses }: GeneratedCluster, cause: Cause, port: number): string[] {
  if (cause === 'flood') return [`syn-flood guest ${addresses[0]}`];
  const faultOn = (node: string): string =>
    ({
      'blocked-port': `block-port ${node} ${port}`,
      'blocked-address': `block-port ${node} ${port} ${addresses[1]}`,
      unbound: `unbind-service ${node}`,
      pings: `block-pings ${node}`,
      'health-url': `deny-health-url ${node}`,
      ban: `ban-client ${node} guest`,
    })[cause];
  return pick(random, [nodes, nodes, [PACKAGE_OWNER_PLACEHOLDER], [PACKAGE_OWNER_PLACEHOLDER], nodes.slice(1)]).map(
    faultOn,
  );
}

function servicePorts(random: Random): GeneratedClusterAndSchedule {
  const isMild = chance(random, 0.5);
  const cause = pick<Cause>(random, isMild ? HARMLESS_CHANGES : OUTAGES);
  const { port, keys } = pick(random, cause === 'health-url' ? SERVICES.slice(0, 1) : SERVICES);
  const generated = generateCluster(random.stream('cluster'), keys, cause, isMild && chance(random, 0.35));
  const at = Math.round(PROVEN_BY_MS + random.between(0, 2000));
  const forMs = chance(random, 0.8) ? LASTING_MS : randomDuration(random, [300, 8000]);
  const injections = generateFaults(random, generated, cause, port).map((fault) => faultAt(at, fault, forMs));
  if (chance(random, 0.4)) {
    injections.push(generateChange(random, generated, at + randomDuration(random, [100, 5000]), isMild));
  }
  return { generated, schedule: buildSchedule(injections, { isMild, endsAt: at + forMs, stableForMs: 500 }) };
}

export const SERVICE_PORT_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'service-ports': {
    tries: 'a port is blocked or has no listener, or a firewall, a flood or a ban disturbs a service that works',
    share: 0.05,
    draw: servicePorts,
  },
};
