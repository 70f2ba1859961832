/** Gives commands the configuration with which batond would start if the file on disk is invalid or missing (rule F8). */

import type { Cluster } from '../../base/cluster.js';
import { parseCluster, readClusterFile } from '../../config/parse.js';
import { ClusterFileError } from '../../config/problem.js';
import { readStoredConfig } from './stored-config.js';

/** `problem` describes the file if it was not used. Throws `ClusterFileError` if no configuration is stored either. */
export async function readFileOrStoredCluster(
  path: string,
  stateDir: string | undefined,
): Promise<{ cluster: Cluster; problem: string | null }> {
  try {
    return { cluster: readClusterFile(path).cluster, problem: null };
  } catch (error) {
    if (!(error instanceof ClusterFileError) || stateDir === undefined) throw error;
    const stored = await readStoredConfig(stateDir);
    if (stored === null) throw error;
    const cluster = parseCluster(stored.text);
    return { cluster: { ...cluster, key: stored.key ?? cluster.key }, problem: error.message };
  }
}
