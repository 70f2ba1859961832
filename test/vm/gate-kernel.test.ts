/**
 * Repeats the gate's kernel tests on the kernels of Debian 11, 12 and 13, in virtual machines.
 *
 * In CI, test/drivers/linux/gate-kernel.test.ts and test/drivers/linux/gate-packets-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { it } from 'vitest';
import { withVmFixture } from './fixture.js';
import { GATE_SELECTIONS, runGateTests } from './gate-case.js';

it.each(['5.10', '6.1', '6.12'] as const)(
  'G9: packets renew the lease on Linux %s',
  { timeout: 3_600_000 },
  (version) => withVmFixture(version, (fixture) => runGateTests(fixture, GATE_SELECTIONS.packets)),
);

it.each(['5.10', '6.12'] as const)("the gate's kernel tests pass on Linux %s", { timeout: 3_600_000 }, (version) =>
  withVmFixture(version, (fixture) => runGateTests(fixture, GATE_SELECTIONS.gate)),
);
