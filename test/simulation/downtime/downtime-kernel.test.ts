import { expect, test } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { CHECKED, scenarioWith, WITH_UNIT } from './pair.js';

const kernelTest = test.skipIf(kernelLabUnavailableReason() !== null);

kernelTest('the kernel lab sees a program that is starting, and failed attempts on a port', async () => {
  const scenario = scenarioWith(`ports: [443], ${WITH_UNIT}`, '7500ms', [
    'at: 0s, expect: { within: 3s, served: [web] }',
    'at: 3s, fault: program-slow lb-01 web start 1s',
    'at: 3s, fault: ban-client lb-01 client',
    'at: 4s, heal: ban-client lb-01 client',
    'at: 5s, fault: program-die lb-01 web 1, expect: { within: 900ms, served: [web] }',
  ]);
  const { failures, downtime } = await runScenario(scenario, new NamespacesLab({ isIsolated: true }));
  expect(failures).toEqual([expect.stringMatching(/still starting/)]);
  expect(downtime).toMatchObject([{ isDownAtEnd: false, periods: [{ causes: ['port'] }, { causes: ['program'] }] }]);
  expect(downtime[0]!.longestMs).toBeGreaterThan(1000);
});

kernelTest.each([
  { fault: 'power-off lb-01', spreadMs: 400 },
  { fault: 'service-off lb-01 web', spreadMs: 650 },
  { fault: 'block-port lb-01 443', spreadMs: 2000 },
])('both labs agree on the downtime after $fault', { tags: 'release' }, async ({ fault, spreadMs }) => {
  const scenario = scenarioWith(CHECKED, '15s', [`at: 4s, fault: ${fault}`]);
  const [simulated] = (await runScenario(scenario, new SimulatorLab())).downtime;
  const [real] = (await runScenario(scenario, new NamespacesLab({ isIsolated: true }))).downtime;
  expect(real).toMatchObject({ isDownAtEnd: false });
  expect(real!.totalMs).toBeGreaterThan(500);
  expect(Math.abs(real!.totalMs - simulated!.totalMs)).toBeLessThan(spreadMs);
});
