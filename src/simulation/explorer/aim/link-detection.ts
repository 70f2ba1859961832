/** Defines strategies for NICs, trunks and heartbeat paths whose failure is hard to detect. */

import type { Random } from '../../../../drivers/simulator/random.js';
import { faultAt } from '../injection.js';
import { endToEndLossFault } from '../network-noise.js';
import { chance, pick } from '../sampling.js';
import type { FaultInjectionStrategy } from './fixture.js';
import {
  FIRST_INJECTION_MS,
  buildClusterFromSpec,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  FAST_ELECTION_TIMING,
  buildSchedule,
  type GeneratedClusterAndSchedule,
  type StrategyClusterSpec,
} from './fixture.js';
import { movePackageAt } from './partitions.js';

/** Timing settings with fast NIC polling, so that a failed NIC is detected quickly. */
const POLLED = { ...FAST_ELECTION_TIMING, poll: '100ms' };
const NO_PACKAGES = { packages: {} };
/** A cluster with standby NICs and no packages. Its flap limit is so high that flap damping never interferes. */
const STANDBY_FIXTURE: Omit<StrategyClusterSpec, 'nodes'> = { standby: true, timing: POLLED, ...NO_PACKAGES };
/**
 * The IPv4 and IPv6 routes of every node. They include hard cases: two routes to the same destination, one whose
 * gateway is reachable only through another route, and one without a prefix route.
 */
const ROUTES = [
  'default via 10.77.0.254 dev eth0',
  '10.90.0.0/16 via 10.77.0.254 dev eth0 metric 50',
  '10.90.0.0/16 via 10.77.0.253 dev eth0 metric 60',
  '10.91.0.1/32 dev eth0',
  '10.92.0.0/16 via 10.91.0.1 dev eth0',
  'default via fd77::fe dev eth0 metric 1024',
  'fd90::/64 via fd77::fe dev eth0 metric 100',
  'fd91::1/128 dev eth0 metric 100',
  'fd92::/64 via fd91::1 dev eth0 metric 100',
];

export function clusterSpecWithRoutes(nodes: number): Omit<StrategyClusterSpec, 'nodes'> {
  const names = ['alpha', 'beta', 'gamma'].slice(0, nodes);
  return { ...STANDBY_FIXTURE, topology: { routes: Object.fromEntries(names.map((name) => [name, ROUTES])) } };
}

