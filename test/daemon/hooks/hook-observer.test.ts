/** Follows the states that hooks receive through faults of a simulated cluster. */
import { expect, test } from 'vitest';
import type { Fault } from '../../../drivers/scenario/fault.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { HookState } from '../../../src/config/model/hook.js';
import type { Node } from '../../../src/core/node.js';
import { HookObserver } from '../../../src/daemon/hooks/hook-observer.js';
import { plainNetwork } from '../../bench/network.js';

const NODES = ['alpha', 'beta', 'gamma'];
const web = {
  nodes: NODES,
  hooks: [{ on: 'active', command: '/bin/true' }],
  resources: [{ address: '10.77.0.100', net: 'public' }],
};

/** Starts a cluster in which alpha is active. `told` returns the states of each node since the last call. */
async function startCluster() {
  const states = new Map<string, HookState[]>(NODES.map((name) => [name, []]));
  const last = new Map<string, HookState>();
  const observers = new WeakMap<Node, HookObserver>();
  const observe = (name: string, node: Node): HookObserver =>
    new HookObserver(node, new Map(last.has(name) ? [['web', last.get(name)!]] : []), ({ state }) => {
      if (state !== last.get(name)) states.get(name)!.push(state);
      last.set(name, state);
    });
  const lab: SimulatorLab = new SimulatorLab({
    stepped: (name, _, actions, node) => {
      if (!observers.has(node)) observers.set(node, observe(name, node));
      observers.get(node)!.observeStep(lab.now(), actions);
      if (actions.some(({ kind }) => kind === 'exit')) observers.get(node)!.finish();
    },
  });
  await lab.build(plainNetwork(NODES, [], { packages: { web } }));
  for (const name of NODES) await lab.startDaemon(name);
  lab.begin();
  const told = async (afterMs = 6000): Promise<string[]> => {
    await lab.runUntil(lab.now() + afterMs);
    return NODES.map((name) => states.get(name)!.splice(0).join(' '));
  };
  expect(await told()).toEqual(['standby active', 'standby', 'standby']);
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
