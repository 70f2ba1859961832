/**
 * Explores clusters whose daemons are upgraded and downgraded at every restart.
 *
 * In CI, test/daemon/upgrade-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { expect, onTestFinished, test } from 'vitest';
import { whyReleasesUnavailable } from '../release.js';
import { repetitions } from '../repetitions.js';
import { SEED } from '../seed.js';
import { MutantBuilder } from './build.js';
import { mixedVersions } from './mixed-versions.js';
import { runExplorerProcess } from './trial.js';

const STRATEGIES = [undefined, 'bystanders', 'role-transfer', 'patching', 'forced-quorum', 'snapshot-rollback'];
const COUNT = repetitions(10);
const WITHIN_MS = 60_000 * COUNT;

test.skipIf(whyReleasesUnavailable()).each(STRATEGIES)(
  'daemons of the last release and of this version violate no invariant together (strategy %s)',
  { timeout: WITHIN_MS },
  async (aim) => {
    const builder = new MutantBuilder();
    onTestFinished(() => builder.end());
    const explorer = await builder.build(mixedVersions());
    const order = { ...(aim && { aim }), from: SEED, to: SEED + COUNT - 1, untilCaught: false };
    const { lines, broke } = await runExplorerProcess({ explorer, order, withinMs: WITHIN_MS });
    expect([broke, lines.length]).toEqual([null, COUNT]);
    expect(lines.filter(({ violations }) => violations.length > 0)).toEqual([]);
  },
);
