/** Planted bugs that show only when an operator follows the procedures of the manual. */

import type { Mutant } from './mutant.js';

export const PROCEDURE_MUTANTS: readonly Mutant[] = [
  {
    name: 'every-stop-lends',
    plants: 'the nodes of a site that shuts down lend their votes to the last one',
    edits: [
      {
        file: 'src/core/membership/voters/departing-voters.ts',
        find: '  if (mayBeSiteShutdown(context, clusterState, departing)) return;\n',
        replace: '',
      },
    ],
    caughtBy: ['L1', 'L5'],
    aim: 'site-shutdown',
    seed: 7,
  },
  {
    name: 'loan-never-ends',
    plants: 'lent votes are not restored until all of their nodes are back',
    edits: [
      {
        file: 'src/core/membership/voters/voters.ts',
        find: 'const { lentVoters = [] } = clusterState;',
        replace: 'const lentVoters = [];',
      },
    ],
    caughtBy: ['L1', 'L5'],
    aim: 'patching',
    seed: 1,
  },
  {
    name: 'boots-on-own-vote',
    plants: 'the only voter elects itself after a boot, without hearing from a majority',
    edits: [
      {
        file: 'src/core/membership/elections/boot.ts',
        find: 'return isEnough ? [] : unheard;',
        replace: 'return [];',
      },
    ],
    caughtBy: ['S1', 'S4', 'S11', 'S14'],
    aim: 'forced-quorum',
    seed: 1,
  },
  {
    name: 'restart-counts-as-boot',
    plants: 'the only voter waits for a majority after a restart of its daemon',
    edits: [{ file: 'src/core/membership/elections/boot.ts', find: 'saveBootMark(context, true);', replace: '' }],
    caughtBy: ['L1'],
    aim: 'last-node-upgrade',
    seed: 3,
  },
  {
    name: 'double-run-unreported',
    plants: 'only the node that finds out that an exclusive package ran twice raises the alarm',
    edits: [
      { file: 'src/core/membership/fencing/double-run.ts', find: 'report(context, name, found.nodes);', replace: ';' },
    ],
    caughtBy: ['L14'],
    aim: 'forced-quorum',
    seed: 3,
  },
  {
    name: 'silent-after-reunion',
    plants: 'a forced node does not announce its addresses again when a second quorum gives them up',
    edits: [
      {
        file: 'src/core/membership/peers/node-view.ts',
        find: "if (state.kind !== 'solo' && forced === null) return false;",
        replace: "if (state.kind !== 'solo') return false;",
      },
    ],
    caughtBy: ['S9'],
    aim: 'forced-quorum',
    seed: 3,
  },
  {
    name: 'starts-beside-peer',
    plants: 'a node starts an exclusive package under an existing placement while an online peer holds it',
    edits: [
      {
        file: 'src/core/takeover/floating/serving-permission.ts',
        find: '  if (awaitedRelease(context, name) !== null) return null;\n',
        replace: '',
      },
    ],
    caughtBy: ['S11', 'S14'],
    aim: 'second-power-cut',
    seed: 1,
  },
  {
    name: 'forces-share-term',
    plants: 'every node that is forced adds the same number to its term',
    edits: [{ file: 'src/core/membership/elections/formation.ts', find: 'unixMs === undefined', replace: 'true' }],
    caughtBy: ['L15'],
    aim: 'second-power-cut',
    seed: 8,
  },
  {
    name: 'elects-in-forced-range',
    plants: 'a second quorum that has heard the term of a force holds its next election in the range of that force',
    edits: [
      {
        file: 'src/core/membership/elections/histories.ts',
        find: 'isInForeignTerm(context, clusterState) ? nextOwnRange(context) : ',
        replace: '',
      },
    ],
    caughtBy: ['L15'],
    aim: 'second-power-cut',
    seed: 1,
  },
  {
    name: 'record-outlives-history',
    plants: 'a node keeps its cluster state if that of a later force has a lower revision number',
    edits: [
      {
        file: 'src/core/membership/replication/adoption.ts',
        find: '<= 0) return false;',
        replace:
          '<= 0 || (clusterState.version.revision || Infinity) < state.record.document?.version.revision) return false;',
      },
    ],
    caughtBy: ['L15'],
    aim: 'second-power-cut',
    seed: 1,
  },
  {
    name: 'older-placement-ignored',
    plants: 'a node reports no double run if the winning history has an older placement than its own',
    edits: [
      { file: 'src/core/takeover/program/stop-verification.ts', find: 'order === 0 ||', replace: 'order >= 0 ||' },
    ],
    caughtBy: ['L14'],
    aim: 'second-power-cut',
    seed: 1,
  },
  {
    name: 'tie-breaker-on-node-votes',
    plants: 'a tie-breaker that runs on one of three or more nodes becomes a voter',
    edits: [
      {
        file: 'src/core/membership/voters/voters.ts',
        find: "'object' && hasVotingArbiter(env.cluster)",
        replace: "'object' && quorum.arbiter !== undefined",
      },
    ],
    caughtBy: ['L1', 'L5'],
    aim: 'tie-breaker-on-node',
    seed: 4,
  },
  {
    name: 'rollback-unnoticed',
    plants: 'a node that was rolled back to a snapshot continues its run',
    edits: [
      {
        file: 'src/core/health/sessions/admission.ts',
        find: '  detectRollback(context, peer, heartbeat);\n',
        replace: '',
      },
    ],
    caughtBy: ['L1'],
    aim: 'snapshot-rollback',
    seed: 15,
  },
];
