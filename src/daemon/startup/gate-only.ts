/**
 * Implements `baton daemon --gate-only`. It installs the gate (the nftables rules that block virtual IPs) in its closed
 * state before the host gets its first address, and then exits without starting a daemon.
 */

import { GateTableWriter } from '../../../drivers/linux/gate/gatekeeper.js';
import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { ClusterFileError } from '../../config/problem.js';
import { floatingAddressStrings } from '../../core/takeover/floating/floating-address.js';
import { gateScope } from '../../core/takeover/floating/floating-interfaces.js';
import { listHostNics } from '../../host/host.js';
import { findInheritedAddresses } from '../../host/network/inherited-addresses.js';
import { findOwnNode } from '../../host/own-node.js';
import { StartupError } from '../../host/startup-error.js';
import { readFileOrStoredCluster } from '../revisions/active-cluster.js';

/**
 * Creates the gate (the nftables rules that block virtual IPs) and returns a message for the operator. An existing gate
 * keeps its state, even if it is open. Throws `StartupError`.
 */
export async function createClosedGate(config: string, node?: string, stateDir?: string): Promise<string> {
  const cluster = await readFile(config, stateDir);
  const { fence } = cluster;
  if (fence !== 'gate') return `No gate was created, because the configuration has "fence: ${fence}".`;
  const addresses = floatingAddressStrings(cluster);
  if (addresses.length === 0) return 'No gate was created, because no package has a virtual IP.';
  const nodes = candidateNodes(cluster, node, stateDir);
  const count = `${addresses.length} virtual IP${addresses.length === 1 ? '' : 's'}`;
  try {
    const ungated = await findInheritedAddresses(cluster, nodes, await listHostNics().catch(() => []));
    const { renewLateMaxMs } = cluster.timing;
    const keeper = new GateTableWriter({ ...gateScope(cluster, nodes), ungated, renewLateMaxMs });
    try {
      if ((await keeper.check()) === null) return `The gate for ${count} already exists.`;
      await keeper.establish();
      return `The gate for ${count} (a set of nftables rules) was created, and blocks traffic until this node holds a lease.`;
    } finally {
      keeper.close();
    }
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    throw new StartupError(
      `the gate (baton's nftables table) cannot be created: ${text}\nRun the command as root, check that the kernel has nf_tables, and stop any batond that uses another configuration file.`,
      1,
    );
  }
}

/**
 * Returns the nodes that this host might be, which is all of them if its host name is not set yet. The daemon later
 * removes the other nodes' NICs from its nftables rules.
 */
function candidateNodes(cluster: Cluster, node?: string, stateDir?: string): readonly ClusterNode[] {
  try {
    return [findOwnNode(cluster, node, stateDir)];
  } catch (error) {
    if (node !== undefined) throw error;
    return cluster.nodes;
  }
}

async function readFile(config: string, stateDir: string | undefined): Promise<Cluster> {
  try {
    return (await readFileOrStoredCluster(config, stateDir)).cluster;
  } catch (error) {
    if (error instanceof ClusterFileError) throw new StartupError(error.message, 2);
    throw error;
  }
}
