/**
 * Defines fault injection strategies for repeated failures, required checks (which a node must pass to serve) and
 * leader checks (which pass only on a service's own leader). All use the default limits on moves, `movesMax` and
 * `movesWindow`.
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { leaderChangeFaults } from '../check-faults.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick, shuffled, randomDuration } from '../sampling.js';
import {
  FIRST_INJECTION_MS,
  buildClusterFromSpec,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESS = '10.77.0.100';
/**
 * The time after which a package that has only addresses violates rule L1 (it must be up if a healthy node could serve
 * it) if it is still down. It applies to the timing settings that the strategies use.
 */
const JUDGED_AFTER_MS: Ms = 10_500;
const PROGRAM_TIMEOUT_MS: Ms = 200;

const check = (random: Random, port: number, more = {}): object => ({
  tcp: port,
  every: '200ms',
  timeout: '100ms',
  fall: pick(random, [1, 2]),
  rise: pick(random, [1, 2]),
  ...more,
});

function withProgram(random: Random): Record<string, unknown> {
  const limits = { timeout: `${PROGRAM_TIMEOUT_MS}ms`, restarts: 0 };
  const program = pick(random, [
    { service: { command: ['/lab/program', 'serve'], ...limits } },
    { exec: { start: '/lab/program', stop: '/lab/program', monitor: '/lab/program', every: '200ms', ...limits } },
  ]);
  return { exclusive: false, resources: shuffled(random, [{ address: ADDRESS, net: 'public' }, program]) };
}

const resetFailed = (at: Ms): Injection => ({ at, do: 'command', node: 'awake', command: 'package reset-failed web' });

/** Makes the package fail over at least `movesMax` times, and then kills its node permanently. */
function failuresThenDeath(random: Random): GeneratedClusterAndSchedule {
  const hasProgram = chance(random, 0.3);
  const web = {
    addresses: [ADDRESS],
    checks: [check(random, 80)],
    failback: pick(random, ['manual', 'automatic']),
    ...(hasProgram && withProgram(random)),
  };
  const generated = buildClusterFromSpec('failures-then-death', { nodes: 3, packages: { web } });
  const failures = ['service-off holder web', 'service-off holder web', 'kill holder', 'stop holder'];
  if (hasProgram) failures.push('program-die holder web 1');
  const injections: Injection[] = [];
  let at = FIRST_INJECTION_MS;
  for (let n = pick(random, [3, 3, 4]); n > 0; n--) {
    const fault = pick(random, failures);
    injections.push(faultAt(at, fault, fault.startsWith('program-die') ? null : 1500));
    at += randomDuration(random, [2000, 2800]);
  }
  injections.push(
    faultAt(
      at,
      `${pick(random, ['power-off', 'power-off', 'kill', 'freeze'])} holder`,
      FAULT_DURATION_UNTIL_RECOVERY_MS,
    ),
  );
  return {
    generated,
    schedule: buildSchedule(injections, {
      endsAt: at + JUDGED_AFTER_MS + (hasProgram ? 3000 : 0),
    }),
  };
}

/** The primary node fails, recovers for long enough to get the package back, and fails again. */
function primaryKeepsFailing(random: Random): GeneratedClusterAndSchedule {
  const web = { addresses: [ADDRESS], checks: [check(random, 80)], failback: 'automatic' };
  const generated = buildClusterFromSpec('primary-keeps-failing', { nodes: 3, packages: { web } });
  const apartMs = randomDuration(random, [7500, 8500]);
  const fault = pick(random, ['service-off alpha web', 'service-off alpha web', 'kill alpha']);
  const injections = [0, 1].map((n) => faultAt(FIRST_INJECTION_MS + n * apartMs, fault, 1500));
  return { generated, schedule: buildSchedule(injections, { endsAt: FIRST_INJECTION_MS + 2 * apartMs }) };
}

/**
 * Makes the program fail to start on every node for a while. Then one node is repaired, and the package must move to
 * it.
 */
function crashLoop(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('crash-loop', {
    nodes: 3,
    packages: { web: { addresses: [ADDRESS], ...withProgram(random) } },
  });
  const loopsMs = randomDuration(random, [500, 6000]);
  const injections = shuffled(random, NODES).map((node, n) =>
    faultAt(
      FIRST_INJECTION_MS,
      `program-fail ${node} web start ${pick(random, ['2', 'killed'])}`,
      n === 0 ? loopsMs : FAULT_DURATION_UNTIL_RECOVERY_MS,
    ),
  );
  injections.push(faultAt(FIRST_INJECTION_MS + 10, 'program-die holder web 1'));
  const at = FIRST_INJECTION_MS + randomDuration(random, [100, loopsMs]);
  if (chance(random, 0.3)) injections.push(resetFailed(at));
  else if (chance(random, 0.4)) injections.push(faultAt(at, `${pick(random, ['kill', 'power-off'])} coordinator`, 500));
  return {
    generated,
    schedule: buildSchedule(injections, {
      endsAt: FIRST_INJECTION_MS + loopsMs + JUDGED_AFTER_MS + 6000,
    }),
  };
}

