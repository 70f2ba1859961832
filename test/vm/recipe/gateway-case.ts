/**
 * Follows the gateway recipe with alpha in a guest, and with a timing that suits its emulated processor. The faults hit
 * the servers in turn, so the guest either hands over or takes over in each.
 */

import { ALL_FAULTS, GatewayClient } from '../../recipes/gateway/client.js';
import { GatewaySite, RECIPE } from '../../recipes/gateway/site.js';
import type { VmCase } from '../case.js';
import { LAB_TIMING } from './lab.js';
import { replaced } from './page.js';

const TIMING = JSON.stringify({
  ...LAB_TIMING,
  poll: '6s',
  pollMisses: 3,
  carrierPoll: '3s',
  heartbeat: '7s',
  nodeTimeout: '30s',
});

export const GATEWAY_CASE: VmCase = {
  name: 'gateway',
  title: 'a client behind the gateway pair keeps its downloads and its default route through each fault',
  run: async (fixture) => {
    const site = new GatewaySite({ hasGuest: true });
    try {
      const client = new GatewayClient(site);
      await site.setUp();
      await site.startBaton(replaced(RECIPE, '\npackages:', `\ntiming: ${TIMING}\npackages:`));
      await client.startDownloads();
      fixture.report(`the gateway runs on Linux ${await site.active!.host.run('uname -r')}`);
      for (const fault of ALL_FAULTS) {
        await client.survive(fault);
        fixture.report(`the client survived: ${fault}`);
      }
    } finally {
      await site.destroy();
    }
  },
};
