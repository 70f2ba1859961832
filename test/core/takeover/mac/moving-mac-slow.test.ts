/** Tests a virtual MAC address that moves between the interfaces of one node. */

import { expect, test } from 'vitest';
import { loadScenario } from '../../../../src/simulation/load.js';
import { startLab } from '../../../kit/simulator.js';
import { takeSteps } from '../../../render/diagnosis/outages.js';

async function isServedAfter(steps: string[]) {
  const lab = await startLab(loadScenario('mac-switched'));
  await takeSteps(lab, ['wait 4', ...steps]);
  const before = lab.probes()[0]!.answered;
  await takeSteps(lab, ['wait 0.02']);
  const { nics } = lab.network.daemons.get('alpha')!.status()!;
  const { carrying, macs } = nics.find(({ name }) => name === 'eth1')!;
  expect(carrying).toContain('10.77.0.1/24');
  return { isServed: lab.probes()[0]!.answered > before, use: macs?.[0]?.use };
}

test('the address does not wait for a peer that is slow to confirm the test', async () => {
  const result = await isServedAfter(['freeze-for beta 500ms', 'cut alpha.eth0', 'wait 0.1']);
  expect(result).toEqual({ isServed: true, use: 'mac' });
});

test("the address takes the interface's own MAC address if the new port refuses the virtual one", async () => {
  const result = await isServedAfter(['bind-port alpha.eth1', 'cut alpha.eth0', 'wait 0.6']);
  expect(result).toEqual({ isServed: true, use: 'plain' });
});
