/** Follows the states that hooks receive through faults of a simulated cluster. */

import { expect, test } from 'vitest';
import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { HookState } from '../../../src/base/model/hook.js';
import { parseCluster } from '../../../src/config/parse.js';
import type { LocalPackageState } from '../../../src/core/environment.js';
import type { Node } from '../../../src/core/node.js';
import { HookObserver } from '../../../src/daemon/hooks/hook-observer.js';
import type { ObservedNode } from '../../../src/daemon/hooks/hook-state.js';
import { plainNetwork } from '../../bench/network.js';
import { buildLab } from '../../kit/simulator.js';

const NODES = ['alpha', 'beta', 'gamma'];
const web = {
  nodes: NODES,
  hooks: [{ on: 'active', command: '/bin/true' }],
  resources: [{ address: '10.77.0.100', net: 'public' }],
};

/** Starts a cluster in which alpha is active. `told` returns the states of each node since the last call. */
async function startCluster(keepalivedPackages: string[] = []) {
  const states = new Map<string, HookState[]>(NODES.map((name) => [name, []]));
  const last = new Map<string, HookState>();
  const observers = new WeakMap<Node, HookObserver>();
  const observe = (name: string, node: Node): HookObserver =>
    new HookObserver(
      node,
      new Map(last.has(name) ? [['web', last.get(name)!]] : []),
      ({ state, isAdopted }) => {
        if (state !== last.get(name) && !isAdopted) states.get(name)!.push(state);
        last.set(name, state);
      },
      keepalivedPackages,
    );
  const lab: SimulatorLab = await buildLab(plainNetwork(NODES, [], { packages: { web } }), {
    stepped: (name, _, actions, node) => {
      if (!observers.has(node)) observers.set(node, observe(name, node));
      observers.get(node)!.observeStep(lab.now(), actions);
      if (actions.some(({ kind }) => kind === 'exit')) observers.get(node)!.finish();
    },
  });
  for (const name of NODES) await lab.startDaemon(name);
  lab.begin();
  const told = async (afterMs = 6000): Promise<string[]> => {
    await lab.runUntil(lab.now() + afterMs);
    return NODES.map((name) => states.get(name)!.splice(0).join(' '));
  };
  const first = keepalivedPackages.length === 0 ? ['standby active', 'standby', 'standby'] : ['active', '', ''];
  expect(await told()).toEqual(first);
  return { lab, told };
}

test.each<[string, Fault, string[], string[]]>([
  [
    'loses its link',
    { fault: 'cut', at: { node: 'alpha', nic: 'eth0' } },
    ['fault', 'active', ''],
    ['standby', '', ''],
  ],
  ['stops', { fault: 'stop', node: 'alpha' }, ['stop', 'active', ''], ['standby', '', '']],
  ['crashes', { fault: 'kill', node: 'alpha' }, ['', 'active', ''], ['standby', '', '']],
  ['hangs', { fault: 'freeze', node: 'alpha' }, ['', 'active', ''], ['standby', '', '']],
])('the active node %s and returns', async (_, fault, during, after) => {
  const { lab, told } = await startCluster();
  await lab.injectFault(fault);
  expect(await told()).toEqual(during);
  await lab.clearFault(fault);
  expect(await told()).toEqual(after);
});

test("keepalived's backups adopt their state, but a promotion and every later change are reported", async () => {
  const { lab, told } = await startCluster(['web']);
  await lab.injectFault({ fault: 'cut', at: { node: 'alpha', nic: 'eth0' } });
  expect(await told()).toEqual(['fault', 'active', '']);
});

test("keepalived's master adopts `active` only if the address has stayed on the host", () => {
  const reportsAfter = (hasAddress: boolean): string[] => {
    const cluster = parseCluster(`cluster: shop
key: /key
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages: { web: ${JSON.stringify({ ...web, nodes: ['alpha'] })} }`);
    const job: Partial<LocalPackageState> = { state: 'halted', servedByOther: 'here' };
    const state = {
      jobs: { web: job },
      host: { eth0: { addresses: hasAddress ? [{ local: '10.77.0.100' }] : [] } },
      takeover: { ready: true, stopping: null, floating: { adopting: [] } },
      membership: { record: { document: null } },
    };
    const node = { cluster, state, options: { node: 'alpha' }, healthFor: () => ({ areRequiredChecksKnown: true }) };
    const reports: string[] = [];
    const observer = new HookObserver(node as unknown as ObservedNode, new Map(), ({ state, isAdopted }) =>
      reports.push(isAdopted ? `adopted ${state}` : state),
    );
    observer.observeStep(0, []);
    delete job.servedByOther;
    for (const [i, next] of (['starting', 'running'] as const).entries()) {
      job.state = next;
      observer.observeStep(100 * (i + 1), []);
    }
    return reports;
  };
  expect(reportsAfter(true)).toEqual(['adopted active']);
  expect(reportsAfter(false)).toEqual(['adopted standby', 'active']);
});

test('a restart of the active node tells nothing', async () => {
  const { lab, told } = await startCluster();
  await lab.injectFault({ fault: 'restart', node: 'alpha' });
  expect(await told()).toEqual(['', '', '']);
});

test('a lost quorum demotes the active node, but a short lapse of its lease does not', async () => {
  const { lab, told } = await startCluster();
  const faults = ['beta', 'gamma'].map((node): Fault => ({ fault: 'freeze', node }));
  for (const fault of faults) await lab.injectFault(fault);
  await told(1200);
  expect(lab.journal()).toContainEqual(expect.objectContaining({ node: 'alpha', to: 'suspended' }));
  for (const fault of faults) await lab.clearFault(fault);
  expect(await told()).toEqual(['', '', '']);
  for (const fault of faults) await lab.injectFault(fault);
  expect(await told()).toEqual(['standby', '', '']);
});
