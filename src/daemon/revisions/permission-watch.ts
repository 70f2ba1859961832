/** Watches the permissions of the configuration file and its scripts, for the alarm `file-unsafe`. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../../base/cluster.js';
import { checkFilePermissions, describeUnsafeFile } from '../../host/trust/unsafe-files.js';

const CHECK_INTERVAL_MS = 10_000;
const FINDINGS_SHOWN_MAX = 3;

/**
 * Calls `report` after each check, with the text of the alarm or with null. `clusters` returns the configurations
 * whose scripts are checked. The result is a function that stops the watch.
 */
export function watchFilePermissions(
  path: string,
  node: string,
  clusters: () => Cluster[],
  report: (text: string | null) => void,
): () => void {
  let isStopped = false;
  const watch = async (): Promise<void> => {
    while (!isStopped) {
      const texts = new Set<string>();
      for (const cluster of clusters()) {
        for (const finding of (await checkFilePermissions(path, cluster, node)).findings) {
          texts.add(describeUnsafeFile(finding));
        }
      }
      if (!isStopped) report([...texts].slice(0, FINDINGS_SHOWN_MAX).join('; ') || null);
      await sleep(CHECK_INTERVAL_MS, null, { ref: false });
    }
  };
  void watch();
  return () => (isStopped = true);
}
