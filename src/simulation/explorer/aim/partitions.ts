/** Defines strategies that partition the cluster while leases are running, to provoke two owners of one address. */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { drawTargetLoss } from '../cluster-file.js';
import { HEURISTICS_FENCE_AGENT } from '../cluster-file.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick, shuffled } from '../sampling.js';
import type { FaultInjectionStrategy } from './fixture.js';
import {
  FIRST_INJECTION_MS,
  buildClusterFromSpec,
  CLUSTER_FORMED_BY_MS,
  LEASE_MS,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  buildSchedule,
  sometimesWithoutRelays,
  TWO_PACKAGES,
  ONE_PACKAGE,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

/** Returns a request that moves the package `web` to the coordinator. */
export function movePackageToCoordinatorAt(at = CLUSTER_FORMED_BY_MS): Injection {
  return { at, do: 'ask', node: 'first', request: { ask: 'package-move', package: 'web', to: 'first' } };
}

export function movePackageAt(at: Ms, to: string, moved = 'web'): Injection {
  return { at, do: 'ask', node: 'first', request: { ask: 'package-move', package: moved, to } };
}

/**
 * Isolates the coordinator. It may return after the others have elected a new one, and then reach just enough nodes for
 * a majority.
 */
function coordinatorCutOff(random: Random, othersRestart: boolean): GeneratedClusterAndSchedule {
  const nodes = pick(random, [3, 3, 5]);
  const generated = buildClusterFromSpec('coordinator-cut-off', { nodes });
  const others = ['second', 'third', 'fourth', 'fifth'].slice(0, nodes - 1);
  const restarts = others.map((name) => faultAt(FIRST_INJECTION_MS + random.between(-200, 0), `kill ${name}`, 1));
  const comesBack = !othersRestart && chance(random, 0.5);
  const deaf = comesBack ? shuffled(random, others).slice(others.length / 2) : [];
  return {
    generated,
    schedule: buildSchedule([
      movePackageToCoordinatorAt(),
      faultAt(
        FIRST_INJECTION_MS,
        'isolate first',
        comesBack ? Math.round(random.between(350, 0.9 * LEASE_MS)) : FAULT_DURATION_UNTIL_RECOVERY_MS,
      ),
      ...deaf
        .flatMap((name) => [`block first ${name}`, `block ${name} first`])
        .map((it) => faultAt(FIRST_INJECTION_MS, it, FAULT_DURATION_UNTIL_RECOVERY_MS)),
      ...(othersRestart ? restarts : []),
    ]),
  };
}

function coordinatorAndHolder(random: Random): GeneratedClusterAndSchedule {
  const nodes = pick(random, [4, 5, 5]);
  const generated = buildClusterFromSpec('coordinator-and-holder', { nodes });
  const rest = ['third', 'fourth', 'fifth'].slice(0, nodes - 2).join(',');
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, 'second'),
      faultAt(FIRST_INJECTION_MS, `split first,second|${rest}`, FAULT_DURATION_UNTIL_RECOVERY_MS),
    ]),
  };
}

/**
 * Freezes the package's active node for about the length of a lease. On resuming, it reads at once all the lease
 * renewals that arrived meanwhile.
 */
function ownerFrozen(random: Random): GeneratedClusterAndSchedule {
  const stopped = pick(random, ['first', 'second']);
  const forMs = Math.round(random.between(0.6 * LEASE_MS, 2.2 * LEASE_MS));
  const generated = buildClusterFromSpec('holder-stopped', { nodes: 3 });
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, stopped),
      faultAt(FIRST_INJECTION_MS, `freeze-for ${stopped} ${forMs}ms`),
    ]),
  };
}

/**
 * Delays all traffic of the owner and then blocks its outgoing traffic, while frames from the other nodes are still in
 * flight to it.
 */
function delayedRenewals(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('late-word', { nodes: 3 });
  const late = Math.round(random.between(60, 220));
  const holder = pick(random, ['first', 'second']);
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, holder),
      faultAt(CLUSTER_FORMED_BY_MS + 200, `delay ${late}ms ${holder}.eth0`, FAULT_DURATION_UNTIL_RECOVERY_MS),
      ...['first', 'second', 'third']
        .filter((name) => name !== holder)
        .map((name) => faultAt(FIRST_INJECTION_MS, `block ${holder} ${name}`, FAULT_DURATION_UNTIL_RECOVERY_MS)),
    ]),
  };
}

