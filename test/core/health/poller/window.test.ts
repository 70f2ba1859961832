import { describe, expect, it } from 'vitest';
import { updateLossEstimate } from '../../../../src/core/health/poller/loss-estimate.js';
import { missedFramesThreshold } from '../../../../src/core/health/poller/window.js';
import { Fabric } from '../fabric.js';

const { env } = new Fabric({ nodes: { alpha: { eth0: 'A' } } }).hosts['alpha']!;

describe('the failure detection window', () => {
  it('on a loss-free network, the time to detect a NIC failure is pollMisses rounds of polling from all NICs', () => {
    expect(missedFramesThreshold(env, 0)).toBe(3);
  });

  it.each([0.01, 0.05, 0.1, 0.3, 0.51, 0.66, 0.9])(
    'at a loss rate of %f, the detection window is just long enough that all its frames are lost less than once in 1e9',
    (loss) => {
      const frames = missedFramesThreshold(env, loss);
      expect(loss ** frames).toBeLessThanOrEqual(1.000001e-9);
      expect(loss ** (frames - 1)).toBeGreaterThan(1e-9);
    },
  );

  it('the loss estimate for a pair of NICs rises within a few frames and decays slowly', () => {
    const pair = { lossNow: 0, lossHeld: 0 };
    for (let i = 0; i < 20; i++) updateLossEstimate(pair, 1, 6);
    expect(pair.lossHeld).toBeGreaterThan(0.3);
    for (let i = 0; i < 500; i++) updateLossEstimate(pair, 0, 6);
    expect(pair.lossHeld).toBeGreaterThan(0.1);
    for (let i = 0; i < 5000; i++) updateLossEstimate(pair, 0, 6);
    expect(missedFramesThreshold(env, pair.lossHeld)).toBe(3);
  });

  it('an outage is not counted as packet loss', () => {
    const pair = { lossNow: 0, lossHeld: 0 };
    updateLossEstimate(pair, 7, 6);
    expect(pair.lossHeld).toBe(0);
  });
});
