/** Tests on the kernel that a gateway's routes wait for its uplink, instead of stopping the gateway. */

import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/fault.js';
import { loadScenario } from '../../src/simulation/load.js';
import { waitUntil } from '../kit/wait.js';

const LAN_ADDRESS = '10.77.0.100';

test.skipIf(kernelLabUnavailableReason())(
  'a gateway serves its LAN and fails over while both uplinks are down, and adds its routes when one returns',
  { timeout: 180_000 },
  async ({ onTestFinished }) => {
    const scenario = structuredClone(loadScenario('gateway-silent-port'));
    const { gateway } = scenario.cluster['packages'] as { gateway: { exclusive?: boolean; resources: object[] } };
    gateway.exclusive = false;
    gateway.resources.push({ route: 'default via 203.0.113.254' }, { route: 'default via fe80::1 dev eth1' });
    const lab = new NamespacesLab();
    onTestFinished(() => lab.destroy());
    await lab.build(scenario);
    await Promise.all(['alpha', 'beta'].map((node) => lab.startDaemon(node)));
    lab.begin();
    const countRoutes = (node: string) =>
      String(execFileSync('ip', ['-n', lab.namespaceOf(node), 'route', 'show', 'table', 'all'])).match(/^default /gm)
        ?.length ?? 0;
    const hasPrograms = (node: string, state: string) =>
      waitUntil(`the routes on ${node} are ${state}`, async () => {
        const programs = (await lab.status(node))?.packages[0]?.programs;
        return programs?.every((it) => it.state === state) === true && lab.currentOwner(LAN_ADDRESS) === node;
      });
    await hasPrograms('alpha', 'running');
    expect(countRoutes('alpha')).toBe(2);

    for (const node of ['beta', 'alpha']) await lab.injectFault(parseFault(`admin-down ${node}.eth1`));
    await hasPrograms('alpha', 'degraded');
    await lab.injectFault(parseFault('stop alpha'));
    await hasPrograms('beta', 'degraded');
    expect(countRoutes('beta')).toBe(0);

    await lab.clearFault(parseFault('admin-down beta.eth1'));
    await hasPrograms('beta', 'running');
    expect(countRoutes('beta')).toBe(2);
    expect(lab.journal().filter(({ event, to }) => event === 'program' && to === 'failed')).toEqual([]);
  },
);
