/** Tests which samples of a path count as evidence. */

import { expect, test } from 'vitest';
import {
  closeSampleIfDue,
  countProbe,
  measurePath,
  newReception,
} from '../../../../src/core/health/quality/reception.js';
import type { LinkProbe } from '../../../../src/core/wire/link-probe.js';

const PACE = { idleMs: 2000, testMs: 20, sampleMs: 500, windowMs: 30_000, outageMs: 5000 };

test.each<[string, number[], { sent: number; lost: number }]>([
  ['heavy loss that has ended is left out', [18, 0, 0, 0, 0, 0], { sent: 250, lost: 0 }],
  ['a clean run that chance explains changes nothing', [2, 1, 0, 0, 0, 0], { sent: 300, lost: 3 }],
  ['loss that has just begun counts', [0, 0, 0, 0, 0, 18], { sent: 300, lost: 18 }],
  ['one burst amid background loss is left out', [1, 6, 14, 7, 1, 2, 1], { sent: 200, lost: 5 }],
  ['heavy steady loss counts in full', [9, 14, 12, 8, 6, 10, 7], { sent: 350, lost: 66 }],
  ['a path without loss keeps all of its probes', [0, 0], { sent: 100, lost: 0 }],
])('%s', (_, losses, evidence) => {
  const path = newReception({} as LinkProbe, 0);
  const clean = { sent: 50, large: { sent: 25, lost: 0 }, timed: 0, queued: 0, hasBurst: false };
  path.samples = losses.map((lost, i) => ({ ...clean, at: i * PACE.sampleMs, lost }));
  expect(
    measurePath(path, losses.length * PACE.sampleMs, { pace: PACE, lossRatio: 0.01, latencyMs: undefined }),
  ).toMatchObject(evidence);
});

test.each([
  ['probes that are missing after a silence are lost', 400, 39],
  ['probes that were overtaken at the end of a delay are not lost', 20, 0],
])('%s', (_, arrivesAt, lost) => {
  const path = newReception({ small: 1, large: 1, time: 1000 } as LinkProbe, 0);
  const probe = { small: 21, large: 21, isLarge: true, time: 1400 } as LinkProbe;
  expect(countProbe(path, probe, arrivesAt, { pace: PACE, lossRatio: 0.01, latencyMs: undefined })).toBe(lost);
});

test.each<[string, number[], number]>([
  ['steady loss', Array<number>(50).fill(10), 3],
  ['loss that has paused before', [...Array<number>(25).fill(10), 0, ...Array<number>(25).fill(10)], 6],
  ['loss that has just begun', Array<number>(10).fill(10), 6],
])('after %s, a path needs its number of clean samples', (_, losses, needed) => {
  const path = newReception({} as LinkProbe, 0);
  const limits = { pace: PACE, lossRatio: 0.01, latencyMs: undefined };
  const isLossy = [...losses, ...Array<number>(needed).fill(0)].map((lost, i) => {
    const at = i * PACE.sampleMs;
    path.open = { at, sent: 50, lost, large: { sent: 25, lost: 0 }, timed: 0, queued: 0, hasBurst: false };
    closeSampleIfDue(path, false, at + PACE.sampleMs, limits);
    return path.lossy !== null;
  });
  expect(isLossy.slice(-2)).toEqual([true, false]);
});
