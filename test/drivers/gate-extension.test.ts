import { expect, test } from 'vitest';
import { chooseTimeout, isExtension, packetTimeouts } from '../../drivers/gate-extension.js';
import type { GateRelay } from '../../src/core/io/relay.js';

test.each([
  { profile: 'default', leaseMs: 948.05, renewLateMaxMs: 20, tokens: [10, 20], longest: 936 },
  { profile: 'fast', leaseMs: 159.6, renewLateMaxMs: 10, tokens: [10, 10], longest: 147 },
  { profile: 'calm', leaseMs: 4740.2, renewLateMaxMs: 50, tokens: [25, 50], longest: 4713 },
  // A kernel may round a timeout below its tick to zero, which means that the token never expires.
  { profile: 'a token shorter than a tick', leaseMs: 44, renewLateMaxMs: 4.4, tokens: [10, 10], longest: 32 },
])('G9: the timeouts of packets follow the timing: $profile', ({ leaseMs, renewLateMaxMs, tokens, longest }) => {
  const timeouts = packetTimeouts(leaseMs, renewLateMaxMs);
  expect([timeouts.tokens, timeouts.leases[0]]).toEqual([tokens, longest]);
  expect(timeouts.leases.length).toBeLessThan(60);
  for (let forMs = timeouts.leases.at(-1)!; forMs < longest + 1; forMs += 0.7) {
    const { timeoutMs, repeatInMs = 0 } = chooseTimeout(timeouts, forMs)!;
    expect(forMs - repeatInMs - timeoutMs).toBeGreaterThanOrEqual(0);
    expect(forMs - repeatInMs - timeoutMs).toBeLessThanOrEqual(Math.max(4, repeatInMs / 15));
  }
  expect(chooseTimeout(timeouts, 9)).toBeNull();
});

test.each([
  { why: 'a later end', change: {}, expected: true },
  { why: 'the end of a whole lease', change: { leaseEnd: 1000 }, expected: true },
  { why: 'a long lease', change: { leaseEnd: 1001 }, expected: false },
  { why: 'an earlier end', change: { leaseEnd: 499 }, expected: false },
  { why: 'closing', change: { leaseEnd: null }, expected: false },
  { why: 'other addresses', change: { held: [] }, expected: false },
  { why: 'a relay', change: { relays: [{ id: 'web' } as GateRelay] }, expected: false },
])('G9: whether packets may write $why', ({ change, expected }) => {
  const written = { held: ['10.77.0.100'], leaseEnd: 500 };
  expect(isExtension(written, { ...written, leaseEnd: 700, ...change }, 0, 1000)).toBe(expected);
});