/**
 * Delays and then blocks the coordinator's traffic. The delay alone is too short for any node to time out on its
 * heartbeats.
 */
function lateAnswers(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('late-answers', { nodes: 3, timing: { poll: '600ms' } });
  const late = Math.round(random.between(100, 180));
  const at = 2600 + random.between(0, 200);
  return {
    generated,
    schedule: buildSchedule([
      movePackageToCoordinatorAt(1500),
      faultAt(1800, `delay ${late}ms first.eth0`, FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(at, 'block first second', FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(at, 'block first third', FAULT_DURATION_UNTIL_RECOVERY_MS),
    ]),
  };
}

/** Moves a package while the source node's kernel is slow or its process is paused as it releases the package. */
function movesWithStops(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('moves-with-stops', {
    nodes: 3,
    packages: pick(random, [ONE_PACKAGE, TWO_PACKAGES]),
  });
  const from = pick(random, ['first', 'second', 'second', 'third']);
  const to = pick(
    random,
    ['first', 'second', 'third'].filter((name) => name !== from),
  );
  const before = pick(random, ['effect', 'gate']);
  const stop = `pause ${from} ${before} ${1 + Math.floor(random.between(0, 8))} ${Math.round(random.between(50, 900))}ms`;
  const slow = `kernel-slow ${from} ${Math.round(random.between(80, 400))}ms`;
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, from),
      chance(random, 0.7) ? faultAt(FIRST_INJECTION_MS - 1, slow, 900) : faultAt(FIRST_INJECTION_MS - 1, stop),
      movePackageAt(FIRST_INJECTION_MS, to),
    ]),
  };
}

/**
 * Makes the source node go silent during a prepared move, in which it keeps serving until the destination is ready. The
 * next coordinator receives conflicting commands while the source's lease is still running.
 */
function moveCountermanded(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec(
    'move-countermanded',
    sometimesWithoutRelays(random, { nodes: pick(random, [3, 3, 4]) }),
  );
  const source = pick(random, ['first', 'first', 'second']);
  const asks = ['package-move', 'package-move', 'package-halt', 'package-start'] as const;
  const injections = [
    movePackageAt(CLUSTER_FORMED_BY_MS, source),
    movePackageAt(FIRST_INJECTION_MS, 'third'),
    faultAt(
      FIRST_INJECTION_MS + Math.round(random.between(0, 8)),
      `${pick(random, ['freeze', 'isolate'])} ${source}`,
      2000,
    ),
  ];
  for (let n = pick(random, [1, 2, 3]); n > 0; n--) {
    const ask = pick(random, asks);
    const request = { ask, package: 'web', ...(ask === 'package-move' && { to: source }) };
    injections.push({ at: FIRST_INJECTION_MS + random.between(20, 900), do: 'ask', node: 'third', request });
  }
  return { generated, schedule: buildSchedule(injections) };
}

/** Moves packages by operator command, without any fault. */
function plainMoves(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec(
    'plain-moves',
    sometimesWithoutRelays(random, { nodes: 3, packages: TWO_PACKAGES }),
  );
  const to = (): string => pick(random, ['first', 'second', 'third']);
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, to()),
      movePackageAt(FIRST_INJECTION_MS, to()),
      movePackageAt(FIRST_INJECTION_MS + 300, to(), 'mail'),
    ]),
  };
}

