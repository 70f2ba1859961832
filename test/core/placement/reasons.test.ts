/**
 * Tests that every node can report why a package is where it is, even after a restart and after the deciding
 * coordinator has died.
 */

import { expect, it } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { PackageStatus } from '../../../src/core/status.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { startLab } from '../../kit/simulator.js';

async function webOn(lab: SimulatorLab, node: string): Promise<PackageStatus | undefined> {
  return (await lab.status(node))?.packages.find(({ name }) => name === 'web');
}

it('every node still reports why a package moved after the coordinator died and the other nodes restarted', async () => {
  const scenario = loadScenario('node-off-three');
  const lab = await startLab(scenario, { seed: 1 });
  await lab.runUntil(3000);
  const { coordinator } = (await lab.status('alpha'))!.membership!;
  const others = ['alpha', 'beta', 'gamma'].filter((node) => node !== coordinator);
  const to = others.find((node) => node !== 'alpha')!;
  expect((await lab.runCommand('gamma', ['package', 'move', 'web', '--to', to])).code).toBe(0);
  await lab.injectFault(parseFault(`power-off ${coordinator}`));
  await lab.runUntil(lab.now() + 3000);
  for (const node of others) await lab.injectFault(parseFault(`restart ${node}`));
  await lab.runUntil(lab.now() + 4000);
  for (const node of others) {
    expect(await webOn(lab, node)).toMatchObject({
      state: 'running',
      node: to,
      reasons: [{ cause: 'operator', from: 'alpha' }],
    });
  }
});
