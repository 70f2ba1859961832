/**
 * Deletes the tracking entries of UDP flows that this node sent or masqueraded toward a virtual IP before it took that
 * address over. Such an entry makes its flow bypass the rule that publishes a container's port, for as long as the
 * client sends.
 */

import {
  deleteTrackedFlows,
  IP_PROTOCOL,
  scanTrackedFlows,
  type TrackedFlow,
} from '../../../drivers/linux/netlink/conntrack.js';
import type { NodeState } from '../../core/node.js';
import type { ResetPackage } from './reset-conditions.js';

/** Returns whether a flow toward a virtual IP missed the translation. `own` holds this node's addresses. */
export function isBypassing(flow: TrackedFlow, own: ReadonlySet<string>): boolean {
  if (flow.protocol !== IP_PROTOCOL.udp || !flow.isInbound || flow.isDestinationNat) return false;
  return own.has(flow.reply.destination);
}

export class BypassingFlows {
  #running: ReadonlySet<string> = new Set();

  /** Handles the packages that have begun to run here since the last call, with one listing for all of them. */
  async update({ jobs, host }: NodeState, packages: Iterable<ResetPackage>): Promise<void> {
    const running = [...packages].filter(({ name }) => jobs[name]?.state === 'running');
    const addresses = running.flatMap((pkg) => (this.#running.has(pkg.name) ? [] : pkg.addresses));
    this.#running = new Set(running.map(({ name }) => name));
    if (addresses.length === 0) return;
    // The kernel uses a new IPv6 address as a source shortly before it adds the local route that the rule looks for.
    const own = new Set([
      ...addresses,
      ...Object.values(host).flatMap((nic) => nic.addresses.map(({ local }) => local)),
    ]);
    const bypassing: TrackedFlow[] = [];
    await scanTrackedFlows(addresses, (flow) => isBypassing(flow, own) && bypassing.push(flow), {
      onlyAnsweredTo: [...own],
    });
    await deleteTrackedFlows(bypassing);
  }
}
