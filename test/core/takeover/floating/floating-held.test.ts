/**
 * Tests rule N5 when the kernel and the gate give little information: an address counts as held until it is certainly
 * gone.
 */

import { expect, it } from 'vitest';
import type { GateOutcome } from '../../../../src/core/input.js';
import { FloatingBench, packageWithAddresses, FLOATING_V4 } from './floating-bench.js';

const MAIL = '10.77.0.101';

it.each(['gate', 'lifetime', 'none'] as const)(
  'N5: a node does not report a virtual IP as released when its NIC disappears, because it returns with the NIC (fence: %s)',
  (fence) => {
    const bench = new FloatingBench({ fence }).start();
    bench.grant({ web: 5 }, 5000);
    bench.pass(1000);
    for (const nic of ['eth0', 'eth1']) {
      delete bench.kernel.nics[nic];
      bench.health(nic, 'down', 'missing');
    }
    bench.observe();
    expect(bench.job()).toMatchObject({ state: 'running', held: true });
    bench.halt();
    expect(bench.job()).toMatchObject({ state: 'halted', held: false });
  },
);

/** Makes gate writes take effect in the kernel while their answers get lost. */
function loseGateAnswers(bench: FloatingBench): void {
  bench.gateAnswer = (order): GateOutcome => {
    bench.gate = { held: order.held, leaseEnd: order.leaseEnd };
    return { ok: false, why: 'failed', text: 'the kernel did not answer' };
  };
}

it('N5, G1: a virtual IP that a failed firewall update may have allowed is not reported as released until an update without it is acknowledged', () => {
  const bench = new FloatingBench({
    packages: [packageWithAddresses('web', FLOATING_V4), packageWithAddresses('mail', MAIL)],
  }).start();
  bench.grant({ web: 5 });
  bench.pass(100);
  loseGateAnswers(bench);
  bench.place({ web: 5, mail: 6 });
  bench.servingPermission.may = { web: { term: 1, revision: 5 }, mail: { term: 1, revision: 6 } };
  bench.wake();
  expect(bench.gate.held).toContain(MAIL);
  expect(bench.gateOrders).toEqual([]);
  bench.place({ web: 5 });
  bench.servingPermission.may = { web: { term: 1, revision: 5 } };
  bench.wake();
  expect(bench.addresses()).toEqual([FLOATING_V4]);
  expect(bench.job('mail').held).toBe(true);
  bench.gateAnswer = () => ({ ok: true });
  bench.pass(50, false);
  expect(bench.gate.held).toEqual([FLOATING_V4]);
  expect(bench.job('mail').held).toBe(false);
});
