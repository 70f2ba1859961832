/** A package can need a network on which it has no address, such as that of its storage. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { monitorLayout } from '../../cli/monitor-lab.js';
import { startLab } from '../../kit/simulator.js';

test.each([
  { who: 'a standby node', fault: 'cut beta.eth1', effect: /^None at present/ },
  {
    who: 'the active node',
    fault: 'cut alpha.eth1',
    effect: /cut off from network net2.*cannot tell whether that affects web/,
  },
])('the effect when $who loses a network without a virtual IP', async ({ fault, effect }) => {
  const hosts = ['alpha', 'beta', 'gamma'];
  const packages = { web: { nodes: hosts, resources: [{ address: '10.71.0.100', net: 'net1' }] } };
  const lab = await startLab(monitorLayout({ hosts, packages }));
  await lab.runUntil(15_000);
  await lab.injectFault(parseFault(fault));
  await lab.runUntil(25_000);
  for (const host of hosts) {
    const problem = diagnose((await lab.status(host))!).find(({ kind }) => kind === 'nic-down');
    expect(problem?.effect, host).toMatch(effect);
  }
});
