import { spawnSync } from 'node:child_process';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { OptimizerPace } from '../../src/daemon/optimizer.js';

let set: [atS: number, flags: string][];
let pace: OptimizerPace;
const ticks = () => set.map(([atS, flags]) => [atS, Number(/ticks-before-optimization=(\d+)/.exec(flags)![1])]);

beforeEach(() => {
  vi.useFakeTimers({ now: 0 });
  set = [];
  pace = new OptimizerPace((flags) => set.push([Date.now() / 1000, flags]));
});
afterEach(() => vi.useRealTimers());

test('no flag is set before the threads have started', () => {
  pace.disturb();
  vi.runAllTimers();
  expect(set).toEqual([]);
});

test('it is eager in peace only, and only for a while', () => {
  pace.begin();
  for (const ms of [5000, 15_000]) {
    vi.advanceTimersByTime(ms);
    pace.disturb();
  }
  vi.runAllTimers();
  expect(ticks()).toEqual([
    [0, 800],
    [15, 1],
    [20, 800],
    [30, 1],
    [60, 800],
  ]);
});

test.skipIf(!process.versions.v8.startsWith('11.3.'))('V8 knows the flags (needs Node 20)', () => {
  pace.begin();
  vi.runAllTimers();
  for (const [, flags] of set) expect(spawnSync(process.execPath, [...flags.split(' '), '-e', '']).status).toBe(0);
});
