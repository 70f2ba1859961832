import { beforeEach, expect, it } from 'vitest';
import { LldpNeighbors } from '../../../../drivers/linux/link-details/lldp-neighbors.js';
import { CHASSIS, lldpFrame, PORT, TTL_120 } from '../../../core/wire/lldp-frames.js';

const OWN_MAC = '02:00:00:00:00:01';
let neighbors: LldpNeighbors;
let changes: number;

beforeEach(() => {
  changes = 0;
  neighbors = new LldpNeighbors(
    (mac) => mac === OWN_MAC,
    () => changes++,
  );
  neighbors.handleFrame(2, lldpFrame([CHASSIS, PORT, TTL_120]), 0);
});

it('a neighbor lasts for the time to live of its latest frame, and a repetition is no change', () => {
  neighbors.handleFrame(2, lldpFrame([CHASSIS, PORT, TTL_120]), 30_000);
  neighbors.expire(149_999);
  expect([neighbors.get(2)?.port, changes]).toEqual(['Gi1/0/7', 1]);
  neighbors.expire(150_000);
  expect([neighbors.get(2), changes]).toEqual([undefined, 2]);
});

it('only the shutdown frame of the known port removes it', () => {
  neighbors.handleFrame(2, lldpFrame([CHASSIS, [2, 5, 'Gi1/0/8'], [3, 0, 0]]), 1);
  expect(neighbors.get(2)).toBeDefined();
  neighbors.handleFrame(2, lldpFrame([CHASSIS, PORT, [3, 0, 0]]), 2);
  expect(neighbors.get(2)).toBeUndefined();
});

it.each<[string, Uint8Array, string]>([
  ['an own source MAC', lldpFrame([CHASSIS, [2, 5, 'new'], TTL_120], OWN_MAC), 'Gi1/0/7'],
  ['an own chassis ID', lldpFrame([[1, 4, 2, 0, 0, 0, 0, 1], [2, 5, 'new'], TTL_120]), 'Gi1/0/7'],
  ['a server', lldpFrame([CHASSIS, [2, 5, 'new'], TTL_120, [7, 0, 0x9c, 0, 0x80]]), 'Gi1/0/7'],
  ['a bridge', lldpFrame([CHASSIS, [2, 5, 'new'], TTL_120, [7, 0, 0x9c, 0, 0x04]]), 'new'],
])('a frame from %s', (_, frame, port) => {
  neighbors.handleFrame(2, frame, 1);
  expect(neighbors.get(2)?.port).toBe(port);
});
