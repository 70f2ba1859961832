/** Checks that a failing run is shrunk, and that the resulting scenario file violates the same invariant. */

import { expect, test } from 'vitest';
import { scenarioSchema } from '../../../drivers/scenario/scenario.js';
import {
  formatScenarioYaml,
  type RecordedStep,
  type RecordedScenario,
} from '../../../src/simulation/explorer/recorded-scenario.js';
import { withoutPackage, withoutPrivateNets } from '../../../src/simulation/explorer/shrink-cluster.js';
import { reproduceViolation, shrinkScenario } from '../../../src/simulation/explorer/shrink.js';
import { parseScenario } from '../../../src/simulation/load.js';

const NODES = ['alpha', 'beta', 'gamma', 'delta'];

const SCENARIO = scenarioSchema.parse({
  title: 'a story that breaks a rule',
  world: { seed: 7, start: 'together' },
  topology: {
    switches: ['left', 'blue'],
    nodes: Object.fromEntries(NODES.map((name) => [name, { eth0: 'left', hb0: 'blue' }])),
  },
  cluster: {
    timing: { poll: '600ms' },
    nets: { public: { heartbeat: 'public', upDelay: '500ms' }, private0: { heartbeat: 'private', upDelay: '500ms' } },
    nodes: Object.fromEntries(
      NODES.map((name, n) => [
        name,
        {
          public: { primary: 'eth0', address: `10.77.0.${n + 1}/24` },
          private0: { primary: 'hb0', address: `10.78.0.${n + 1}/24` },
        },
      ]),
    ),
    packages: {
      web: { nodes: NODES, resources: [{ address: '10.77.0.100', net: 'public' }] },
      mail: { nodes: NODES, resources: [{ address: '10.77.0.110', net: 'public' }] },
    },
  },
  before: ['drift beta 300'],
  steps: [{ at: '0s', say: 'begin' }],
  until: '1m',
});

const ACTS: RecordedStep[] = [
  { at: 2000, injectionId: 1, fault: 'loss 5%' },
  { at: 2100, injectionId: 2, fault: 'cut alpha.hb0' },
  { at: 2345, injectionId: 3, fault: 'power-off gamma' },
  { at: 2400, injectionId: 4, ask: 'alpha: package move web --to beta' },
  { at: 2500, injectionId: 1, heal: 'loss 5%' },
  { at: 2600, injectionId: 5, fault: 'pause beta effect 2 40ms' },
  { at: 2700, injectionId: 2, heal: 'cut alpha.hb0' },
  { at: 2800, injectionId: 6, fault: 'restart beta' },
];

const STORY: RecordedScenario = {
  scenario: { ...SCENARIO, name: 'story' },
  acts: ACTS,
  peace: { at: 3000, core: NODES, withinMs: 4000 },
  until: 7000,
};

test(
  'shrinking keeps only the fault that causes the violation, in a smaller cluster and at a rounder time',
  { tags: 'release', timeout: 900_000 },
  async () => {
    const small = await shrinkScenario(STORY, 'L3', 600_000);
    expect(small).not.toBeNull();
    expect(small!.steps.map(({ fault, heal, ask }) => fault ?? heal ?? ask).filter(Boolean)).toEqual([
      'power-off gamma',
    ]);
    expect(small!.steps[0]!.at).toBe(2000);
    expect(Object.keys(small!.cluster['packages'] as object)).toHaveLength(1);
    expect(Object.keys(small!.topology.nodes)).toHaveLength(3);
    expect(small!.before).toEqual([]);
    const file = parseScenario(formatScenarioYaml(small!), 'small.yaml');
    expect((await reproduceViolation(file, 'L3'))?.text).toContain('gamma');
    expect(await reproduceViolation(file, 'S1')).toBeNull();
  },
);

test(
  'shrinking does not blame a package stop that is undone later, even if the node that received the command is removed',
  { tags: 'release', timeout: 900_000 },
  async () => {
    const acts: RecordedStep[] = [
      { at: 2500, injectionId: 1, ask: 'alpha: package halt web' },
      { at: 3000, injectionId: 2, fault: 'switch-mute left' },
      { at: 6000, injectionId: 3, ask: 'alpha: package start web' },
    ];
    const { scenario } = withoutPrivateNets(withoutPackage(STORY, 'mail')!)!;
    const story = { scenario, acts, peace: { at: 6000, core: NODES, withinMs: 4000 }, until: 10_000 };
    const small = await shrinkScenario(story, 'L1', 600_000);
    expect(small!.steps.map(({ fault, ask }) => fault ?? ask).filter(Boolean)).toEqual([
      'switch-mute left',
      'beta: package start web',
    ]);
  },
);

test(
  'shrinking preserves the original crash instead of replacing it with a configuration error',
  { timeout: 900_000 },
  async () => {
    const acts: RecordedStep[] = [{ at: 2000, injectionId: 1, ask: 'alpha: link bogus' }];
    const small = await shrinkScenario({ ...STORY, acts, peace: null, until: 3000 }, 'crash', 600_000);
    expect(small!.steps.map(({ ask }) => ask)).toEqual(['alpha: link bogus']);
    expect((await reproduceViolation(small!, 'crash'))?.text).toContain('link bogus');
  },
);

test('shrinking returns null for a run that violates no invariant', async () => {
  const acts = ACTS.filter(({ fault }) => fault !== 'power-off gamma');
  expect(
    await shrinkScenario(
      { ...STORY, acts, peace: { ...STORY.peace!, withinMs: 15_000 }, until: 20_000 },
      'L3',
      600_000,
    ),
  ).toBeNull();
}, 900_000);
