import { expect, test } from 'vitest';
import {
  packetRates,
  recordPacketSample,
  type PacketSample,
} from '../../../../src/core/health/interfaces/packet-rate.js';

test.each([
  { why: 'steady traffic', received: [0, 50, 100, 150, 200], rx: 100 },
  { why: 'a stalled port forgets its earlier traffic', received: [0, 50, 100, 100, 100, 100, 100], rx: 0 },
  { why: 'one packet is not a stall', received: [0, 0, 0, 1, 1], rx: 0.5 },
  { why: 'a total is not a rate', received: [9000], rx: undefined },
  { why: 'a new device counts from zero', received: [9000, 9050, 9100, 0, 5, 10], rx: 10 },
  { why: 'a slow counter is not stalled', received: [0, 0, 0, 0, 0, 0, 30, 30, 30, 30, 30], lagMs: 3000, rx: 10 },
  { why: 'a removed device has no readings', received: [0, 50, 100], laterMs: 5000, rx: undefined },
])('packet rates: $why', ({ received, rx, lagMs = 0, laterMs = 0 }) => {
  const samples: PacketSample[] = [];
  for (const [i, count] of received.entries()) {
    recordPacketSample(samples, { at: 500 * i, rx: count, tx: 2 * i }, lagMs);
  }
  expect(packetRates(samples, 500 * received.length + laterMs)).toEqual(rx === undefined ? undefined : { rx, tx: 4 });
});
