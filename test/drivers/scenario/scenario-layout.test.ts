/** Tests the topology of a scenario as HTML reports draw it. */

import { expect, it } from 'vitest';
import { describeScenarioLayout } from '../../../drivers/scenario/scenario-layout.js';
import { loadScenario } from '../../../src/simulation/load.js';

it('the report topology includes whatever an incomplete configuration defines', () => {
  const scenario = loadScenario('cable-pulled');
  const cluster = { nodes: { alpha: { public: null } }, packages: { web: null } };
  expect(describeScenarioLayout({ ...scenario, cluster })).toMatchObject({
    packages: [{ name: 'web', nodes: [], addresses: [] }],
  });
});

it.each([
  ['left-right', ['left', 'right']],
  ['rack-1-core', ['rack-1', 'core']],
  ['core-rack-1', ['core', 'rack-1']],
])('the trunk name %s resolves to the switches %j', (name, ends) => {
  const scenario = loadScenario('cable-pulled');
  const topology = { ...scenario.topology, switches: ['left', 'right', 'core', 'rack-1'], trunks: [name] };
  expect(describeScenarioLayout({ ...scenario, topology }).trunks).toEqual([{ name, ends }]);
});
