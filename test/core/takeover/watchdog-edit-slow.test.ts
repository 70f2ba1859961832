/** Edits the configuration of a simulated cluster so that a node no longer needs its watchdog (rule X7). */

import { expect, test } from 'vitest';
import { ADDRESS, execResource, NODES, startProgramLab } from './program-lab.js';

const DB = { exclusive: true, onLeaseLoss: 'reboot', resources: [ADDRESS, execResource('db', { timeout: '10m' })] };
const fileWith = (keys: object) => ({ packages: { web: { ...DB, nodes: NODES, ...keys } } });
const FILES = {
  first: {},
  'without-alpha': fileWith({ nodes: ['beta', 'gamma'] }),
  'without-gamma': fileWith({ nodes: ['alpha', 'beta'] }),
};
/** The key `watchdog` is left out of a scenario's file if its value is undefined. */
const WITHOUT_WATCHDOG = { ...fileWith({ onLeaseLoss: 'halt' }), watchdog: undefined };

async function startLab() {
  const it = await startProgramLab(DB, {
    timing: { poll: '1s', heartbeat: '400ms', nodeTimeout: '2s' },
    file: { watchdog: { timeout: '4s' } },
    story: { files: FILES, later: WITHOUT_WATCHDOG },
  });
  const hosts = NODES.map((node) => it.lab.network.hosts.get(node)!);
  return {
    ...it,
    resets: () => hosts.map(({ boot }) => boot),
    armed: () => hosts.map(({ watchdog }) => watchdog.isArmed),
  };
}

test.each([
  { file: 'without-gamma', node: 'gamma', armed: [true, true, false] },
  { file: 'without-alpha', node: 'alpha', armed: [false, true, true] },
])('X7: $node is not reset when it leaves the package, and can run it again later', async ({ file, node, armed }) => {
  const it = await startLab();
  expect(await it.operate(`apply ${file}`)).toMatchObject({ code: 0 });
  await it.wait(10_000);
  expect([it.resets(), it.armed()]).toEqual([[0, 0, 0], armed]);
  expect(await it.operate('apply first')).toMatchObject({ code: 0 });
  await it.operate(`package move web --to ${node}`);
  expect([it.holder(), it.armed()]).toEqual([node, [true, true, true]]);
});

test('X7: no node is reset if the watchdog is removed from the file, and batond restarts', async () => {
  const it = await startLab();
  for (const node of NODES) await it.strike(`new-file ${node}`);
  for (const node of NODES) await it.strike(`restart ${node}`);
  await it.wait(20_000);
  expect(it.lab.network.daemons.get('alpha')!.node!.cluster.watchdog).toBeUndefined();
  expect([it.resets(), it.holder()]).toEqual([[0, 0, 0], 'alpha']);
  await it.operate('package move web --to beta');
  expect(it.armed()).toEqual([false, false, false]);
});

test.each([[[]], [['restart alpha']]])(
  'X7: a node that has left the package keeps its watchdog while the stop hangs (faults %j)',
  async (faults) => {
    const it = await startLab();
    await it.strike('program-hang alpha web halt');
    it.lab.startCommand('beta', ['apply', 'without-alpha']);
    await it.wait(2000);
    for (const fault of faults) await it.strike(fault);
    await it.wait(6000);
    expect([it.resets(), await it.living()]).toEqual([
      [0, 0, 0],
      [1, 0, 0],
    ]);
    await it.strike('split alpha|beta,gamma');
    await it.wait(20_000);
    expect([it.resets(), await it.living()]).toEqual([
      [1, 0, 0],
      [0, 1, 0],
    ]);
  },
);
