import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { packetTimeouts } from '../../../drivers/gate-extension.js';
import { generateGateTransactions } from '../../../drivers/gate-write.js';
import { KEY_SET, keyLifetimeMs, renewalChain } from '../../../drivers/linux/gate/packet-rules.js';
import { LeaseRenewalBatches } from '../../../drivers/linux/gate/renewal.js';
import { GATE_TABLES } from '../../../drivers/linux/gate/rules.js';
import { encodeNftBatch } from '../../../drivers/linux/netlink/batch.js';
import { addElements, newRule } from '../../../drivers/linux/netlink/nftables.js';
import { leaseMs } from '../../../src/base/lease-duration.js';
import { findTimingViolations, withDefaultTimingSettings } from '../../../src/config/timing.js';

/** A duration in the file may have a fraction of a millisecond. */
const duration = (min: number, max: number) => fc.integer({ min: 10 * min, max: 10 * max }).map((it) => it / 10);
const acceptedTiming = fc
  .record(
    {
      nodeTimeoutMs: fc.oneof(duration(30, 300), duration(300, 60_000)),
      heartbeatMs: duration(5, 50),
      marginMs: duration(15, 100),
      renewLateMaxMs: duration(1, 100),
    },
    { requiredKeys: ['nodeTimeoutMs', 'heartbeatMs', 'marginMs'] },
  )
  .map(withDefaultTimingSettings)
  .filter((timing) => findTimingViolations(timing).length === 0);

test('every accepted timing gives transactions and rules that can be encoded for the kernel', async () => {
  await fc.assert(
    fc.property(acceptedTiming, fc.boolean(), (timing, wasQuick) => {
      const timeouts = packetTimeouts(leaseMs(timing), timing.renewLateMaxMs);
      const rules = GATE_TABLES.flatMap((table) => [
        ...addElements(table, KEY_SET.name, [{ key: Buffer.alloc(4), timeoutMs: keyLifetimeMs(timeouts) }]),
        ...renewalChain(table.family, timeouts, 1).rules.map((rule) => newRule(table, 'renew', rule)),
      ]);
      expect(encodeNftBatch(rules).bytes.length).toBeGreaterThan(0);

      const order = { held: ['10.77.0.100'], leaseEnd: leaseMs(timing) };
      const options = { tokenMs: timing.renewLateMaxMs, history: { wasQuick }, now: () => 0, newer: () => null };
      const write = generateGateTransactions(order, options);
      const [arm, act] = [write.next().value, write.next('done').value];
      expect([arm, act]).toMatchObject([{ do: 'arm' }, { do: 'act' }]);
      const [tokenMs, openMs] = [arm, act].map((step) => (step as { forMs: number }).forMs) as [number, number];
      const batches = new LeaseRenewalBatches();
      expect(encodeNftBatch(batches.arm(tokenMs)).bytes.length).toBeGreaterThan(0);
      expect(batches.act(Math.floor(openMs), null).bytes.length).toBeGreaterThan(0);
      // The kernel takes a timeout of 0 for none.
      expect(Math.min(tokenMs, openMs, ...timeouts.tokens, ...timeouts.leases)).toBeGreaterThanOrEqual(1);
    }),
    { numRuns: 40 },
  );
});
