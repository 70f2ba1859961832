/** Parses the configurations of a scenario as a daemon would. */

import { stringify } from 'yaml';
import type { Cluster } from '../../src/base/cluster.js';
import { memoizeByObject } from '../../src/base/computed-once.js';
import { parseCluster } from '../../src/config/parse.js';
import { ClusterFileError } from '../../src/config/problem.js';
import type { Scenario } from './scenario.js';

/** Returns null for a configuration that a daemon refuses, which a scenario may contain on purpose. */
export const parsedCluster = memoizeByObject((written: Scenario['cluster']): Cluster | null => {
  try {
    return parseCluster(stringify({ cluster: 'drill', ...written, key: '/lab/key' }), 'scenario');
  } catch (error) {
    if (error instanceof ClusterFileError) return null;
    throw error;
  }
});

/** Returns every configuration that a node may run during the scenario. */
export const allParsedClusters = memoizeByObject(({ cluster, differs, later, files }: Scenario): Cluster[] => {
  const atStart = [cluster, ...Object.values(differs).map((keys) => ({ ...cluster, ...keys }))];
  const replaced = Object.keys(later).length === 0 ? [] : atStart.map((file) => ({ ...file, ...later }));
  const applied = Object.values(files).map((keys) => ({ ...cluster, ...keys }));
  return [...atStart, ...replaced, ...applied].flatMap((file) => parsedCluster(file) ?? []);
});
