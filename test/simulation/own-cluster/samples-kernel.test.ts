/**
 * Runs the sample configurations, and the files of `init` and `join`, in scenarios on the kernel.
 *
 * In CI, test/simulation/own-cluster/host-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { expect, onTestFinished, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../../drivers/namespaces/prerequisites.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { Servers, VIP } from '../../cli/setup/servers.js';
import { expectToPassOnKernel } from '../../kernel-scenario.js';
import { DIRECT_CABLE, PAIR, powerLossIn, SAMPLES, scenarioFor } from './fixture.js';

test.for(SAMPLES)('%s runs on the kernel with a power loss, unless it needs the simulator', async (sample, context) => {
  const scenario = powerLossIn(sample);
  if (kernelLabUnavailableReason(scenario) === kernelLabUnavailableReason()) {
    await expectToPassOnKernel(scenario, context);
  } else {
    context.expect(kernelLabUnavailableReason(scenario)).toContain('--on simulator');
  }
});

test('a direct cable loses its carrier with its other end', async (context) => {
  await expectToPassOnKernel(scenarioFor(PAIR, DIRECT_CABLE), context);
});

test('the files of baton init and baton join run with a power loss', { timeout: 200_000 }, async (context) => {
  context.skip(kernelLabUnavailableReason() !== null, 'it needs the kernel lab');
  const servers = new Servers('own', '10.77.0.254');
  onTestFinished(() => servers.remove());
  const powerLoss = (holder: string | null) =>
    scenarioFor(
      servers.textOf('alpha'),
      `steps: [{ at: 5s, fault: power-off alpha, expect: { within: 5s, holder: { vip: ${holder} } } }]\nuntil: 10s`,
    );
  await servers.succeed('alpha', `baton init ${VIP} --check noFile:$OWN/broken`);
  const alone = powerLoss(null);
  await servers.succeed('beta', 'baton join alpha');
  for (const scenario of [alone, powerLoss('beta')]) {
    expect((await runScenario(scenario, new SimulatorLab())).failures).toEqual([]);
    await expectToPassOnKernel(scenario, context);
  }
});
