/** The default values of the configuration file, for tests that build their `Cluster` object by hand. */

import type { Cluster, Net, Package } from '../src/base/cluster.js';

export const CLUSTER_DEFAULTS = {
  name: 'shop',
  key: '',
  port: 7789,
  fence: 'gate',
  fenceAgents: [],
  packages: [],
  notify: [],
  record: false,
  log: { level: 'info', keep: 7 },
  digest: '',
} satisfies Partial<Cluster>;

export const NET_DEFAULTS = {
  targets: [],
  failureDetection: 'inonly_or_inout',
  autoSwitchBack: true,
  upDelayMs: 5000,
  flapMax: 3,
  flapWindowMs: 600_000,
  announceEveryMs: 30_000,
} satisfies Partial<Net>;

export const PACKAGE_DEFAULTS = {
  failover: 'configured-node',
  failback: 'manual',
  enabled: true,
  onLeaseLoss: 'halt',
  movesMax: 3,
  movesWindowMs: 600_000,
  priority: 0,
  weight: 0,
  dependsOn: [],
  excludes: [],
  resources: [],
} satisfies Partial<Package>;
