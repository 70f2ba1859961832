/**
 * Tests the simulated disk. A record is certain to survive a crash only if it was synced. A write in progress may or
 * may not survive.
 */

import { beforeEach, expect, test } from 'vitest';
import { SimulatedStateDisk } from '../../../../drivers/simulator/host/disk.js';
import { SimulationEnvironment } from '../../../../drivers/simulator/wire.js';

let sim: SimulationEnvironment;
let disk: SimulatedStateDisk;
let told: [number, string?][];

function write(id: number): void {
  disk.write(id, { id }, (done, failed) => told.push(failed ? [done, failed.code] : [done]));
}

function fresh(seed: number): void {
  sim = new SimulationEnvironment(seed);
  disk = new SimulatedStateDisk(sim, sim.random.stream('disk'));
  told = [];
}

beforeEach(() => fresh(1));

test('the simulated disk acknowledges a write once it is synced, and the record then survives a crash', () => {
  expect(disk.read()).toEqual({ durable: null, damaged: false });
  write(1);
  expect(disk.read().durable).toBeNull();
  sim.clock.runUntil(10);
  expect(told).toEqual([[1]]);
  disk.crash();
  expect(disk.read().durable).toEqual({ id: 1 });
});

test('the simulated disk writes only the newest of several queued records', () => {
  for (const id of [1, 2, 3]) write(id);
  sim.clock.runUntil(20);
  expect(told).toEqual([[1], [3]]);
});

test('after a crash, the write in progress may or may not be on the disk, and a queued write never is', () => {
  const found = new Set<unknown>();
  for (let seed = 1; seed <= 40; seed++) {
    fresh(seed);
    write(1);
    sim.clock.runUntil(10);
    write(2);
    write(3);
    disk.crash();
    sim.clock.runUntil(50);
    expect(told).toEqual([[1]]);
    found.add((disk.read().durable as { id: number }).id);
  }
  expect([...found].sort()).toEqual([1, 2]);
});

test('a full simulated disk rejects writes and keeps its record, a damaged one reports damage, and a lost one is empty', () => {
  write(1);
  sim.clock.runUntil(10);
  disk.refusal = { code: 'ENOSPC', text: 'No space left on device' };
  write(2);
  sim.clock.runUntil(20);
  expect(told).toEqual([[1], [2, 'ENOSPC']]);
  expect(disk.read().durable).toEqual({ id: 1 });
  disk.damage();
  expect(disk.read()).toEqual({ durable: null, damaged: true });
  disk.lose();
  expect(disk.read()).toEqual({ durable: null, damaged: false });
});
