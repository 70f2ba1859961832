/** Checks that the explorer generates valid scenarios, and that a seed reproduces the same run, also as a scenario file. */

import { describe, expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { exploreSeed } from '../../../src/simulation/explorer/exploration.js';
import { toScenario, formatScenarioYaml } from '../../../src/simulation/explorer/recorded-scenario.js';
import { generateSchedule } from '../../../src/simulation/explorer/schedule.js';
import { generateCluster } from '../../../src/simulation/explorer/topology.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';

describe('what a seed generates', () => {
  test('generated faults parse and are scheduled before the end of the run', () => {
    for (let seed = 0; seed < 60; seed++) {
      const { injections, endsAt } = generateSchedule(seed, generateCluster(seed));
      for (const injection of injections) {
        expect(injection.at).toBeLessThan(endsAt);
        if (injection.do === 'inflict' && !injection.fault.startsWith('isolate')) {
          expect(() => parseFault(injection.fault), injection.fault).not.toThrow();
        }
      }
    }
  });

  test('the generator covers many kinds of faults and cluster sizes and types', { tags: 'release' }, () => {
    const seen = new Set<string>();
    for (let seed = 0; seed < 300; seed++) {
      const generated = generateCluster(seed);
      const { topology, cluster } = generated.scenario;
      seen.add(`${generated.nodes.length} nodes`).add(`${topology.switches.length} switches`);
      seen.add(generated.hasDisk ? 'disk' : generated.hasArbiter ? 'etcd' : 'no arbiter');
      for (const key of ['fence', 'fenceAgents'].filter((one) => one in cluster)) seen.add(key);
      if (cluster['quorum'] === 'none') seen.add('quorum none');
      if (generated.hasLine) seen.add('serial');
      for (const injection of generateSchedule(seed, generated).injections) {
        seen.add(injection.do === 'inflict' ? injection.fault.split(' ')[0]! : injection.do);
      }
    }
    const expected = [
      '1 nodes',
      '2 nodes',
      '3 nodes',
      '4 nodes',
      '5 nodes',
      'disk',
      'etcd',
      'no arbiter',
      'quorum none',
    ];
    for (const one of [...expected, 'serial', 'fence', 'fenceAgents', 'ask', 'command', 'slow-disk']) {
      expect(seen, one).toContain(one);
    }
    expect(seen.size).toBeGreaterThan(60);
  });

  test("disabling one kind of fault leaves a seed's other faults unchanged", () => {
    const generated = generateCluster(7);
    const { injections } = generateSchedule(7, generated);
    const without = generateSchedule(7, { ...generated, hasLine: !generated.hasLine }).injections;
    const others = (all: typeof injections) =>
      all.filter((one) => one.do !== 'inflict' || !one.fault.startsWith('serial'));
    expect(others(without)).toEqual(others(injections));
  });
});

test('the same seed gives a byte-identical trace, and another seed gives a different one', async () => {
  const first = await exploreSeed(2);
  expect((await exploreSeed(2)).text).toBe(first.text);
  expect((await exploreSeed(4)).traceHash).not.toBe(first.traceHash);
});

test(
  'a random fault simulation saved as a scenario file reproduces the same trace, including mid-step process pauses',
  { tags: 'release' },
  async () => {
    const { story, text } = await exploreSeed(4);
    expect(story.acts.some(({ fault }) => fault?.startsWith('pause'))).toBe(true);
    const scenario = parseScenario(formatScenarioYaml(toScenario({ ...story, peace: null })), 'seed-4.yaml');
    const lab = new SimulatorLab({ seed: scenario.world!.seed });
    let trace = '';
    lab.destroy = async () => void (trace = lab.trace());
    await runScenario(scenario, lab);
    const told = (all: string): string[] =>
      all.split('\n').filter((line) => /^ *-?\d/.test(line) && !line.includes('"fault":"pause"'));
    expect(told(trace)).toEqual(told(text));
  },
);

test(
  'a fault that waited for a step of a relay is saved at its actual time, together with the connections',
  { tags: 'release' },
  async () => {
    const { story, text } = await exploreSeed(40, 'relayed-moves');
    expect(text).toContain('"cause":"switched"');
    const scenario = parseScenario(formatScenarioYaml(toScenario({ ...story, peace: null })), 'seed-40.yaml');
    const lab = new SimulatorLab({ seed: scenario.world!.seed });
    let trace = '';
    lab.destroy = async () => void (trace = lab.trace());
    await runScenario(scenario, lab);
    const timed = (all: string): string[] => all.split('\n').filter((line) => /^ *-?\d/.test(line));
    expect(timed(trace)).toEqual(timed(text));
  },
);
