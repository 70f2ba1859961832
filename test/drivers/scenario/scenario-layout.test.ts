/** What stands in a drill, as pictures draw it. */
import { expect, it } from 'vitest';
import { loadScenario } from '../../src/drill/load.js';
import { settingOf } from '../../src/drill/setting.js';

it('a cluster file that is half written is drawn as far as it goes', () => {
  const scenario = loadScenario('cable-pulled');
  const cluster = { nodes: { alpha: { public: null } }, packages: { web: null } };
  expect(settingOf({ ...scenario, cluster })).toMatchObject({ packages: [{ name: 'web', nodes: [], addresses: [] }] });
});

it.each([
  ['left-right', ['left', 'right']],
  ['rack-1-core', ['rack-1', 'core']],
  ['core-rack-1', ['core', 'rack-1']],
])('the trunk %s joins %j', (name, ends) => {
  const scenario = loadScenario('cable-pulled');
  const topology = { ...scenario.topology, switches: ['left', 'right', 'core', 'rack-1'], trunks: [name] };
  expect(settingOf({ ...scenario, topology }).trunks).toEqual([{ name, ends }]);
});
