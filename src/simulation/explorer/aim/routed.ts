/**
 * Defines the fault injection strategies for clusters behind a router: routed networks, and addresses that a provider
 * moves. Each node has its own subnet and switch, and the arbiter is in another subnet.
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { applicableFaultKinds, pickNode, PACKAGE_OWNER_PLACEHOLDER, type FaultKind } from '../fault-kinds.js';
import { faultAt, type Injection } from '../injection.js';
import { generateChecks } from '../packages.js';
import { chance, pick, pickWeighted, randomDuration } from '../sampling.js';
import type { InjectionSchedule } from '../schedule.js';
import type { GeneratedCluster } from '../topology.js';
import {
  FIRST_INJECTION_MS,
  NO_PROCESS_PAUSES,
  buildClusterFromSpec,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
  type StrategyClusterSpec,
} from './fixture.js';

const NODES = ['alpha', 'beta', 'gamma'];
/** The timing is slow, because heartbeats and polls dominate the simulation time. */
const TIMING = { poll: '600ms', heartbeat: '200ms', nodeTimeout: '1s', margin: '30ms' };
const ETCD_ADDRESS = '10.99.0.9';
/** The ordinary faults that need a host on the nodes' own layer 2 segment. */
const LAYER_2_FAULTS = ['claim', 'claim-silently', 'target'];
/** The ordinary faults that most often take a package from its node. They are chosen as often as all others together. */
const FAILOVER_FAULTS = ['power-off', 'kill', 'freeze', 'stop', 'stutter', 'isolate', 'cut', 'drop'];
const ENDS_DAEMON = /^(?:power-off|kill|stop|restart) /;
const FAULT_MAX_MS: Ms = 2500;

type Packages = NonNullable<StrategyClusterSpec['packages']>;

interface RoutedClusterOptions extends Pick<StrategyClusterSpec, 'timing'> {
  topology?: object;
  clients?: object;
  isBridged?: boolean;
}

/** With `isBridged`, all nodes share the first subnet, so that their network need not be routed. */
export function generateRoutedCluster(
  random: Random,
  name: string,
  generatePackages: (nodes: string[]) => Packages,
  { topology = {}, clients = {}, isBridged = false, timing = TIMING }: RoutedClusterOptions = {},
): GeneratedCluster {
  const nodes = NODES.slice(0, chance(random, 0.75) ? 2 : 3);
  const hasPrivate = chance(random, 0.25);
  const hasTargets = chance(random, 0.85) && !isBridged;
  const perNode = <T>(of: (n: number) => T): Record<string, T> =>
    Object.fromEntries(nodes.map((node, i) => [node, of(i + 1)]));
  const rackOf = (n: number): number => (isBridged ? 1 : n);
  const gatewayOf = (n: number): string => `10.77.${rackOf(n)}.254`;
  const racks = [...new Set(nodes.map((_, i) => `rack${rackOf(i + 1)}`))];
  const switches = [...racks, 'outside', ...(hasPrivate ? ['blue'] : [])];
  const generated = buildClusterFromSpec(name, {
    nodes: nodes.length,
    privates: hasPrivate ? 1 : 0,
    timing,
    net: isBridged ? { targets: [gatewayOf(1)] } : { routed: true },
    packages: generatePackages(nodes),
    ...(nodes.length === 2 && {
      arbiter: 'etcd',
      quorum: { arbiter: { etcd: { endpoints: [`http://${ETCD_ADDRESS}:2379`] } } },
    }),
    topology: {
      switches,
      nodes: perNode((n) => ({ eth0: `rack${rackOf(n)}`, ...(hasPrivate && { hb0: 'blue' }) })),
      routes: perNode((n) => [`default via ${gatewayOf(n)} dev eth0`]),
      clients: { etcd: { switch: 'outside', addresses: [`${ETCD_ADDRESS}/24`] }, ...clients },
      router: {
        ports: {
          ...Object.fromEntries(racks.map((rack, i) => [rack, [`10.77.${i + 1}.254/24`]])),
          outside: ['10.99.0.254/24'],
        },
        updateDelay: pick(random, ['2ms', '20ms', '200ms']),
        holdTime: pick(random, ['150ms', '9s']),
      },
      ...topology,
    },
    file: {
      nodes: perNode((n) => ({
        public: {
          primary: 'eth0',
          address: `10.77.${rackOf(n)}.${n}/24`,
          ...(hasTargets && { targets: [gatewayOf(n)] }),
        },
        ...(hasPrivate && { private0: { primary: 'hb0', address: `10.78.0.${n}/24` } }),
      })),
    },
  });
  return { ...generated, switches };
}

type Draw = FaultKind['draw'];

function ordinaryFault(random: Random, generated: GeneratedCluster): ReturnType<Draw> {
  const kinds = applicableFaultKinds(generated);
  const names = Object.keys(kinds).filter((name) => !LAYER_2_FAULTS.includes(name));
  const { fault, healAfterMs } = kinds[pick(random, chance(random, 0.5) ? FAILOVER_FAULTS : names)]!.draw(
    random,
    generated,
  );
  return { fault, healAfterMs: healAfterMs && Math.min(healAfterMs, FAULT_MAX_MS) };
}

const lasting =
  (fault: (random: Random, generated: GeneratedCluster) => string): Draw =>
  (random, generated) => ({
    fault: fault(random, generated),
    healAfterMs: randomDuration(random, [300, FAULT_MAX_MS]),
  });

