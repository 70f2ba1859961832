/** Planted bugs in the reachability probes, and in the verdict that says whether clients are served. */
import type { Mutant } from './mutant.js';

export const REACHABILITY_MUTANTS: readonly Mutant[] = [
  {
    name: 'lost-pings-ignored',
    plants: 'lost pings from a virtual IP prove nothing, even while the control pings are answered',
    edits: [
      {
        file: 'src/core/reachability/return-path.ts',
        find: "setResult(context, own, 'fails');",
        replace: "setResult(context, own, 'inconclusive');",
      },
    ],
    caughtBy: ['L12'],
    aim: 'unreachable',
    seed: 30,
  },
  {
    name: 'filtered-probe-believed',
    plants: 'the failure of an outside check counts as an outage, although only one node has seen it',
    edits: [
      { file: 'src/core/reachability/finding.ts', find: "byProbe('doubtful', ", replace: "byProbe('unreachable', " },
    ],
    caughtBy: ['S24'],
    aim: 'unreachable',
    seed: 12,
  },
];
