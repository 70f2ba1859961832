import { expect, test } from 'vitest';
import { diagnoseMissingTargets } from '../../../src/cli/doctor/ping-targets.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { buildLab } from '../../kit/simulator.js';

test('the doctor recommends a ping target only where a package could move and has none', async () => {
  const scenario = structuredClone(loadScenario('gateway-silent-port'));
  Object.assign((scenario.cluster['nets'] as { lan: object }).lan, { targets: ['10.77.0.50'] });
  const lab = await buildLab(scenario);
  const cluster = lab.clusterOf('alpha');
  expect(diagnoseMissingTargets({ cluster })).toMatchObject([
    { what: 'no-target', severity: 'note', text: expect.stringContaining('network wan') as string },
  ]);
  const packages = cluster.packages.map((pkg) => ({ ...pkg, nodes: ['alpha'] }));
  expect(diagnoseMissingTargets({ cluster: { ...cluster, packages } })).toEqual([]);
});
