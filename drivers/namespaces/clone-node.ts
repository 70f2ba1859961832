/** A copied machine: a second namespace with a node's name, addresses, files and wiring, cards of its own, and a batond of its own. */
import { cp, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Scenario } from '../../src/drill/scenario.js';
import { DaemonProcess } from './daemon-process.js';
import { folderOf, removeNamespace } from './names.js';
import { ip } from './shell.js';
import { BRIDGE, raiseNode, untilUp } from './topology.js';
import type { Undo, Wire } from './wire-faults.js';
import { cablesOf } from './wiring.js';

/** In the node's folder. */
const STATE = 'state';

export async function copyMachine(wire: Wire, scenario: Scenario, prefix: string, node: string): Promise<Undo> {
  const name = `${node}copy`;
  const namespace = wire.namespaceOf(name);
  const [from, folder] = [node, name].map((one) => join(folderOf(prefix), one)) as [string, string];
  await ip(undefined, [`netns add ${namespace}`]);
  for (const [i, { nic, mac, port }] of cablesOf(wire.wiring, node).entries()) {
    const switchNamespace = wire.namespaceOf(port.switch);
    const end = `${node.slice(0, 8)}c${i}`;
    const own = `name ${nic} netns ${namespace} address ${mac.replace(/^02:ba/, '02:bb')}`;
    await ip(undefined, [`link add ${own} type veth peer name ${end} netns ${switchNamespace}`]);
    await ip(switchNamespace, [`link set ${end} master ${BRIDGE} up`]);
  }
  await raiseNode(node, scenario, () => namespace);
  await untilUp(namespace);
  await mkdir(folder, { mode: 0o700 });
  await cp(join(from, STATE), join(folder, STATE), { recursive: true });
  const daemon = new DaemonProcess({ node, namespace, folder, config: join(from, 'cluster.yaml') });
  await daemon.start();
  return async () => {
    await daemon.end('SIGKILL');
    await removeNamespace(namespace);
    await rm(folder, { recursive: true, force: true });
  };
}
