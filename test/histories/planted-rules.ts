/** Lists rules that look like improvements, but do lasting harm in a mirror case. The judge must find each of them. */

import type { Mutant } from '../mutants/mutant.js';

export const PLANTED_RULES = {
  /** A package whose move has not helped returns once. It then stays down if only the second node is repaired. */
  'return-once': [
    {
      file: 'src/core/placement/policies/unreachable.ts',
      find: '    if (needsOptionalMove(snapshot, member, node)) continue;',
      replace: `const { cause, from = '' } = placementReasons(snapshot.clusterState, candidate.name).at(-1) ?? {};
        const wasUseless = cause === 'probe-failed' && hasStoppedMoving(snapshot, member);
        if (wasUseless && snapshot.reachability[member.name].facts.failedOn.includes(from)) {
          const failure = lastingFailure(snapshot, member, node);
          const home = failure && moveBack(inputs, from, failure);
          if (home) return home;
        }
        if (needsOptionalMove(snapshot, member, node)) continue;`,
    },
  ],
  /** A node without a lease never says that it serves, so a peer with a dead LACP member does not yield to it. */
  'suspended-never-serves': [
    {
      file: 'src/core/health/bonds/lacp-members.ts',
      find: "job.state === 'suspended' && !hearsPeer",
      replace: "job.state === 'suspended'",
    },
  ],
  /** One outage of 200 ms counts as flapping, so a package leaves a link that works again. */
  'one-outage-flaps': [
    {
      file: 'src/core/health/quality/flapping.ts',
      find: 'SUSPECTED: Threshold = { outages: 2, costMs: 500 }',
      replace: 'SUSPECTED: Threshold = { outages: 1, costMs: 200 }',
    },
    {
      file: 'src/core/health/quality/flapping.ts',
      find: 'FLAPPING: Threshold = { outages: 3, costMs: 2000 }',
      replace: 'FLAPPING: Threshold = { outages: 1, costMs: 200 }',
    },
  ],
  /** A node that has failed its trial is tried again, so its clients lose the service repeatedly. */
  'failed-trial-repeated': [
    { file: 'src/core/reachability/trial.ts', find: 'avoidNode(known, pkg, left, now);', replace: '' },
    {
      file: 'src/core/placement/policies/optional-moves.ts',
      find: 'findUnresolvedFailure(snapshot, candidate, to) ??',
      replace: '',
    },
  ],
  /** An unreachable package waits 8 s instead of 2 before it moves, or moves back. */
  'unreachable-waits-longer': [
    {
      file: 'src/core/placement/policies/unreachable.ts',
      find: 'ANNOUNCEMENT_WAIT_MS: Ms = 2000',
      replace: 'ANNOUNCEMENT_WAIT_MS: Ms = 8000',
    },
  ],
  /** A network counts as up while any of its interfaces is, even one that it may not use, so its packages stay and are down. */
  'locked-standby-counts': [
    { file: 'src/core/takeover/switch/stuck-nets.ts', find: 'failedNics[own.net] = net.active;', replace: 'continue;' },
  ],
} satisfies Record<string, Mutant['edits']>;

export type PlantedRule = keyof typeof PLANTED_RULES;