/** Partitions the cluster into two halves that both reach the arbiter, although one of them does so only intermittently. */
function splitThroughArbiter(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('split-through-arbiter', {
    nodes: pick(random, [2, 2, 4]),
    arbiter: pick(random, ['etcd', 'etcd', 'disk']),
    quorum: { onArbiterLoss: pick(random, ['keep', 'surrender']) },
  });
  const { nodes } = generated;
  const apart = nodes.length === 2 ? 'split first|second' : 'split first,second|third,fourth';
  const injections = [
    movePackageToCoordinatorAt(),
    faultAt(FIRST_INJECTION_MS, apart, FAULT_DURATION_UNTIL_RECOVERY_MS),
  ];
  if (chance(random, 0.5)) {
    const from = FIRST_INJECTION_MS + random.between(-50, 400);
    injections.push(faultAt(from, 'block first arbiter', Math.round(random.between(200, 1500))));
  } else {
    const forMs = Math.round(random.between(200, 800));
    injections.push(faultAt(FIRST_INJECTION_MS + random.between(0, 300), `freeze-for first ${forMs}ms`));
  }
  return { generated, schedule: buildSchedule(injections) };
}

/**
 * Disconnects all cables of the node that is coordinator and owner, while it still reaches the arbiter (a shared disk,
 * or etcd on its own network). The other node may be disconnected too, or reboot meanwhile.
 */
function ownerLosesAllLinks(random: Random): GeneratedClusterAndSchedule {
  const arbiter = pick(random, ['etcd', 'disk'] as const);
  const nodes = pick(random, [2, 2, 4]);
  const privates = pick(random, [0, 1]);
  const generated = buildClusterFromSpec('blind-holder', {
    nodes,
    privates,
    arbiter,
    target: true,
    timing: 'default',
    beside: arbiter === 'etcd',
    quorum: { onArbiterLoss: pick(random, ['keep', 'surrender', 'surrender']) },
  });
  const verb = pick(random, ['cut', 'cut', 'drop both']);
  const nics = ['eth0', ...(privates > 0 ? ['hb0'] : [])];
  const blind = (at: Ms, node: string, forMs: Ms): Injection[] =>
    nics.map((nic) => faultAt(at, `${verb} ${node}.${nic}`, forMs));
  const all = nodes === 2 ? ['first'] : ['first', 'second'];
  const at = 4000 + Math.round(random.between(0, 300));
  const other = random.unit();
  const late = Math.round(random.between(300, 3000));
  return {
    generated,
    schedule: buildSchedule(
      [
        movePackageToCoordinatorAt(2000),
        ...all.flatMap((node) => blind(at, node, FAULT_DURATION_UNTIL_RECOVERY_MS)),
        ...(nodes === 2 && other < 0.3 ? blind(at, 'second', late) : []),
        ...(nodes === 2 && other > 0.7 ? [faultAt(at, 'power-off second', late)] : []),
      ],
      { endsAt: at + late + 13_000 },
    ),
  };
}

/**
 * Lets the heuristics fence agent (which only decides whether fencing may proceed) succeed, and then makes the real
 * fence device fail. The isolated active node misses the end of maintenance mode, so it keeps serving without a lease.
 */
function fencingFailsAfterHeuristics(random: Random): GeneratedClusterAndSchedule {
  const fenceAgents = [HEURISTICS_FENCE_AGENT, { command: ['/lab/pdu'], timeout: '2s' }];
  const nodes = pick(random, [3, 5]);
  const generated = buildClusterFromSpec('looked-around', {
    nodes,
    topology: { fences: { pdu: { shuts: 'power', takes: '50ms' } } },
    file: { fenceAgents },
  });
  return {
    generated,
    schedule: buildSchedule([
      movePackageToCoordinatorAt(),
      faultAt(
        FIRST_INJECTION_MS - 1,
        `${pick(random, ['fence-fail', 'fence-hang'])} pdu`,
        FAULT_DURATION_UNTIL_RECOVERY_MS,
      ),
      { at: FIRST_INJECTION_MS, do: 'ask', node: 'first', request: { ask: 'cluster-keep' } },
      faultAt(FIRST_INJECTION_MS + 500, 'isolate first', FAULT_DURATION_UNTIL_RECOVERY_MS),
      { at: FIRST_INJECTION_MS + 800, do: 'ask', node: 'second', request: { ask: 'cluster-run' } },
    ]),
  };
}

/**
 * Blocks heartbeats with a firewall between two nodes that run without a quorum (`quorum: none`). They still see each
 * other's layer 2 poll frames. The network may also be fully partitioned for a while, leaving each node alone.
 */
