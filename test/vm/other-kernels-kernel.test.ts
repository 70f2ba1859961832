/**
 * Tests a cluster, the gate and the counting of clients on the kernels of Debian 11 and Debian 13, and the renewal of the
 * lease on those and on Debian 12's, in virtual machines.
 *
 * In CI, test/vm/debian-12-kernel.test.ts covers this feature.
 * @module-tag release
 */
import { describe, it } from 'vitest';
import { describeClusterOn } from './cluster-tests.js';
import { withVmFixture } from './fixture.js';
import { GATE_SELECTIONS, runGateTests } from './gate-case.js';

describeClusterOn('5.10');
describeClusterOn('6.12');

it.each(['5.10', '6.1', '6.12'] as const)(
  'G9: packets renew the lease on Linux %s',
  { timeout: 3_600_000 },
  (version) => withVmFixture(version, (fixture) => runGateTests(fixture, GATE_SELECTIONS.packets)),
);

describe.each(['5.10', '6.12'] as const)('on Linux %s', { timeout: 3_600_000 }, (version) => {
  it.each(['gate', 'clients'] as const)('the kernel tests of the selection "%s" pass', (name) =>
    withVmFixture(version, (fixture) => runGateTests(fixture, GATE_SELECTIONS[name])),
  );
});
