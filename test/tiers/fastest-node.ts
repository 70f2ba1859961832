/**
 * `fastest-node.js PROGRAM [ARGUMENT...]` runs a program on the Node that runs the simulator fastest. If that version
 * cannot be installed, it uses this one.
 */

import { spawnSync } from 'node:child_process';
import { FASTEST_NODE_VERSION, fastestNodeCommand, installNode } from '../other-node.js';

try {
  installNode(FASTEST_NODE_VERSION);
} catch (error) {
  console.error(`${(error as Error).message}. The simulations run on Node ${process.versions.node}, and take longer.`);
}
const [node, ...flags] = fastestNodeCommand();
process.exitCode = spawnSync(node, [...flags, ...process.argv.slice(2)], { stdio: 'inherit' }).status ?? 1;