/** Draws a few injections in quick succession. Each weight belongs to a kind of fault, or to null for a planned move. */
function generateSchedule(
  random: Random,
  generated: GeneratedCluster,
  weights: readonly (readonly [number, Draw | null])[],
  mayPause: boolean,
): InjectionSchedule {
  let at = FIRST_INJECTION_MS;
  const injections = Array.from({ length: pick(random, [2, 3, 4, 5]) }, (): Injection => {
    at += randomDuration(random, [10, 1200]);
    const draw = pickWeighted(random, weights);
    if (draw === null) {
      const request = {
        ask: 'package-move',
        package: pick(random, generated.packages),
        to: pick(random, generated.nodes),
      } as const;
      return { at, do: 'ask', node: pick(random, generated.nodes), request };
    }
    const { fault, healAfterMs } = draw(random, generated);
    return faultAt(at, fault, healAfterMs);
  });
  const pauses = mayPause && chance(random, 0.3) ? { chance: 0.005, maxMs: 1500 } : NO_PROCESS_PAUSES;
  const faults = injections.filter((it) => it.do === 'inflict');
  // Setting an interface down removes its default route. baton restores that route a second after the link is back, but
  // only if the same run of the daemon has seen it.
  if (faults.some(({ fault }) => ENDS_DAEMON.test(fault))) {
    for (const it of faults) it.fault = it.fault.replace('admin-down', 'cut');
  }
  const isRouteLost = faults.some(({ fault }) => fault.startsWith('admin-down'));
  return buildSchedule(injections, {
    pauses: { effect: pauses, gate: pauses },
    healsAll: chance(random, 0.7),
    stableForMs: isRouteLost ? 2000 : 500,
    driftPpm: chance(random, 0.3)
      ? Object.fromEntries(generated.nodes.map((it) => [it, pick(random, [-1000, 1000])]))
      : {},
  });
}

function routed(random: Random): GeneratedClusterAndSchedule {
  const generated = generateRoutedCluster(random.stream('cluster'), 'routed', (nodes) => ({
    web: {
      addresses: chance(random, 0.25) ? ['192.0.2.100', '2001:db8::100'] : ['192.0.2.100'],
      ...(chance(random, 0.25) && { failback: 'automatic' }),
      ...(chance(random.stream('checks'), 0.15) && { checks: generateChecks(random.stream('which checks')) }),
    },
    ...(chance(random, 0.2) && { mail: { addresses: ['192.0.2.110'], nodes: nodes.toReversed() } }),
  }));
  const weights = [
    [60, ordinaryFault],
    [20, null],
    [10, lasting((r) => `${pick(r, ['freeze', 'kill'])} ${PACKAGE_OWNER_PLACEHOLDER}`)],
    [5, lasting(() => 'router-off')],
    [5, lasting((r, d) => `bgp-off ${pickNode(r, d)}`)],
  ] as const;
  return { generated, schedule: generateSchedule(random.stream('schedule'), generated, weights, true) };
}

function providers(random: Random): GeneratedClusterAndSchedule {
  const isBridged = chance(random.stream('bridged'), 0.2);
  // The first address is also a virtual IP. The provider translates the second, which is on no NIC.
  const addresses = [isBridged ? '10.77.1.100' : '192.0.2.100', '203.0.113.10'].slice(0, chance(random, 0.25) ? 2 : 1);
  const provider = { answersIn: pick(random, ['20ms', '200ms']), takes: pick(random, ['10ms', '300ms', '1s']) };
  const generatePackages = (nodes: string[]): Packages => {
    const ids = Object.fromEntries(nodes.map((node) => [node, `id-${node}`]));
    const commands = { claim: '/lab/claim', holder: '/lab/holder', verifyEvery: '2s', timeout: '2s' };
    const entries = addresses.map((address) => ({ address, ids, ...commands }));
    const isApart = entries.length > 1 && chance(random.stream('apart'), 0.5);
    return {
      web: { addresses: addresses.slice(0, 1), providerAddresses: isApart ? entries.slice(0, 1) : entries },
      ...(isApart && { mail: { addresses: [], resources: undefined, providerAddresses: entries.slice(1) } }),
    };
  };
  const options = { topology: { provider }, isBridged };
  const generated = generateRoutedCluster(random.stream('cluster'), 'providers', generatePackages, options);
  const isProviderAlone = chance(random, 0.25);
  const reassign: Draw = (r, { nodes }) => ({
    fault: `provider-reassign ${pick(r, addresses)} ${pick(r, nodes)}`,
    healAfterMs: null,
  });
  const weights = [
    [isProviderAlone ? 0 : 45, ordinaryFault],
    [20, null],
    [8, lasting((r) => `provider-slow ${pick(r, ['500ms', '3s'])}`)],
    [8, lasting(() => 'provider-fail')],
    [8, lasting((r) => `provider-throttle ${pick(r, ['1s', '3s'])}`)],
    [8, lasting((r, d) => `provider-late ${pickNode(r, d)}`)],
    [4, reassign],
  ] as const;
  return { generated, schedule: generateSchedule(random.stream('schedule'), generated, weights, !isProviderAlone) };
}

export const ROUTED_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  routed: {
    tries: 'nodes in different subnets advertise their virtual IPs to a router, while packages move and anything fails',
    isByNameOnly: true,
    draw: routed,
  },
  providers: {
    tries:
      "a provider's API is slow, fails, limits the rate or carries out claims late, while packages move and nodes fail",
    isByNameOnly: true,
    draw: providers,
  },
};