function standbyThenPrimary(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('standby-then-primary', { ...STANDBY_FIXTURE, nodes: pick(random, [1, 2]) });
  return {
    generated,
    schedule: buildSchedule([
      faultAt(FIRST_INJECTION_MS, 'cut alpha.eth1', FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(FIRST_INJECTION_MS + random.between(100, 1500), 'cut alpha.eth0', random.between(300, 2000)),
    ]),
  };
}

/** Makes the primary NIC lose its carrier or drop all frames, and later recover. */
function primaryFails(random: Random, name: string, fault: string): GeneratedClusterAndSchedule {
  const nodes = pick(random, [2, 3]);
  const generated = buildClusterFromSpec(name, { ...clusterSpecWithRoutes(nodes), nodes });
  return {
    generated,
    schedule: buildSchedule(
      [
        faultAt(
          FIRST_INJECTION_MS,
          `${fault} alpha.eth0`,
          chance(random, 0.5) ? FAULT_DURATION_UNTIL_RECOVERY_MS : random.between(1500, 3000),
        ),
      ],
      {
        endsAt: FIRST_INJECTION_MS + 4000,
      },
    ),
  };
}

/**
 * Makes only the standby NIC drop frames, which must not cause a failover. With a single node, no third NIC can reveal
 * which one has failed.
 */
function silentStandby(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('silent-standby', { ...STANDBY_FIXTURE, nodes: pick(random, [1, 1, 2]) });
  const fault = `drop ${pick(random, ['in', 'out', 'both'])} alpha.eth1`;
  return {
    generated,
    schedule: buildSchedule([faultAt(FIRST_INJECTION_MS, fault, FAULT_DURATION_UNTIL_RECOVERY_MS)], {
      isMild: true,
      mildFromMs: FIRST_INJECTION_MS - 1,
      endsAt: FIRST_INJECTION_MS + 3000,
    }),
  };
}

function flapping(random: Random): GeneratedClusterAndSchedule {
  const net = { upDelay: pick(random, ['500ms', '1s']), flapMax: 3, flapWindow: '8s' };
  const generated = buildClusterFromSpec('flapping-primary', { ...STANDBY_FIXTURE, nodes: 2, net });
  const down = Math.round(random.between(50, 300));
  const up = Math.round(random.between(600, 1800));
  const injections = Array.from({ length: 8 }, (_, n) =>
    faultAt(FIRST_INJECTION_MS + n * (down + up), 'cut alpha.eth0', down),
  );
  return { generated, schedule: buildSchedule(injections) };
}

/**
 * Freezes a node that is neither coordinator nor owner. Nothing may fail over, and the node must not mistake its own
 * freeze for a failure of the others.
 */
function briefFreeze(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('stutters', {
    nodes: 3,
    standby: true,
    timing: pick(random, [POLLED, { poll: '100ms' }]),
  });
  const at = 2600 + random.between(0, 200);
  const forMs = Math.round(pick(random, [random.between(500, 900), random.between(1100, 1500)]));
  return {
    generated,
    schedule: buildSchedule([movePackageAt(1800, 'first'), faultAt(at, `freeze-for third ${forMs}ms`)], {
      isMild: true,
      mildFromMs: 2500,
      endsAt: at + forMs + 600,
    }),
  };
}

/**
 * Injects at once all the packet loss, duplication, reordering and clock drift that must not cause a failover (rule
 * S10).
 */
function maximumNoise(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('bad-weather', { nodes: 3, standby: true, privates: 1, timing: 'default' });
  const faults = [
    endToEndLossFault(generated.scenario.topology, 20),
    `duplicate ${pick(random, [10, 50])}%`,
    `reorder ${pick(random, [10, 50])}%`,
  ];
  return {
    generated,
    schedule: buildSchedule(
      faults.map((fault) => faultAt(4000, fault, FAULT_DURATION_UNTIL_RECOVERY_MS)),
      { isMild: true, mildFromMs: 3900, endsAt: 9000 },
    ),
  };
}

/** Drops only large frames, so that small poll frames still pass while a download would hang. */
function smallFramesOnly(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('small-frames-only', {
    ...STANDBY_FIXTURE,
    nodes: 2,
    timing: { ...FAST_ELECTION_TIMING, poll: '40ms' },
  });
  return {
    generated,
    schedule: buildSchedule(
      [
        faultAt(
          FIRST_INJECTION_MS + random.between(0, 1000),
          'small-frames alpha.eth0',
          FAULT_DURATION_UNTIL_RECOVERY_MS,
        ),
      ],
      {
        endsAt: FIRST_INJECTION_MS + 9000,
      },
    ),
  };
}

export const LINK_DETECTION_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'standby-then-primary': {
    tries: 'the standby interface fails, and then the primary interface fails',
    draw: standbyThenPrimary,
  },
  'cut-primary': {
    tries: 'a primary interface with many routes loses its carrier',
    draw: (random) => primaryFails(random, 'cut-primary', 'cut'),
  },
  'silent-primary': {
    tries: 'a primary interface drops all traffic but keeps its carrier',
    draw: (random) => primaryFails(random, 'silent-primary', 'drop both'),
  },
  'silent-standby': {
    tries: 'on a node with two interfaces, the standby interface drops all traffic',
    draw: silentStandby,
  },
  'small-frames-only': {
    tries: 'the cable of a primary interface drops large frames',
    isLater: true,
    draw: smallFramesOnly,
  },
  'flapping-primary': { tries: 'the link of a primary interface flaps', draw: flapping },
  stutters: { tries: 'daemons freeze for less than the duration of a lease', draw: briefFreeze },
  'bad-weather': {
    tries: 'packets are lost, duplicated and reordered, at the highest rates that baton must tolerate',
    draw: maximumNoise,
  },
};
