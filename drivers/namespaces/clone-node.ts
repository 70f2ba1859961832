/**
 * Simulates a cloned machine: a second network namespace with a node's name, addresses, files and cabling, but its own
 * NICs and its own batond.
 */

import { cp, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Scenario } from '../scenario/scenario.js';
import { DaemonProcess } from './daemon-process.js';
import type { LabIsolation } from './isolation.js';
import { labDirectory, removeNamespace } from './names.js';
import { runIpBatch } from './shell.js';
import { SWITCH_BRIDGE_NAME, setUpNode, waitForLinksUp } from './topology.js';
import type { UndoFault, LabNetwork } from './wire-faults.js';
import { hostCables } from './wiring.js';

/** The name of the state directory inside the node's lab directory. */
const STATE = 'state';

export async function cloneNode(
  labNetwork: LabNetwork,
  scenario: Scenario,
  prefix: string,
  node: string,
  isolation: LabIsolation | undefined,
): Promise<UndoFault> {
  const name = `${node}copy`;
  const namespace = labNetwork.namespaceOf(name);
  const [from, folder] = [node, name].map((one) => join(labDirectory(prefix), one)) as [string, string];
  await runIpBatch(undefined, [`netns add ${namespace}`]);
  for (const [i, { nic, mac, port }] of hostCables(labNetwork.wiring, node).entries()) {
    const switchNamespace = labNetwork.namespaceOf(port.switch);
    const end = `${node.slice(0, 8)}c${i}`;
    const own = `name ${nic} netns ${namespace} address ${mac.replace(/^02:ba/, '02:bb')}`;
    await runIpBatch(undefined, [`link add ${own} type veth peer name ${end} netns ${switchNamespace}`]);
    await runIpBatch(switchNamespace, [`link set ${end} master ${SWITCH_BRIDGE_NAME} up`]);
  }
  await setUpNode(node, scenario, () => namespace);
  await waitForLinksUp(namespace);
  await mkdir(folder, { mode: 0o700 });
  await cp(join(from, STATE), join(folder, STATE), { recursive: true });
  const daemon = new DaemonProcess({ node, namespace, folder, config: join(from, 'cluster.yaml'), isolation });
  await daemon.start();
  return async () => {
    await daemon.end('SIGKILL');
    await removeNamespace(namespace);
    await rm(folder, { recursive: true, force: true });
  };
}
