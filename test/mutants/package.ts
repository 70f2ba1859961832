/** Planted bugs in package placement, and in the conditions for moving a package to another node. */

import type { Mutant } from './mutant.js';

export const PACKAGE_MUTANTS: readonly Mutant[] = [
  {
    name: 'stale-pass-believed',
    plants: 'after a failed health check, a package moves to a node whose last passing result is outdated',
    edits: [
      {
        file: 'src/core/placement/candidates/check-results.ts',
        find: '  return there?.passes === true && there.failure >=',
        replace: '  return there?.passes === true && 0 * there.failure + Infinity >=',
      },
    ],
    caughtBy: ['L6'],
    aim: 'services-die',
    seed: 9,
  },
  {
    name: 'halt-and-start-overlap',
    plants: 'a package starts on another node as soon as the active node is told to stop it',
    edits: [
      {
        file: 'src/core/membership/moves/release.ts',
        find: "if (ordered === 'halt' && hasConfirmedRelease(context, coordinator, node, name))",
        replace: "if (ordered === 'halt')",
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'moves-with-stops',
    seed: 1,
  },
  {
    name: 'let-go-not-heard',
    plants: 'the coordinator ignores that a node has released a package, and waits for its lease to expire',
    edits: [
      {
        file: 'src/core/membership/moves/release.ts',
        find: 'return hasStoredCommittedState(coordinator, node) && !isListed(coordinator.answered',
        replace: 'return false && !isListed(coordinator.answered',
      },
    ],
    caughtBy: ['L1', 'L3', 'L4', 'L5'],
    aim: 'plain-moves',
    seed: 3,
  },
  {
    name: 'epoch-kept',
    plants: 'a package keeps its epoch when it moves to another node',
    edits: [
      {
        file: 'src/core/membership/moves/transitions.ts',
        find: "node: wanted.node, epoch, state: 'run', giver:",
        replace: "node: wanted.node, epoch: present.epoch, state: 'run', giver:",
      },
    ],
    caughtBy: ['S4'],
    aim: 'plain-moves',
    seed: 1,
  },
  {
    name: 'failback-at-once',
    plants: 'a package fails back as soon as its primary node returns',
    edits: [
      {
        file: 'src/core/placement/policies/failback.ts',
        find: 'isDue: snapshot.lasts(condition, delayMs) };',
        replace: 'isDue: snapshot.lasts(condition, delayMs) || true };',
      },
    ],
    caughtBy: ['L6', 'S10'],
    aim: 'home-comes-and-goes',
    seed: 1,
  },
  {
    name: 'move-outlives-target',
    plants: 'a package keeps waiting for the node that an operator chose, even if that node is offline',
    edits: [
      {
        file: 'src/core/placement/decision.ts',
        find: ' &&\n      whyPackageWillNotRun(snapshot, name, requestedNode) === null;',
        replace: ' && (whyPackageWillNotRun(snapshot, name, requestedNode) === null || true);',
      },
      {
        file: 'src/core/placement/requests/task.ts',
        find: '      if (failed !== null) return `',
        replace: "      if (failed !== null && name === '') return `",
      },
    ],
    caughtBy: ['L1'],
    aim: 'ill-in-a-move',
    seed: 2,
  },
  {
    name: 'dead-holder-keeps-it',
    plants: 'a package never fails over from an offline node',
    edits: [
      {
        file: 'src/core/membership/moves/release.ts',
        find: 'now >= lostWithLeasesExpiredAt(',
        replace: 'now < 0 * lostWithLeasesExpiredAt(',
      },
    ],
    caughtBy: ['L1'],
    aim: 'holder-dead',
    seed: 2,
  },
  {
    name: 'disk-of-target-unseen',
    plants: 'a package is moved to a node that has reported that it cannot write its state',
    edits: [
      {
        file: 'src/core/placement/candidates/eligibility.ts',
        find: '  if (!stores) return ',
        replace: "  if (health === 'alive') return null;\n  if (!stores) return ",
      },
      {
        file: 'src/core/placement/candidates/eligibility.ts',
        find: '  if (there.isBehind) return ',
        replace: '  if (there.isBehind && !byOperator) return ',
      },
    ],
    caughtBy: ['L6'],
    aim: 'move-to-a-full-disk',
    seed: 1,
  },
  {
    name: 'served-in-fragments',
    plants: 'a node that repeatedly loses its lease keeps its packages',
    edits: [
      {
        file: 'src/core/membership/peers/fitness-state.ts',
        find: '  return leaseLosses.length === LEASE_LOSS_LIMIT && now',
        replace: '  return leaseLosses.length > LEASE_LOSS_LIMIT && now',
      },
    ],
    caughtBy: ['L1'],
    aim: 'ill-in-a-move',
    seed: 1,
  },
  {
    name: 'moves-max-stops-failover',
    plants: 'a package that has moved `movesMax` times does not fail over, even from a dead node',
    edits: [
      {
        file: 'src/core/placement/policies/leaving.ts',
        find: '  const mayMove = canMoveAutomatically(inputs);',
        replace:
          '  const mayMove = canMoveAutomatically(inputs) && (snapshot.memory.moves[candidate.name] ?? []).length < candidate.movesMax;',
      },
    ],
    caughtBy: ['L1'],
    aim: 'failures-then-death',
    seed: 1,
  },
  {
    name: 'ban-keeps-package-down',
    plants: 'a package is never retried on a node where one of its programs has failed',
    edits: [
      {
        file: 'src/core/placement/candidates/eligibility.ts',
        find: 'byOperator || there.ignoresEarlierFailures ? undefined',
        replace:
          "byOperator || (there.ignoresEarlierFailures && there.jobs[candidate.name]?.failure !== 'here') ? undefined",
      },
    ],
    caughtBy: ['L1'],
    aim: 'crash-loop',
    seed: 1,
  },
  {
    name: 'back-off-never-grows',
    plants: 'a package that keeps failing is retried every second',
    edits: [
      {
        file: 'src/core/placement/policies/damping.ts',
        find: 'isRepeated ? recent.backOffMs : 0, BACK_OFF_FIRST_MS',
        replace: 'isRepeated ? recent.backOffMs / 2 : 0, BACK_OFF_FIRST_MS',
      },
    ],
    caughtBy: ['L6'],
    aim: 'crash-loop',
    seed: 1,
  },
  {
    name: 'failback-ignores-moves-max',
    plants: 'a package fails back however often it has moved',
    edits: [
      {
        file: 'src/core/placement/policies/failback.ts',
        find: '  if (movedTooOften(snapshot, candidate)) return',
        replace: '  if (false) return',
      },
    ],
    caughtBy: ['L6'],
    aim: 'primary-keeps-failing',
    seed: 4,
  },
  {
    name: 'required-check-last-resort',
    plants: 'a required check is treated as optional if no node passes it',
    edits: [
      {
        file: 'src/core/health/checks/check.ts',
        find: '  return verdict?.failing != null && !checks[verdict.failing]!.required;',
        replace: '  return verdict?.failing != null;',
      },
    ],
    caughtBy: ['S17'],
    aim: 'stale-standby',
    seed: 2,
  },
  {
    name: 'full-standby-counts-as-ready',
    plants: 'the status says nothing about a package whose standby nodes have no room for it',
    edits: [
      {
        file: 'src/core/placement/reporting/failover-readiness.ts',
        find: "const mayLackRoom = pkg.givesWay || pkg.failover === 'manual';",
        replace: 'const mayLackRoom = true;',
      },
    ],
    caughtBy: ['L16'],
    aim: 'scarce-room',
    seed: 10,
  },
];
