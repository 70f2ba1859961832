/** Finds out which names the cluster has, so that the answer to a slip can use them. */

import type { Cluster } from '../../base/cluster.js';
import { Control } from '../../client/control.js';
import { parseCluster, readClusterFile } from '../../config/parse.js';
import { resolvePathFlags } from '../output/path-flags.js';
import type { CommandDefinition, SlipContext } from './command-line.js';

/** Never throws, because a problem with the file or the daemon must not replace the answer. */
export async function readSlipContext(
  args: readonly string[],
  commands: readonly CommandDefinition[],
): Promise<SlipContext> {
  const paths = resolvePathFlags(args);
  const cluster = await readCluster(paths.config, paths['run-dir']).catch(() => null);
  return { commands: commands.filter(({ hidden }) => !hidden), cluster, configPath: paths.config };
}

async function readCluster(path: string, runDir: string): Promise<Cluster> {
  try {
    return readClusterFile(path).cluster;
  } catch {
    const control = await Control.connect(runDir);
    return parseCluster((await control.clusterFile().finally(() => control.close())).text);
  }
}
