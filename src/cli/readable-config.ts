/** Gets the configuration for a command that users other than root may run. */
import { accessSync, constants } from 'node:fs';
import { Control } from '../client/control.js';
import type { Cluster } from '../config/cluster.js';
import { parseCluster, readClusterFile } from '../config/parse.js';

/** Reads the configuration file. If this user may not read it, batond supplies its configuration without the secrets. */
export async function readConfigOrAskDaemon(
  path: string,
  runDir: string,
): Promise<{ cluster: Cluster; isRedacted: boolean }> {
  const control = isForbidden(path) ? await Control.connect(runDir).catch(() => null) : null;
  if (control === null) return { cluster: readClusterFile(path).cluster, isRedacted: false };
  const { text } = await control.clusterFile().finally(() => control.close());
  return { cluster: parseCluster(text), isRedacted: true };
}

function isForbidden(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}
