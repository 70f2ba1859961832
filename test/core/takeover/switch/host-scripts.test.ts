/** Tests what the nodes report while batond leaves an interface to the host's network scripts. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { serviceStates } from '../../../../src/render/alarm/service-state.js';
import { loadScenario } from '../../../../src/simulation/load.js';
import { startLab } from '../../../kit/simulator.js';

const VIP = '10.77.0.100';

test.each([
  { removed: ['fd77::1', VIP], answering: [], state: 'down' },
  { removed: ['fd77::1'], answering: ['alpha'], state: 'up' },
])('L12: a package is $state when its link returns without $removed', async ({ removed, answering, state }) => {
  const scenario = structuredClone(loadScenario('only-card-set-down'));
  Object.assign(scenario.cluster, { nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'] } } });
  const lab = await startLab(scenario);
  const observeAt = async (at: number) => {
    await lab.runUntil(at);
    const states = [...lab.network.daemons.values()].map((daemon) => serviceStates(daemon.status()!)[0]!.state);
    return { answering: lab.watcher.answering(VIP), states };
  };
  const served = { answering: ['alpha'], states: ['up', 'up'] };
  expect(await observeAt(4000)).toEqual(served);

  await lab.injectFault(parseFault('cut alpha.eth0'));
  for (const address of removed) await lab.injectFault(parseFault(`remove-address alpha ${address}`));
  await lab.runUntil(4100);
  await lab.clearFault(parseFault('cut alpha.eth0'));

  expect(await observeAt(6500)).toEqual({ answering, states: [state, state] });
  expect(await observeAt(9000)).toEqual(served);
});
