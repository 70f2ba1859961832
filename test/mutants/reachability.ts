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
    plants: 'the failure of a repeated check counts as an outage, although the active node does not confirm it',
    edits: [
      {
        file: 'src/core/reachability/finding.ts',
        find: "isConfirmed = own.result === 'fails' ||",
        replace: 'isConfirmed = true ||',
      },
    ],
    caughtBy: ['S24', 'S10'],
    aim: 'service-ports',
    seed: 21,
  },
  {
    name: 'ping-outranks-clients',
    plants: 'a failing ping from a virtual IP counts as an outage while clients are answered',
    edits: [
      {
        file: 'src/core/reachability/derived-probes.ts',
        find: "isProven ? 'fails' :",
        replace: "isProven || probe.kind === 'ping' ? 'fails' :",
      },
    ],
    caughtBy: ['S24', 'S10'],
    aim: 'service-ports',
    seed: 36,
  },
  {
    name: 'attempts-count-as-answers',
    plants: 'a port counts as serving while clients try it, whether or not they are answered',
    edits: [
      {
        file: 'src/core/reachability/client-counts.ts',
        find: 'isServed = answered > 0 ||',
        replace: 'isServed = attempts > 0 ||',
      },
    ],
    caughtBy: ['L12'],
    aim: 'service-ports',
    seed: 45,
  },
  {
    name: 'banned-client-believed',
    plants: 'one client that fails proves an outage of its port, although an observer can connect',
    edits: [
      {
        file: 'src/core/reachability/port-verdict.ts',
        find: 'if (isConfirmed) return',
        replace: 'if (true) return',
      },
    ],
    caughtBy: ['S24', 'S10'],
    aim: 'service-ports',
    seed: 40,
  },
];
