/** Tests the computation of the lease duration. */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { leaseMs, safeWaitForLeaseExpiryMs } from '../../src/base/lease-duration.js';
import { TIMING_PROFILES } from '../../src/config/timing.js';

describe('lease duration', () => {
  test('the default lease lasts 0.948 s with a nodeTimeout of 1 s', () => {
    expect(leaseMs(TIMING_PROFILES.default)).toBeCloseTo(948.05, 2);
  });

  test('the lease is the longest one that is guaranteed to expire within nodeTimeout', async () => {
    const times = fc.record({
      nodeTimeoutMs: fc.integer({ min: 50, max: 60_000 }),
      marginMs: fc.integer({ min: 15, max: 40 }),
    });
    await fc.assert(
      fc.property(times, (timing) => {
        const lease = leaseMs(timing);
        expect(safeWaitForLeaseExpiryMs(lease, timing)).toBeLessThanOrEqual(timing.nodeTimeoutMs);
        expect(safeWaitForLeaseExpiryMs(lease + 0.01, timing)).toBeGreaterThan(timing.nodeTimeoutMs);
      }),
    );
  });

  test('a lease of 0.9 s is guaranteed to have expired after 0.952 s with the default margin', () => {
    expect(safeWaitForLeaseExpiryMs(900, { marginMs: 50 })).toBeCloseTo(951.85, 1);
  });
});
