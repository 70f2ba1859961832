/** Tests a flapping link beside a daemon of version 0.7.0, which does not say whether it shared the outages. */

import { expect, onTestFinished, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { plainNetwork } from '../bench/network.js';
import { waitUntil } from '../kit/wait.js';
import { buildRelease, whyReleasesUnavailable } from '../release.js';

const NODES = ['alpha', 'beta'];
const ADDRESS = '10.77.0.100';
const reason = kernelLabUnavailableReason() ?? whyReleasesUnavailable();

test.skipIf(reason)(
  `the package stays, and both versions report the loss ${reason ?? ''}`,
  { tags: 'release', timeout: 180_000 },
  async () => {
    const lab = new NamespacesLab();
    onTestFinished(() => lab.destroy());
    const timing = { nodeTimeout: '3100ms', heartbeat: '400ms', poll: '400ms', carrierPoll: '200ms' };
    const packages = { web: { nodes: NODES, resources: [{ address: ADDRESS, net: 'public' }] } };
    await lab.build(plainNetwork(NODES, [ADDRESS], { timing, quorum: 'none', packages }));
    lab.install('beta', buildRelease('0.7.0'));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
    await waitUntil('alpha holds the address', () => lab.currentOwner(ADDRESS) === 'alpha');
    await lab.runUntil(lab.now() + 5000);
    await lab.injectFault(parseFault('flap alpha.eth0 1s 1s 8'));
    await lab.runUntil(lab.now() + 17_000);
    for (const node of NODES) {
      expect((await lab.status(node))!.packages[0]).toMatchObject({ node: 'alpha', netsLossy: ['public'] });
    }
    await waitUntil('the loss has ended', async () => (await lab.status('beta'))!.packages[0]!.netsLossy === undefined);
  },
);
