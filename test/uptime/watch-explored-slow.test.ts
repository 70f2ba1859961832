/**
 * The watch runs in the engine's thread, where an error ends batond. So it meets the explorer's injections, too. `BATON_REPEAT` multiplies the number of seeds.
 *
 * In CI, test/uptime/partial-view-slow.test.ts covers this feature.
 * @module-tag release
 */

import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { Node } from '../../src/core/node.js';
import { exploreSeed } from '../../src/simulation/explorer/exploration.js';
import { loadScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';
import { PackageAvailabilityLogger } from '../../src/uptime/watch.js';
import { repetitions } from '../repetitions.js';

const SEEDS = Array.from({ length: repetitions(4) }, (_, i) => i + 1);

test('S24: a move that follows a restart of the active daemon is no outage for a node that missed the restart', async () => {
  expect((await exploreSeed(740_733)).violations).toEqual([]);
});

test('S24: the end of a restart is no outage for a node that has declared the restarting node offline', async () => {
  expect((await exploreSeed(742_995)).violations).toEqual([]);
});

test('S24: a package that a hung node without a fence still serves is not called down', async () => {
  const scenario = loadScenario(fileURLToPath(new URL('unfenced-pause.yaml', import.meta.url)));
  expect(await runScenario(scenario, new SimulatorLab())).toMatchObject({ failures: [] });
});

test.each(SEEDS)('seed %i: the uptime watcher never throws and does not change the simulation trace', async (seed) => {
  const aim = seed % 4 === 0 ? 'apply' : undefined;
  const alone = await exploreSeed(seed, aim);
  const { step } = Object.getOwnPropertyDescriptors(Node.prototype);
  onTestFinished(() => void Object.defineProperty(Node.prototype, 'step', step));
  const watches = new WeakMap<Node, PackageAvailabilityLogger>();
  let lines = 0;
  Node.prototype.step = function (now, input) {
    if (!watches.has(this)) watches.set(this, new PackageAvailabilityLogger(this));
    const actions = step.value!.call(this, now, input);
    lines += watches.get(this)!.observeStep(now, input, actions).length;
    return actions;
  };
  const { violations, traceHash, text } = await exploreSeed(seed, aim);
  expect({ violations, traceHash }).toEqual({ violations: [], traceHash: alone.traceHash });
  expect(lines > 0).toBe(text.includes('"to":"running"'));
});
