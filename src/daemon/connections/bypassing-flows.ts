/**
 * Deletes the tracking entries of UDP flows that this node masqueraded toward a virtual IP before it took that address
 * over. Such an entry makes its flow bypass the rule that publishes a container's port, for as long as the client sends.
 */
import { deleteTrackedFlows, IP_PROTOCOL, listTrackedFlows } from '../../../drivers/linux/netlink/conntrack.js';
import type { NodeState } from '../../core/node.js';
import type { ResetPackage } from './reset-conditions.js';

export class BypassingFlows {
  #running: ReadonlySet<string> = new Set();

  /** Handles the packages that have begun to run here since the last call, with one listing for all of them. */
  async update({ jobs }: NodeState, packages: Iterable<ResetPackage>): Promise<void> {
    const running = [...packages].filter(({ name }) => jobs[name]?.state === 'running');
    const addresses = running.flatMap((pkg) => (this.#running.has(pkg.name) ? [] : pkg.addresses));
    this.#running = new Set(running.map(({ name }) => name));
    if (addresses.length === 0) return;
    const flows = await listTrackedFlows(addresses, { onlyNat: true });
    await deleteTrackedFlows(
      flows.filter((flow) => flow.protocol === IP_PROTOCOL.udp && flow.isInbound && !flow.isDestinationNat),
    );
  }
}
