/** Lists rules that look like improvements, but do lasting harm in a mirror case. The judge must find each of them. */
import type { Mutant } from '../mutants/mutant.js';

export const PLANTED_RULES = {
  /** A package whose move has not helped returns once. It then stays down if only the second node is repaired. */
  'return-once': [
    {
      file: 'src/core/placement/policies/unreachable.ts',
      find: '    if (needsOptionalMove(snapshot, member, node)) continue;',
      replace: `const { cause, from = '' } = placementReasons(snapshot.document, candidate.name).at(-1) ?? {};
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
} satisfies Record<string, Mutant['edits']>;

export type PlantedRule = keyof typeof PLANTED_RULES;
