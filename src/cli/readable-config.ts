/** Gets the configuration for a command that users other than root may run. */

import { constants } from 'node:fs';
import { isAccessDenied } from '../../drivers/file-access.js';
import type { Cluster } from '../base/cluster.js';
import { Control } from '../client/control.js';
import { parseCluster, readClusterFile } from '../config/parse.js';

/** Reads the configuration file. If this user may not read it, batond supplies its configuration without the secrets. */
export async function readConfigOrAskDaemon(
  path: string,
  runDir: string,
): Promise<{ cluster: Cluster; isRedacted: boolean }> {
  const control = isAccessDenied(path, constants.R_OK) ? await Control.connect(runDir).catch(() => null) : null;
  if (control === null) return { cluster: readClusterFile(path).cluster, isRedacted: false };
  const { text } = await control.clusterFile().finally(() => control.close());
  return { cluster: parseCluster(text), isRedacted: true };
}
