/** Defines strategies against a node that serves without a lease because it is the only voter (rules O1 to O7). */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { drawTargetLoss } from '../cluster-file.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick } from '../sampling.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  CLUSTER_FORMED_BY_MS,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  FIRST_INJECTION_MS,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';
import { movePackageAt } from './partitions.js';

/** The time by which alpha serves without a lease, if beta has been away since the first injection. */
const ALONE_BY_MS: Ms = FIRST_INJECTION_MS + 2700;

/** Takes beta away while alpha serves, and brings it back at the given time. */
function betaAwayUntil(random: Random, backAt: Ms): Injection[] {
  const how = pick(random, ['power-off', 'kill', 'freeze']);
  return [
    movePackageAt(CLUSTER_FORMED_BY_MS + 300, 'alpha'),
    faultAt(FIRST_INJECTION_MS, `${how} beta`, backAt - FIRST_INJECTION_MS),
  ];
}

/**
 * Lets beta return to a sole voter whose daemon stalls, restarts, or cannot update its gate at that moment. alpha then
 * fails permanently, at any time before or after beta has its vote back.
 */
function peerReturnsToSoleVoter(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('sole-voter', {
    nodes: 2,
    arbiter: 'etcd',
    quorum: { onArbiterLoss: 'keep' },
  });
  const backAt = ALONE_BY_MS + Math.round(random.between(0, 300));
  const hitAt = backAt + Math.round(random.between(-200, 200));
  const forMs = Math.round(random.between(100, 1500));
  const hit = pick(random, [
    faultAt(hitAt, 'freeze alpha', forMs),
    faultAt(hitAt, 'kill alpha', forMs),
    faultAt(hitAt, 'restart alpha'),
    faultAt(hitAt, `pause alpha gate ${pick(random, [1, 2, 3])} ${forMs + 1500}ms`),
  ]);
  const failsAt = hitAt + forMs + Math.round(random.between(50, 2200));
  const fails = faultAt(
    failsAt,
    `${pick(random, ['freeze', 'kill', 'isolate'])} alpha`,
    FAULT_DURATION_UNTIL_RECOVERY_MS,
  );
  return {
    generated,
    schedule: buildSchedule([...betaAwayUntil(random, backAt), hit, fails], { endsAt: failsAt + 2000 }),
  };
}

/** Lets beta return, with `quorum: none`, while the daemon of the last node hangs, is dead or has just come back. */
function peerReturnsToLastNode(random: Random): GeneratedClusterAndSchedule {
  const mac = chance(random, 0.3) ? { mac: '02:00:5e:00:01:10' } : {};
  const packages = { web: { addresses: [{ address: pick(random, ['10.77.0.100', 'fd77::100']), ...mac }] } };
  const generated = buildClusterFromSpec('last-node', {
    nodes: 2,
    packages,
    file: { quorum: 'none', ...drawTargetLoss(random) },
  });
  const backAt = ALONE_BY_MS + Math.round(random.between(-200, 600));
  const forMs = pick(random, [Math.round(random.between(100, 2500)), FAULT_DURATION_UNTIL_RECOVERY_MS]);
  const injections = [
    ...betaAwayUntil(random, backAt),
    faultAt(ALONE_BY_MS, `${pick(random, ['freeze', 'kill'])} alpha`, forMs),
  ];
  if (chance(random, 0.4) && forMs !== FAULT_DURATION_UNTIL_RECOVERY_MS) {
    injections.push(
      faultAt(ALONE_BY_MS + forMs + random.between(1, 300), 'freeze alpha', FAULT_DURATION_UNTIL_RECOVERY_MS),
    );
  }
  return { generated, schedule: buildSchedule(injections, { endsAt: ALONE_BY_MS + 4500 }) };
}

export const SOLE_VOTER_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'sole-voter': {
    tries: 'a node returns while the only voter, which serves without a lease, stalls or restarts',
    isLater: true,
    draw: peerReturnsToSoleVoter,
  },
  'last-node': {
    tries: 'with "quorum: none", a node returns while the daemon of the last node hangs or is dead',
    isLater: true,
    draw: peerReturnsToLastNode,
  },
};
