/**
 * Other major versions of Node, from conda-forge. Tests use them to check that a seed produces the same trace everywhere,
 * and to run the simulator faster.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { condaProgramDirectory, findCondaPrograms } from './kit/conda.js';

export const THIS_NODE_VERSION = Number.parseInt(process.versions.node, 10);
/** With its flags, this version runs the simulator in half the CPU time that Node 20 needs without any. */
export const FASTEST_NODE_VERSION = 24;

/**
 * Returns V8's flags for a process that runs the simulator on a machine whose cores are all in use. By default, the
 * optimizing compiler and the collector's threads take more than a third of the CPU time, because the state machine has
 * thousands of warm functions and no hot one.
 */
export function simulatorFlags(version = THIS_NODE_VERSION): string[] {
  const common = ['--min-semi-space-size=32', '--single-threaded-gc', '--max-valid-polymorphic-map-count=12'];
  // Node 24 has a cheaper optimizing compiler, Maglev. On Node 20, the expensive one can only be used less often.
  if (version === FASTEST_NODE_VERSION) return [...common, '--no-turbofan'];
  return version === 20 ? [...common, '--interrupt-budget=400000', '--no-flush-bytecode'] : common;
}

/** Returns the path of that version's binary. It throws if the version is missing and cannot be installed. */
export function installNode(version: number): string {
  if (version === THIS_NODE_VERSION) return process.execPath;
  return join(findCondaPrograms(`node-${version}`, 'node', [`nodejs=${version}`]), 'node');
}

/** Returns the binary and the flags of the fastest Node that is already installed. */
export function fastestNodeCommand(): [string, ...string[]] {
  const binary = join(condaProgramDirectory(`node-${FASTEST_NODE_VERSION}`), 'node');
  if (existsSync(binary)) return [binary, ...simulatorFlags(FASTEST_NODE_VERSION)];
  return [process.execPath, ...simulatorFlags()];
}
