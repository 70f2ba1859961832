/** Planted bugs in the route metric of routed networks, and in the commands that move provider addresses. */

import type { Mutant } from './mutant.js';

const CLAIM = 'src/core/takeover/provider/claim.ts';

export const ROUTED_MUTANTS: readonly Mutant[] = [
  {
    name: 'constant-metric',
    plants: 'every node advertises a virtual IP with the same metric, so the route to a hung daemon stays the best',
    edits: [
      {
        file: 'src/core/takeover/floating/host-route.ts',
        find: 'metric: metricOfEpoch(epoch)',
        replace: 'metric: 100',
      },
    ],
    caughtBy: ['L10'],
    aim: 'routed',
    seed: 10,
  },
  {
    name: 'provider-never-verified',
    plants: 'a provider address is not verified after its confirmation, so a late claim goes unnoticed',
    edits: [
      {
        file: CLAIM,
        find: "schedule(claim, 'holder', now + intervalMs);",
        replace: "schedule(claim, 'holder', Infinity);",
      },
    ],
    caughtBy: ['L11'],
    aim: 'providers',
    seed: 20,
  },
  {
    name: 'claimed-by-former-node',
    plants: 'a node keeps claiming a provider address after the package has left it',
    edits: [
      {
        file: CLAIM,
        find: "return job?.state === 'running' && job.epoch !== null ? formatStateVersion(job.epoch) : null;",
        replace:
          "return job?.state === 'running' || 'claimed' in job! ? Object.assign(job, { claimed: '1' }).claimed : null;",
      },
    ],
    caughtBy: ['S20'],
    aim: 'providers',
    seed: 9,
  },
  {
    name: 'retry-after-ignored',
    plants: 'a node that is rate limited applies its own back-off, and ignores how long the provider asks it to wait',
    edits: [{ file: CLAIM, find: 'Math.min(retryAfterMs, RETRY_AFTER_MAX_MS)', replace: '0' }],
    caughtBy: ['S21'],
    aim: 'providers',
    seed: 9,
  },
  {
    name: 'provider-error-moves',
    plants: "an error of the provider's API counts as a failure of the package on its node",
    edits: [
      {
        file: CLAIM,
        find: 'claim.failures++;',
        replace: "claim.failures++; context.env.jobs[target.package]!.failure = 'here';",
      },
    ],
    caughtBy: ['S22'],
    aim: 'providers',
    seed: 1,
  },
];
