/** Beta announces a version from which no rolling upgrade is supported. */

import { expect, test } from 'vitest';
import type { SimulatorLab } from '../../../../drivers/simulator/lab.js';
import { statusText } from '../../../../src/cli/output/status-text.js';
import { noColors } from '../../../../src/render/text/colors.js';
import { plainNetwork } from '../../../bench/network.js';
import { buildLab } from '../../../kit/simulator.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESS = '10.77.0.100';

async function startWith(version: string): Promise<SimulatorLab> {
  const packages = { web: { nodes: NODES, resources: [{ address: ADDRESS, net: 'public' }] } };
  const lab = await buildLab(plainNetwork(NODES, [ADDRESS], { packages }));
  lab.network.daemons.get('beta')!.announcedVersion = version;
  for (const node of NODES) await lab.startDaemon(node);
  lab.begin();
  await lab.runUntil(5000);
  return lab;
}

const run = (lab: SimulatorLab, command: string) => lab.runCommand('alpha', command.split(' '));

test.each(['0.11.0', '0.4.0'])('a peer with %s takes a package, and keeps its vote and its lease', async (version) => {
  const lab = await startWith(version);
  expect(await run(lab, 'package move web --to beta')).toMatchObject({ code: 0 });
  // Without the vote of beta, the cluster would now have no quorum.
  await lab.injectFault({ fault: 'power-off', node: 'gamma' });
  await lab.runUntil(lab.now() + 10_000);
  expect(await lab.reaches('client', ADDRESS)).toBe(true);
  expect(lab.currentOwner(ADDRESS)).toBe('beta');
  expect(await run(lab, 'node halt beta')).toMatchObject({ code: 0 });
  await lab.runUntil(lab.now() + 2000);
  expect(lab.currentOwner(ADDRESS)).toBe('alpha');
  expect(await run(lab, 'node run beta')).toMatchObject({ code: 0 });
});

test('a lock is refused, and the status asks for an upgrade, until that peer has been upgraded', async () => {
  const lab = await startWith('0.11.0');
  const lock = 'package lock web --reason backup';
  const daemon = { version: '0.13.0', pid: 1, uptimeMs: 0, lateness: { p99Ms: 0, maxMs: 0 }, shadow: false, inputs: 0 };
  const textOfStatus = async () => statusText({ ...daemon, status: (await lab.status('alpha'))! }, noColors).join('\n');
  expect(await run(lab, lock)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('beta runs baton 0.11.0') as string,
  });
  expect(await textOfStatus()).toContain('Upgrade beta.');

  lab.network.daemons.get('beta')!.announcedVersion = '0.12.0';
  await lab.injectFault({ fault: 'restart', node: 'beta' });
  await lab.runUntil(lab.now() + 5000);
  expect(await run(lab, lock)).toMatchObject({ code: 0 });
  expect(await textOfStatus()).not.toContain('Upgrade beta.');
});
