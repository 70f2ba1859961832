import { spawnSync } from 'node:child_process';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { V8OptimizerScheduler } from '../../../src/daemon/startup/optimizer.js';

let set: [atS: number, flags: string][];
let pace: V8OptimizerScheduler;
const ticks = () => set.map(([atS, flags]) => [atS, Number(/ticks-before-optimization=(\d+)/.exec(flags)![1])]);

beforeEach(() => {
  vi.useFakeTimers({ now: 0 });
  set = [];
  pace = new V8OptimizerScheduler((flags) => set.push([Date.now() / 1000, flags]));
});
afterEach(() => vi.useRealTimers());

test('no V8 optimizer flag is set before the threads have started', () => {
  pace.noteActivity();
  vi.runAllTimers();
  expect(set).toEqual([]);
});

test('V8 optimizes eagerly only in the steady state, and only for a limited time', () => {
  pace.begin();
  for (const ms of [5000, 15_000]) {
    vi.advanceTimersByTime(ms);
    pace.noteActivity();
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

test('with hundreds of packages, V8 always optimizes at its normal pace', () => {
  pace.batchIntervalMs = () => 150;
  pace.begin();
  vi.runAllTimers();
  expect(ticks()).toEqual([[0, 20]]);
});

test.skipIf(!process.versions.v8.startsWith('11.3.'))('V8 accepts the optimizer flags (needs Node 20)', () => {
  pace.begin();
  vi.runAllTimers();
  for (const [, flags] of set) expect(spawnSync(process.execPath, [...flags.split(' '), '-e', '']).status).toBe(0);
});
