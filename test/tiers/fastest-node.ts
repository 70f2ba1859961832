/** Installs the Node that runs the simulator fastest, and prints its path. If that fails, it prints the path of this Node. */
import { FASTEST_NODE_VERSION, installNode } from '../other-node.js';

try {
  console.log(installNode(FASTEST_NODE_VERSION));
} catch (error) {
  console.error(`${(error as Error).message}. The simulations run on Node ${process.versions.node}, and take longer.`);
  console.log(process.execPath);
}
