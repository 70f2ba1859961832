/** Simulates a node that loses power and boots again, including what a reboot preserves and what it resets. */

import { isReachabilityFault, type Fault } from '../scenario/fault.js';
import type { Scenario } from '../scenario/scenario.js';
import { runIpBatch, runOrThrow } from './shell.js';
import { setUpNode, waitForLinksUp } from './topology.js';
import { countFaultsHoldingPortDown, setSwitchPorts, type LabNetwork } from './wire-faults.js';
import { hostCables } from './wiring.js';

/** The suffix of the temporary namespace that holds a node's NICs while its own namespace is recreated. */
const BETWEEN = 'boot';

export async function namespacePids(namespace: string): Promise<number[]> {
  const text = await runOrThrow('ip', ['netns', 'pids', namespace]);
  return text.split(/\s+/).filter(Boolean).map(Number);
}

export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // The process has already exited.
    }
  }
}

/**
 * Simulates a power loss. All processes are stopped at once, then the links lose carrier, and then the processes are
 * killed, so that none can report another's death.
 */
export async function powerOffNode(labNetwork: LabNetwork, node: string): Promise<void> {
  const namespace = labNetwork.namespaceOf(node);
  const pids = await namespacePids(namespace);
  signalAll(pids, 'SIGSTOP');
  await setSwitchPorts(
    labNetwork,
    hostCables(labNetwork.wiring, node).map((cable) => cable.port),
    'down',
  );
  signalAll(pids, 'SIGKILL');
}

/**
 * Simulates a boot by moving the NICs into a new namespace of the same name. The previous addresses, routes, neighbors,
 * rules and sysctls are replaced by the boot configuration. MACs, switch ports and port filters are preserved.
 */
export async function bootNode(labNetwork: LabNetwork, node: string, scenario: Scenario): Promise<void> {
  const cables = hostCables(labNetwork.wiring, node);
  const nics = cables.map((cable) => cable.nic);
  const namespace = labNetwork.namespaceOf(node);
  const between = `${namespace}${BETWEEN}`;
  await runIpBatch(undefined, [`netns add ${between}`]);
  await runIpBatch(
    namespace,
    nics.map((nic) => `link set ${nic} netns ${between}`),
  );
  await runIpBatch(undefined, [`netns del ${namespace}`, `netns add ${namespace}`]);
  await runIpBatch(
    between,
    nics.map((nic) => `link set ${nic} netns ${namespace}`),
  );
  await runIpBatch(undefined, [`netns del ${between}`]);
  await setUpNode(node, scenario, labNetwork.namespaceOf);
  await setSwitchPorts(
    labNetwork,
    cables.map((cable) => cable.port),
    'up',
  );
  await waitForLinksUp(
    namespace,
    cables.filter((cable) => countFaultsHoldingPortDown(labNetwork, cable.port) > 0).map((cable) => cable.nic),
  );
}

/** Returns whether a boot of the node undoes the fault, because the node starts its services and loses its firewall rules. */
export function endsAtBoot(fault: Fault, node: string): boolean {
  return (fault.fault === 'service-off' || isReachabilityFault(fault)) && 'node' in fault && fault.node === node;
}