/** Makes one or both standbys fail a required check. Then the owner dies, reboots, is isolated, or fails a check itself. */
function staleStandby(random: Random): GeneratedClusterAndSchedule {
  const checks = [check(random, 5432, { required: true }), check(random, 80)];
  const web = { addresses: [ADDRESS], checks, ...(chance(random, 0.25) && withProgram(random)) };
  const generated = buildClusterFromSpec('stale-standby', {
    nodes: 3,
    privates: pick(random, [0, 1]),
    packages: { web },
  });
  const at = FIRST_INJECTION_MS + pick(random, [100, 5000, 5000]);
  const injections = [
    faultAt(FIRST_INJECTION_MS, 'service-off beta web 1', FAULT_DURATION_UNTIL_RECOVERY_MS),
    faultAt(FIRST_INJECTION_MS, `service-off gamma web ${pick(random, [1, 1, 2])}`, FAULT_DURATION_UNTIL_RECOVERY_MS),
    ...pick(random, [
      [faultAt(at, 'power-off alpha', FAULT_DURATION_UNTIL_RECOVERY_MS)],
      [faultAt(at, 'stop alpha', FAULT_DURATION_UNTIL_RECOVERY_MS)],
      [faultAt(at, `service-off alpha web ${pick(random, [1, 1, 2])}`, FAULT_DURATION_UNTIL_RECOVERY_MS)],
      [
        faultAt(at, 'service-off alpha web 1', FAULT_DURATION_UNTIL_RECOVERY_MS),
        faultAt(at + 1, 'power-off alpha', randomDuration(random, [1, 1500])),
      ],
      [
        faultAt(at, 'service-off alpha web 1', FAULT_DURATION_UNTIL_RECOVERY_MS),
        faultAt(at, pick(random, ['isolate alpha', 'cut alpha.eth0']), 6000),
      ],
    ]),
  ];
  return { generated, schedule: buildSchedule(injections, { endsAt: at + JUDGED_AFTER_MS }) };
}

/**
 * Makes a service's own leader, which the package follows, change more often than `movesMax` allows failbacks. A node
 * may die in between.
 */
function leaderChanges(random: Random): GeneratedClusterAndSchedule {
  const web = { addresses: [ADDRESS], checks: [check(random, 8008, { leader: true })] };
  const generated = buildClusterFromSpec('leader-changes', { nodes: 3, packages: { web } });
  const apartMs = randomDuration(random, [400, 1500]);
  const order = shuffled(random, NODES);
  const terms = Array.from({ length: 6 }, (_, n) => ({
    at: FIRST_INJECTION_MS + n * apartMs,
    leader: order[n % order.length]!,
  }));
  const injections = leaderChangeFaults('web', NODES, terms, pick(random, [-200, 0, 200]));
  if (chance(random, 0.5)) {
    const how = pick(random, ['power-off', 'kill', 'isolate', 'freeze']);
    injections.push(faultAt(pick(random, terms).at + 1, `${how} holder`, randomDuration(random, [100, 3000])));
  }
  return { generated, schedule: buildSchedule(injections, { endsAt: terms.at(-1)!.at + JUDGED_AFTER_MS }) };
}

export const FAILOVER_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'failures-then-death': {
    tries: 'a package fails over several times, and then its active node fails',
    isLater: true,
    draw: failuresThenDeath,
  },
  'primary-keeps-failing': {
    tries: 'the primary node fails again after an automatic failback, until `movesMax` is reached',
    isLater: true,
    draw: primaryKeepsFailing,
  },
  'crash-loop': {
    tries: 'a program fails to start on every node, until one node is repaired',
    isLater: true,
    draw: crashLoop,
  },
  'stale-standby': {
    tries:
      'a required health check fails on the standby nodes, and the active node then dies, reboots or fails a check too',
    isLater: true,
    draw: staleStandby,
  },
  'leader-changes': {
    tries: 'other software repeatedly elects a new leader, and the virtual IP has to follow it',
    isLater: true,
    draw: leaderChanges,
  },
};
