/**
 * Tests a cluster and the counting of clients on the kernels of Debian 11 and Debian 13, in virtual machines.
 *
 * In CI, test/vm/debian-12-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { it } from 'vitest';
import { describeClusterOn } from './cluster-tests.js';
import { withVmFixture } from './fixture.js';
import { GATE_SELECTIONS, runGateTests } from './gate-case.js';

describeClusterOn('5.10');
describeClusterOn('6.12');

it.each(['5.10', '6.12'] as const)(
  "the client counters' kernel tests pass on Linux %s",
  { timeout: 3_600_000 },
  (version) => withVmFixture(version, (fixture) => runGateTests(fixture, GATE_SELECTIONS.clients)),
);
