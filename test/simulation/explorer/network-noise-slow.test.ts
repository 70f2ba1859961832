/**
 * Checks that tolerable network noise stays within the limits of rule S10, however many cables lie between two nodes.
 *
 * In CI, test/simulation/explorer/seeds-slow.test.ts covers this feature.
 * @module-tag release
 */

import { describe, expect, it } from 'vitest';
import { Random } from '../../../drivers/simulator/random.js';
import type { Injection } from '../../../src/simulation/explorer/injection.js';
import { generateNetworkNoise, endToEndLossFault } from '../../../src/simulation/explorer/network-noise.js';
import { STRATEGIES } from '../../../src/simulation/explorer/strategy-registry.js';
import {
  generateCluster,
  parseScenarioConfigs,
  type GeneratedCluster,
} from '../../../src/simulation/explorer/topology.js';

/** Returns the probability that a frame is lost across `cables` cables, or null if the fault is not packet loss. */
function lostOf(fault: string | undefined, cables: number): number | null {
  const percent = /^loss (\d+)%$/.exec(fault ?? '')?.[1];
  return percent === undefined ? null : 1 - (1 - Number(percent) / 100) ** cables;
}

function lossIn(injections: Injection[]): string | undefined {
  return injections.flatMap((injection) =>
    injection.do === 'inflict' && injection.fault.startsWith('loss') ? [injection.fault] : [],
  )[0];
}

/** Returns the largest number of cables between two nodes of the generated cluster. */
function cablesOf({ scenario: { topology } }: GeneratedCluster): number {
  return 2 + topology.trunks.length;
}

describe('S10: 20 % loss', () => {
  it('the loss per cable is chosen so that the end-to-end loss stays within 20 percent across any number of switches', () => {
    expect(endToEndLossFault({ switches: ['left', 'blue'], trunks: [] }, 20)).toBe('loss 10%');
    expect(endToEndLossFault({ switches: ['left', 'right'], trunks: ['left-right'] }, 20)).toBe('loss 7%');
    expect(endToEndLossFault({ switches: ['left', 'right', 'top'], trunks: ['left-right', 'right-top'] }, 20)).toBe(
      'loss 5%',
    );
    expect(endToEndLossFault({ switches: ['left', 'right', 'top'], trunks: ['left-right', 'left-top'] }, 20)).toBe(
      'loss 5%',
    );
  });

  it('generated network noise loses at most 20 percent of frames end to end (seed 20880)', () => {
    const seen: number[] = [];
    for (let seed = 0; seed < 15; seed++) {
      const generated = generateCluster(seed);
      for (let randomSeed = 0; randomSeed < 20; randomSeed++) {
        const [loss] = generateNetworkNoise(new Random(randomSeed), generated);
        const lost = lostOf(loss, cablesOf(generated));
        if (lost !== null) seen.push(lost);
      }
    }
    expect(Math.max(...seen)).toBeLessThanOrEqual(0.2);
    expect(Math.max(...seen)).toBeGreaterThan(0.17);
  });

  it('generated network delay stays within a tenth of the node timeout (seeds 2005466, 2011391)', () => {
    for (let seed = 0; seed < 30; seed++) {
      const generated = generateCluster(seed);
      const timeouts = parseScenarioConfigs(generated.scenario).map(({ timing }) => timing.nodeTimeoutMs);
      for (let randomSeed = 0; randomSeed < 5; randomSeed++) {
        const delay = generateNetworkNoise(new Random(randomSeed), generated).find((fault) =>
          fault.startsWith('delay'),
        );
        const ms = Number(/\d+/.exec(delay ?? '0')![0]);
        expect(ms * cablesOf(generated)).toBeLessThanOrEqual(Math.min(...timeouts) / 10);
      }
    }
  });

  it('the fault-generation strategy for unreliable networks (bad-weather) loses at most 20 percent of frames end to end', () => {
    const { generated, schedule } = STRATEGIES['bad-weather']!.draw(new Random(1));
    expect(lostOf(lossIn(schedule.injections), cablesOf(generated))).toBeLessThanOrEqual(0.2);
  });
});
