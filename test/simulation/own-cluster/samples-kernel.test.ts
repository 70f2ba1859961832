// @module-tag release
import { test } from 'vitest';
import { kernelLabUnavailableReason } from '../../../drivers/namespaces/prerequisites.js';
import { expectToPassOnKernel } from '../../kernel-scenario.js';
import { DIRECT_CABLE, PAIR, powerLossIn, SAMPLES, scenarioFor } from './fixture.js';

test.for(SAMPLES)('%s runs on the kernel with a power loss, unless it needs the simulator', async (sample, context) => {
  const scenario = powerLossIn(sample);
  if (kernelLabUnavailableReason(scenario) === kernelLabUnavailableReason())
    await expectToPassOnKernel(scenario, context);
  else context.expect(kernelLabUnavailableReason(scenario)).toContain('--on simulator');
});

test('a direct cable loses its carrier with its other end', async (context) => {
  await expectToPassOnKernel(scenarioFor(PAIR, DIRECT_CABLE), context);
});