function heartbeatsFirewalled(random: Random): GeneratedClusterAndSchedule {
  const nodes = pick(random, [['alpha', 'beta'], ['alpha', 'beta'], ['alpha'], ['beta']]);
  const packages = { ...ONE_PACKAGE, mail: { addresses: ['10.77.0.110'], nodes } };
  const generated = buildClusterFromSpec('heartbeats-kept-out', {
    nodes: 2,
    target: true,
    packages,
    file: { quorum: 'none', ...drawTargetLoss(random) },
  });
  const closed = pick(random, [['first', 'second'], ['first', 'second'], ['first'], ['second']]);
  const secondLeads = chance(random, 0.5);
  const at = secondLeads ? 3500 : pick(random, [1, FIRST_INJECTION_MS]);
  const apartAt = Math.round(at + random.between(100, 4000));
  const apart = Math.round(random.between(900, 3500));
  return {
    generated,
    schedule: buildSchedule(
      [
        ...(secondLeads ? [faultAt(CLUSTER_FORMED_BY_MS, 'kill first', 1500)] : []),
        ...closed.map((name) => faultAt(at, `close-port ${name}`, FAULT_DURATION_UNTIL_RECOVERY_MS)),
        ...(chance(random, 0.7) ? [faultAt(apartAt, 'split first|second', apart)] : []),
      ],
      { endsAt: apartAt + apart + 7000 },
    ),
  };
}

/** Erases the arbiter's data after it has voted against the coordinator, which was cut off from it. */
function arbiterForgets(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('arbiter-forgets', { nodes: 2, arbiter: 'etcd' });
  const lost = FIRST_INJECTION_MS + Math.round(random.between(200, 900));
  return {
    generated,
    schedule: buildSchedule([
      movePackageToCoordinatorAt(),
      faultAt(FIRST_INJECTION_MS, 'split first|second,arbiter', lost - FIRST_INJECTION_MS),
      faultAt(FIRST_INJECTION_MS + 1, 'block first second', FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(FIRST_INJECTION_MS + 2, 'block second first', FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(lost + 1, 'arbiter-forget'),
    ]),
  };
}

export const PARTITION_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'coordinator-cut-off': {
    tries:
      'the coordinator is also the active node, and loses contact with all other nodes or regains contact with only some',
    draw: (random) => coordinatorCutOff(random, false),
  },
  'others-restart': {
    tries: 'the coordinator is also the active node, and is isolated while all other nodes restart',
    draw: (random) => coordinatorCutOff(random, true),
  },
  'coordinator-and-holder': {
    tries: 'a partition separates the coordinator and one active node from the other nodes',
    draw: coordinatorAndHolder,
  },
  'holder-stopped': {
    tries: 'an active node or the coordinator freezes until its lease expires',
    draw: ownerFrozen,
  },
  'late-word': { tries: 'lease renewals are delayed, and then stop', draw: delayedRenewals },
  'late-answers': {
    tries: 'replies to the coordinator are delayed, and then no node receives its heartbeats',
    draw: lateAnswers,
  },
  'moves-with-stops': { tries: 'planned moves run while kernels and processes are slow', draw: movesWithStops },
  'move-countermanded': {
    tries: 'other commands arrive during a planned move, while the source node is unreachable',
    isLater: true,
    draw: moveCountermanded,
  },
  'plain-moves': { tries: 'planned moves run in a healthy cluster', draw: plainMoves },
  'split-through-arbiter': {
    tries: 'the cluster splits into two halves that can both reach the arbiter',
    draw: splitThroughArbiter,
  },
  'blind-holder': {
    tries: 'the active node loses all its links to the other nodes, but can still reach the arbiter',
    isLater: true,
    draw: ownerLosesAllLinks,
  },
  'looked-around': {
    tries: 'a fence agent that only checks status succeeds, while the agent that would fence the active node fails',
    isLater: true,
    draw: fencingFailsAfterHeuristics,
  },
  'heartbeats-kept-out': {
    tries: 'two nodes with "quorum: none" lose all heartbeats, but still receive poll frames from each other',
    isLater: true,
    draw: heartbeatsFirewalled,
  },
  'arbiter-forgets': { tries: 'the arbiter loses its data after it has voted', draw: arbiterForgets },
};
