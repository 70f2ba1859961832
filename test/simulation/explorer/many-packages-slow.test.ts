/**
 * Checks that the explorer reaches the pacing of clusters with many packages.
 *
 * In CI, test/core/many-packages-slow.test.ts covers this feature.
 * @module-tag release
 */

import { expect, onTestFinished, test } from 'vitest';
import { batchIntervalMs } from '../../../src/base/batching.js';
import { Node } from '../../../src/core/node.js';
import { exploreSeed } from '../../../src/simulation/explorer/exploration.js';
import { strategyForSeed } from '../../../src/simulation/explorer/strategy-registry.js';
import { generateCluster } from '../../../src/simulation/explorer/topology.js';

test('a few seeds generate many packages, up to 60', () => {
  const seeds = Array.from({ length: 200 }, (_, i) => i + 1).filter((seed) => strategyForSeed(seed) === null);
  const counts = seeds.map((seed) => generateCluster(seed).packages.length).filter((count) => count >= 20);
  expect(Math.max(...counts)).toBe(60);
  expect(counts.length).toBeLessThan(seeds.length / 20);
});

test('a seed with many packages batches results and postpones placement, and violates no invariant', async () => {
  const { step } = Object.getOwnPropertyDescriptors(Node.prototype);
  onTestFinished(() => void Object.defineProperty(Node.prototype, 'step', step));
  const reached = { batch: false, pause: false };
  Node.prototype.step = function (now, input) {
    const actions = step.value!.call(this, now, input);
    const { dueAt, pausedSince = Infinity } = this.state.placement;
    reached.batch ||= 'hasMore' in input && input.kind !== 'host-changed';
    reached.pause ||= now < dueAt && dueAt === pausedSince + batchIntervalMs(this.cluster);
    return actions;
  };
  expect((await exploreSeed(36)).violations).toEqual([]);
  expect(reached).toEqual({ batch: true, pause: true });
});
