import { beforeEach, expect, it } from 'vitest';
import { LldpNeighbors, NEIGHBORS_MAX } from '../../../../drivers/linux/link-details/lldp-neighbors.js';
import { CHASSIS, lldpFrame, PORT, TTL_120 } from '../../../core/wire/lldp-frames.js';

const OWN_MAC = '02:00:00:00:00:01';
let neighbors: LldpNeighbors;
let changes: number;

const ports = (): string[] => neighbors.get(2).map(({ port }) => port);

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
  expect([ports(), changes]).toEqual([['Gi1/0/7'], 1]);
  neighbors.expire(150_000);
  expect([ports(), changes]).toEqual([[], 2]);
});

it('only the shutdown frame of the known port removes it', () => {
  neighbors.handleFrame(2, lldpFrame([CHASSIS, [2, 5, 'Gi1/0/8'], [3, 0, 0]]), 1);
  expect(ports()).toHaveLength(1);
  neighbors.handleFrame(2, lldpFrame([CHASSIS, PORT, [3, 0, 0]]), 2);
  expect(ports()).toEqual([]);
});

it.each<[string, Uint8Array, string[]]>([
  ['an own source MAC', lldpFrame([CHASSIS, [2, 5, 'new'], TTL_120], OWN_MAC), []],
  ['an own chassis ID', lldpFrame([[1, 4, 2, 0, 0, 0, 0, 1], [2, 5, 'new'], TTL_120]), []],
  ['a server', lldpFrame([CHASSIS, [2, 5, 'new'], TTL_120, [7, 0, 0x9c, 0, 0x80]]), []],
  ['a bridge', lldpFrame([CHASSIS, [2, 5, 'new'], TTL_120, [7, 0, 0x9c, 0, 0x04]]), ['new']],
])('a frame from %s', (_, frame, added) => {
  neighbors.handleFrame(2, frame, 1);
  expect(ports()).toEqual(['Gi1/0/7', ...added]);
});

it('a flood of senders fills a table of limited size, from which each expires by itself', () => {
  for (let i = 0; i < 1000; i++) neighbors.handleFrame(2, lldpFrame([CHASSIS, [2, 5, `p${i}`], [3, 0, 10]]), 0);
  expect(ports()).toHaveLength(NEIGHBORS_MAX);
  neighbors.expire(10_000);
  expect(ports()).toEqual(['Gi1/0/7']);
});
