/**
 * Checks that node state is plain data. At any moment, a node restored from a JSON copy of the state must react to each
 * input exactly as the original does. The check covers complete scenario runs of clusters with packages.
 */

import { expect, test, vi } from 'vitest';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import type { Ms } from '../../src/base/time.js';
import type { Action } from '../../src/core/action.js';
import type { Input } from '../../src/core/input.js';
import type * as NodeFile from '../../src/core/node.js';
import type { NodeOptions, NodeState } from '../../src/core/node.js';
import { listScenarios, loadScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';

const watch = vi.hoisted(() => ({ twins: 0, steps: 0, faults: [] as string[] }));

/** The number of inputs between snapshots. It is a prime, so that snapshots fall on every kind of input. */
const EVERY = 53;

vi.mock('../../src/core/node.js', async (original) => {
  const { Node } = await original<typeof NodeFile>();

  class Twinned extends Node {
    readonly #options: NodeOptions;
    #twin: InstanceType<typeof Node> | null = null;
    #count = 0;

    constructor(options: NodeOptions, now: Ms, restored?: NodeState) {
      super(options, now, restored);
      this.#options = options;
    }

    override step(now: Ms, input: Input): Action[] {
      if (this.#count++ % EVERY === 0) this.#twin = this.#renewed(now);
      const actions = super.step(now, input);
      watch.steps++;
      const twin = this.#twin!;
      const others = twin.step(now, input);
      if (textOf(actions) !== textOf(others)) fault(`${input.kind} at ${now}: other actions`);
      if (super.deadline() !== twin.deadline()) fault(`${input.kind} at ${now}: another deadline`);
      return actions;
    }

    #renewed(now: Ms): InstanceType<typeof Node> {
      walk(this.state, this.#options.node);
      if (this.#twin !== null && textOf(this.state) !== textOf(this.#twin.state)) fault(`at ${now}: another state`);
      watch.twins++;
      return new Node(this.#options, now, JSON.parse(JSON.stringify(this.state)) as NodeState);
    }
  }

  return { Node: Twinned };
});

function fault(text: string): void {
  if (watch.faults.length < 20) watch.faults.push(text);
}

function textOf(value: unknown): string {
  return JSON.stringify(value, (_, it: unknown) => (it instanceof Uint8Array ? Array.from(it).join() : it));
}

/** Records a failure for any value that JSON cannot represent. */
function walk(value: unknown, path: string): void {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return;
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : fault(`${path} is ${value}`);
  if (typeof value !== 'object') return fault(`${path} is a ${typeof value}`);
  const kind: unknown = Object.getPrototypeOf(value);
  if (kind !== Object.prototype && kind !== Array.prototype) return fault(`${path} is an object of a class`);
  for (const [key, each] of Object.entries(value)) walk(each, `${path}.${key}`);
}

const IN_CI = ['package-moved', 'program-dies', 'node-off-three'];
const NAMES = [...IN_CI, 'holder-killed', 'node-disk-full'];
const scenarios = listScenarios()
  .map(loadScenario)
  .filter(({ name }) => NAMES.includes(name));

for (const scenario of scenarios) {
  test(
    `a node restored from a JSON snapshot behaves like the original in scenario ${scenario.name}`,
    { tags: IN_CI.includes(scenario.name) ? [] : ['release'] },
    async () => {
      Object.assign(watch, { twins: 0, steps: 0, faults: [] });
      const { verdict } = await runScenario(scenario, new SimulatorLab());
      expect(watch.faults).toEqual([]);
      expect(verdict).toBe('passed');
      expect(watch.twins).toBeGreaterThan(10);
    },
  );
}
