/**
 * The cluster's key replaced again and again, under 5 % loss: nothing moves, and no lease is missed that the same loss does
 * not cost without rotations. A rotation adds no message, so under one seed the same ones are lost: all that is told but of
 * keys must be the same, to the moment. `BATON_REPEAT=50` runs 1,000 rotations.
 *
 * In CI, test/core/health/sessions/keys.test.ts covers this feature.
 * @module-tag release
 */

import { expect, it } from 'vitest';
import { scenarioSchema, type Scenario } from '../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { listScenarios, loadScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';
import { seededRandom } from '../core/health/fabric.js';
import { repetitions } from '../repetitions.js';

const ROTATIONS = repetitions(20);
const FIRST_AT_MS = 6000;
const EACH_MS = 7000;

const NODES = ['alpha', 'beta', 'gamma'];

/** Returns the steps of one rotation, in which the key file is copied in a random order and with random delays. */
function rotation(at: number, random: () => number): Scenario['steps'] {
  const [first, ...others] = [...NODES].sort(() => random() - 0.5);
  const [second, third] = others;
  const soon = (from: number): string => `${Math.round(at + from + random() * 400)}ms`;
  return [
    { at: soon(0), do: `${first}: keygen --rotate` },
    { at: soon(500), fault: `copy-key ${first} ${second}` },
    { at: soon(1000), fault: `copy-key ${first} ${third}` },
    { at: soon(4800), do: `${second}: keygen --rotate --finish` },
    { at: soon(5300), fault: `copy-key ${second} ${third}` },
    { at: soon(5800), fault: `copy-key ${second} ${first}` },
  ] as unknown as Scenario['steps'];
}

interface RunLog {
  failures: readonly unknown[];
  /** The logged events, each with its time. */
  journal: string[];
  keys: string[];
}

async function run(steps: Scenario['steps']): Promise<RunLog> {
  const base = loadScenario(listScenarios().find((path) => path.includes('key-rotation'))!);
  const { client } = base.topology.clients;
  const story = scenarioSchema.parse({
    title: `${ROTATIONS} rotations`,
    topology: { ...base.topology, clients: { client: { ...client, probes: [] } } },
    cluster: base.cluster,
    before: ['loss 5%'],
    steps,
    until: `${FIRST_AT_MS + ROTATIONS * EACH_MS + 2000}ms`,
    always: { unmoved: true },
  });
  const journal: string[] = [];
  const keys: string[] = [];
  const lab = new SimulatorLab({ seed: ROTATIONS });
  const { failures } = await runScenario({ ...story, name: 'key-rotations' }, lab, {
    onLine: ({ at, what, text }) => {
      if (what === 'journal') (/^\w+ keys /.test(text) ? keys : journal).push(`${at.toFixed(3)} ${text}`);
    },
  });
  return { failures, journal, keys };
}

it(
  `${ROTATIONS} key rotations under packet loss move nothing and change no other event`,
  async () => {
    const random = seededRandom(ROTATIONS);
    const steps = Array.from({ length: ROTATIONS }, (_, i) => rotation(FIRST_AT_MS + i * EACH_MS, random)).flat();
    const rotated = await run(steps);
    for (const node of NODES) {
      expect(rotated.keys.filter((line) => line.includes(` ${node} keys `) && line.includes('given-up'))).toHaveLength(
        ROTATIONS,
      );
    }
    expect(rotated.journal.filter((line) => / placed /.test(line))).toHaveLength(1);
    expect(rotated.journal.filter((line) => /package-moved|peer-health .* lost/.test(line))).toEqual([]);
    const control = await run([]);
    expect(control.keys).toEqual([]);
    expect(rotated.journal).toEqual(control.journal);
    expect(rotated.failures).toEqual(control.failures);
  },
  120_000 + ROTATIONS * 20_000,
);
