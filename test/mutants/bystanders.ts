/** Planted bugs in the rules that keep the active node serving when its disk, a standby or the arbiter fails. */

import type { Mutant } from './mutant.js';

export const BYSTANDER_MUTANTS: readonly Mutant[] = [
  {
    name: 'role-stays-on-standby',
    plants: "the active node never asks for the coordinator's role",
    edits: [{ file: 'src/core/membership/membership.ts', find: 'shouldSeekRole(context)', replace: 'false' }],
    caughtBy: ['S25'],
    aim: 'bystanders',
    seed: 1,
  },
  {
    name: 'role-kept-after-transfer',
    plants: 'a coordinator that passes its role on stays in office too',
    edits: [
      {
        file: 'src/core/membership/elections/role-transfer.ts',
        find: '  abandonRole(state);\n',
        replace:
          "  enqueueWithoutWaitingForDisk(state, to, { kind: 'transfer', term, echo: { incarnation, sequence }, version: election.committed });\n  if (now > 0) return;\n",
      },
    ],
    caughtBy: ['S1', 'S4', 'S25', 'S24', 'L1', 'L3'],
    aim: 'role-transfer',
    seed: 4,
  },
  {
    name: 'late-write-silences-voter',
    plants: 'a voter whose disk is slow does not acknowledge the coordinator',
    edits: [{ file: 'src/core/membership/replication/follower.ts', find: 'if (!isLate || ', replace: 'if (true || ' }],
    caughtBy: ['S25'],
    aim: 'bystanders',
    seed: 1,
  },
  {
    name: 'hung-disk-deposes-active-node',
    plants: 'the active node gives up the role as soon as its disk hangs',
    edits: [
      { file: 'src/core/membership/replication/stalled-disk.ts', find: 'if (!stored || ', replace: 'if (true || ' },
    ],
    caughtBy: ['S25'],
    aim: 'bystanders',
    seed: 1,
  },
  {
    name: 'departing-voter-keeps-vote',
    plants: 'a standby that stops in order takes the quorum with it',
    edits: [
      {
        file: 'src/core/membership/voters/departing-voters.ts',
        find: 'if (departing.length === 0 || ',
        replace: 'if (true || ',
      },
    ],
    caughtBy: ['S25'],
    aim: 'bystanders',
    seed: 14,
  },
];
