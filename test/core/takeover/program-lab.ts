/** Simulates three nodes with one package of programs, and records the commands that their process supervisors run. */

import { expect } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import type { RunProgramAction } from '../../../src/core/action.js';
import { buildClusterFromSpec } from '../../../src/simulation/explorer/aim/fixture.js';
import { buildLab } from '../../kit/simulator.js';

export const NODES = ['alpha', 'beta', 'gamma'];
export const ADDRESS = { address: '10.77.0.100', net: 'public' };

export const execResource = (name: string, more = {}) => ({
  exec: { start: `/${name}`, stop: '/stop', monitor: '/monitor', every: '500ms', timeout: '1s', ...more },
});
export const serviceResource = (name: string, more = {}) => ({
  service: { command: `/${name}`, timeout: '1s', ...more },
});

export const filesystemResource = (more = {}) => ({
  ocf: { agent: 'ocf:heartbeat:Filesystem', parameters: { directory: '/srv' }, every: '500ms', timeout: '1s', ...more },
});

/** Returns extra cluster settings with one fence agent for each of the given things to cut. */
export const withFenceAgents = (...cuts: string[]) => ({
  topology: { fences: Object.fromEntries(cuts.map((shuts) => [shuts, { shuts }])) },
  file: { fenceAgents: cuts.map((what) => ({ command: [`/lab/${what}`], cuts: what })) },
});

/** Starts the cluster and returns once the package runs on alpha. `extraSetup` adds cluster settings. */
export async function startProgramLab(web: object, extraSetup = {}) {
  const packages = { web: { addresses: [ADDRESS], exclusive: false, ...web } };
  const { scenario } = buildClusterFromSpec('programs', {
    nodes: 3,
    privates: 1,
    timing: 'default',
    packages,
    ...extraSetup,
  });
  const lab = await buildLab(scenario);
  lab.network.sim.storage.onHarm = (text) => expect.fail(text);
  const ran: (RunProgramAction & { node: string; hasAddress: boolean; answers: boolean })[] = [];
  for (const node of NODES) {
    const host = lab.network.hosts.get(node)!;
    const checkInvariants = host.keeper.onRun;
    host.keeper.onRun = (action) => {
      checkInvariants(action);
      ran.push({
        ...action,
        node,
        hasAddress: host.owns(ADDRESS.address),
        answers: host.gate.allowsAddress(ADDRESS.address),
      });
    };
    await lab.startDaemon(node);
  }
  lab.begin();
  await lab.runUntil(4000);
  return {
    lab,
    ran,
    /** Returns the commands that ran since the last call, except for monitors and probes. */
    commands: () =>
      ran
        .splice(0)
        .flatMap(({ node, run }) =>
          run.does === 'monitor' || run.does === 'look' ? [] : `${node} ${run.does} ${run.name}`,
        ),
    strike: (fault: string) => lab.injectFault(parseFault(fault)),
    heal: (fault: string) => lab.clearFault(parseFault(fault)),
    wait: (ms: number) => lab.runUntil(lab.now() + ms),
    operate: (command: string, node = 'gamma') => lab.runCommand(node, command.split(' ')),
    alarms: async (node = 'gamma') =>
      (await lab.status(node))!.alarms.map(({ what, text }) => `${what}: ${text}`).join('\n'),
    mounted: () => lab.network.sim.storage.users('web').join(),
    holder: () => lab.currentOwner(ADDRESS.address),
    living: () => Promise.all(NODES.map((node) => lab.programs(node, 'web'))),
    web: async (node = 'gamma') => (await lab.status(node))!.packages[0]!,
  };
}
