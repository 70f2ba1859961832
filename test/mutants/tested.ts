/** Planted bugs that the explorer does not meet, each with the test of its rule, which has to fail with it. */
import type { Mutant } from './mutant.js';

export interface Tested extends Pick<Mutant, 'name' | 'plants' | 'edits'> {
  /** Why no seed shows it. */
  because: string;
  test: { file: string; name: string };
}

export const TESTED: readonly Tested[] = [
  {
    name: 'grant-of-former-run',
    plants: 'a grant for the daemon before counts for this one',
    because:
      'a heartbeat has to be under way for a whole restart, and to fit the number of an answer of the next daemon',
    edits: [{ file: 'src/membership/lease.ts', find: 'echo.incarnation !== world.incarnation || ', replace: '' }],
    test: { file: 'test/membership/coordinator.test.ts', name: 'a grant of another run' },
  },
  {
    name: 'edited-file-overwritten',
    plants: 'a cluster file that somebody has edited counts as an old one, and is replaced',
    because: 'what is lost is an edit, and no invariant looks at those',
    edits: [{ file: 'src/daemon/file-record.ts', find: "diskId === onDisk ? 'old' : 'edited'", replace: "'old'" }],
    test: { file: 'test/daemon/file-record.test.ts', name: 'finds an edit on its disk' },
  },
];
