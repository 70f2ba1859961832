/** Defines strategies for elections, votes and changes of voters at the worst moments. */

import type { Random } from '../../../../drivers/simulator/random.js';
import { faultAt } from '../injection.js';
import type { FaultInjectionStrategy } from './fixture.js';
import {
  FIRST_INJECTION_MS,
  buildClusterFromSpec,
  CLUSTER_FORMED_BY_MS,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  FAST_ELECTION_TIMING,
  buildSchedule,
  sometimesWithoutRelays,
  type GeneratedClusterAndSchedule,
} from './fixture.js';
import { movePackageAt } from './partitions.js';

/**
 * Generates a run that favors a candidate with outdated state. Two voters miss the newest package placement. When the
 * coordinator and the package's owner then fail, only one of those two can reach enough voters. The remaining node that
 * has the placement cannot receive from the fourth node, so it cannot be elected instead.
 */
function staleCandidate(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('old-document', { nodes: 5 });
  const back = random.between(300, 700);
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, 'fifth'),
      faultAt(FIRST_INJECTION_MS, 'split first,second,fifth|third,fourth', back),
      movePackageAt(FIRST_INJECTION_MS + 50, 'first'),
      faultAt(FIRST_INJECTION_MS + back - 2, 'isolate first', FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(FIRST_INJECTION_MS + back - 1, 'power-off second', FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(FIRST_INJECTION_MS + back, 'block fourth fifth', FAULT_DURATION_UNTIL_RECOVERY_MS),
    ]),
  };
}

/**
 * Cuts off two of five nodes. While the rest shrink the voter set, one of them has such a slow disk that it dies before
 * storing the change.
 */
function votersShrink(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('voters-shrink', { nodes: 5 });
  const shrunk = FIRST_INJECTION_MS + random.between(1850, 2500);
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, 'first'),
      faultAt(FIRST_INJECTION_MS, 'split first,second,third|fourth|fifth', shrunk - FIRST_INJECTION_MS),
      faultAt(FIRST_INJECTION_MS, 'disk-slow third 60', shrunk + 200 - FIRST_INJECTION_MS),
      faultAt(shrunk, 'kill third', 1),
      faultAt(shrunk + 1, 'split first,second|third,fourth,fifth', FAULT_DURATION_UNTIL_RECOVERY_MS),
    ]),
  };
}

/**
 * Generates a run in which a package's new placement reaches only one node. The old owner releases the package and
 * reports that, but no longer receives messages from its coordinator. The other nodes elect a new coordinator without
 * knowing of the placement.
 */
function proposalLost(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('proposal-lost', sometimesWithoutRelays(random, { nodes: 5 }));
  const deaf = FIRST_INJECTION_MS + random.between(15, 50);
  const rest = ['third', 'fourth', 'fifth'];
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, 'third'),
      faultAt(FIRST_INJECTION_MS - 1, 'kernel-slow third 40ms', 300),
      movePackageAt(FIRST_INJECTION_MS, 'second'),
      ...rest.map((name) => faultAt(deaf, `block first ${name}`, FAULT_DURATION_UNTIL_RECOVERY_MS)),
      faultAt(deaf, `split second|${rest.join(',')}`, FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(deaf, 'block fourth first', FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(deaf, 'block fifth first', FAULT_DURATION_UNTIL_RECOVERY_MS),
      faultAt(FIRST_INJECTION_MS + 130, 'block third first', FAULT_DURATION_UNTIL_RECOVERY_MS),
    ]),
  };
}

/**
 * Lets two candidates that cannot reach each other ask the same voter, which dies between the two requests and loses
 * its vote.
 */
function promiseForgotten(random: Random): GeneratedClusterAndSchedule {
  const timing = { ...FAST_ELECTION_TIMING, nodeTimeout: '3s' };
  const generated = buildClusterFromSpec('promise-forgotten', { nodes: 3, timing });
  const dies = FIRST_INJECTION_MS + random.between(450, 1100);
  // The voter is the node whose name sorts last, because that node withdraws in favor of any other candidate (rule E4).
  return {
    generated,
    schedule: buildSchedule([
      faultAt(FIRST_INJECTION_MS, 'split alpha|beta', FAULT_DURATION_UNTIL_RECOVERY_MS),
      // alpha returns just before the voter, so that it campaigns first.
      faultAt(FIRST_INJECTION_MS, 'kill alpha', dies - FIRST_INJECTION_MS - random.between(5, 40)),
      faultAt(FIRST_INJECTION_MS, 'disk-slow gamma 300', dies + 200 - FIRST_INJECTION_MS),
      faultAt(dies, 'kill gamma', 1),
      faultAt(dies, 'block beta gamma', Math.round(random.between(400, 1200))),
      // Send conflicting commands to the two nodes that may both be coordinator in the same term.
      ...[1400, 1800, 2300].flatMap((after) => [
        { ...movePackageAt(dies + after, 'beta'), node: 'beta' },
        { ...movePackageAt(dies + after + 1, 'gamma'), node: 'alpha' },
      ]),
    ]),
  };
}

export const ELECTION_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'old-document': {
    tries: 'a node that has missed the latest package assignment becomes a candidate for coordinator',
    draw: staleCandidate,
  },
  'voters-shrink': { tries: 'nodes return while they are being removed from the set of voters', draw: votersShrink },
  'proposal-lost': {
    tries: 'the coordinator assigns a package, but only one node receives the decision before it is lost',
    draw: proposalLost,
  },
  'promise-forgotten': { tries: 'a voter forgets a vote because its disk was slow', draw: promiseForgotten },
};
