/** Three simulated nodes with one package of programs, and a list of what their keepers run. */
import { expect } from 'vitest';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import type { RunProgram } from '../../src/action.js';
import { drawGround } from '../../src/drill/explorer/aim/ground.js';
import { parseFault } from '../../src/drill/fault.js';

export const NODES = ['alpha', 'beta', 'gamma'];
export const ADDRESS = { address: '10.77.0.100', net: 'public' };

export const exec = (name: string, more = {}) => ({
  exec: { start: `/${name}`, stop: '/stop', monitor: '/monitor', every: '500ms', timeout: '1s', ...more },
});
export const service = (name: string, more = {}) => ({ service: { command: `/${name}`, timeout: '1s', ...more } });

export const disk = (more = {}) => ({
  ocf: { agent: 'ocf:heartbeat:Filesystem', parameters: { directory: '/srv' }, every: '500ms', timeout: '1s', ...more },
});

/** More of a cluster: fence agents that cut these. */
export const fencedBy = (...cuts: string[]) => ({
  topology: { fences: Object.fromEntries(cuts.map((shuts) => [shuts, { shuts }])) },
  file: { fenceAgents: cuts.map((what) => ({ command: [`/lab/${what}`], cuts: what })) },
});

/** Returns when the package runs on alpha. `ground`: more of the cluster. */
export async function programLab(web: object, ground = {}) {
  const packages = { web: { addresses: [ADDRESS], exclusive: false, ...web } };
  const { scenario } = drawGround('programs', { nodes: 3, privates: 1, timing: 'default', packages, ...ground });
  const lab = new SimulatorLab();
  await lab.build(scenario);
  lab.network.world.storage.onHarm = (text) => expect.fail(text);
  const ran: (RunProgram & { node: string; hasAddress: boolean; answers: boolean })[] = [];
  for (const node of NODES) {
    const host = lab.network.hosts.get(node)!;
    host.keeper.onRun = (action) =>
      ran.push({ ...action, node, hasAddress: host.owns(ADDRESS.address), answers: host.gate.lets(ADDRESS.address) });
    await lab.startDaemon(node);
  }
  lab.begin();
  await lab.runUntil(4000);
  return {
    lab,
    ran,
    /** Since it was asked last, without monitors and looks. */
    commands: () =>
      ran
        .splice(0)
        .flatMap(({ node, run }) =>
          run.does === 'monitor' || run.does === 'look' ? [] : `${node} ${run.does} ${run.name}`,
        ),
    strike: (fault: string) => lab.inflict(parseFault(fault)),
    heal: (fault: string) => lab.heal(parseFault(fault)),
    wait: (ms: number) => lab.runUntil(lab.now() + ms),
    operate: (command: string, node = 'gamma') => lab.operate(node, command.split(' ')),
    alarms: async (node = 'gamma') =>
      (await lab.status(node))!.alarms.map(({ what, text }) => `${what}: ${text}`).join('\n'),
    mounted: () => lab.network.world.storage.users('web').join(),
    holder: () => lab.holder(ADDRESS.address),
    living: () => Promise.all(NODES.map((node) => lab.programs(node, 'web'))),
    web: async (node = 'gamma') => (await lab.status(node))!.packages[0]!,
  };
}
