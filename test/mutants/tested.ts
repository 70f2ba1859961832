/** Planted bugs that the explorer cannot find. Each one names the unit test that must fail when the bug is present. */
import type { Mutant } from './mutant.js';

export interface UnitTestedMutant extends Pick<Mutant, 'name' | 'plants' | 'edits'> {
  /** The reason why no seed exposes the bug. */
  because: string;
  test: { file: string; name: string };
}

export const UNIT_TESTED_MUTANTS: readonly UnitTestedMutant[] = [
  {
    name: 'grant-of-former-run',
    plants: 'a daemon accepts a lease that was granted to its previous run',
    because:
      'a heartbeat has to be under way for a whole restart, and to fit the number of an answer of the next daemon',
    edits: [{ file: 'src/core/membership/lease.ts', find: 'echo.incarnation !== world.incarnation || ', replace: '' }],
    test: { file: 'test/core/membership/coordinator.test.ts', name: 'a grant for another incarnation' },
  },
  {
    name: 'edited-file-overwritten',
    plants: 'a configuration file that was edited by hand is mistaken for an old revision and overwritten',
    because: 'what is lost is an edit, and no invariant looks at those',
    edits: [{ file: 'src/core/revision-record.ts', find: "diskId === onDisk ? 'old' : 'edited'", replace: "'old'" }],
    test: { file: 'test/core/revision-record.test.ts', name: 'the file on disk is a manual edit' },
  },
  {
    name: 'transfer-accepted-twice',
    plants: "a node takes the coordinator's role over again when a copy of the transfer arrives",
    because: 'the copy has to stay under way until the role has moved on, while the cluster state stays the same',
    edits: [{ file: 'src/core/membership/role-transfer.ts', find: '(state.roleTaken?.sequence ?? 0)', replace: '0' }],
    test: { file: 'test/core/membership/role-transfer.test.ts', name: 'a repeated transfer' },
  },
  {
    name: 'late-vote-ignored',
    plants: 'a candidate ignores a vote that a slow disk has delayed',
    because: 'no invariant limits the time of an election while disks are slow',
    edits: [{ file: 'src/core/membership/election.ts', find: ', ...(candidacy && { candidacy }) }', replace: ' }' }],
    test: { file: 'test/core/membership/role-transfer.test.ts', name: 'a vote that arrives after' },
  },
];
