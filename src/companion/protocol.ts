/**
 * Defines the IPC messages between batond and its companion process. Everything else goes through the control socket,
 * as for any other client.
 */

import type { Cluster } from '../base/cluster.js';
import { COMPANION_SERVICES, type CompanionServiceName } from '../core/reporting/cause.js';

/** The time that the companion process has to clean up after batond disconnects. */
export const COMPANION_SHUTDOWN_TIMEOUT_MS = 8000;

/**
 * The configuration that batond sends to the companion process. It never changes, because batond starts a new companion
 * process for a new configuration.
 */
export interface CompanionConfig {
  /** The cluster configuration, including its passwords. */
  cluster: Cluster;
  node: string;
  /** The path of the configuration file. */
  config: string;
  runDir: string;
  stateDir: string;
}

/** Raises or updates the alarm of a companion service. If `text` is null, the alarm is cleared. */
export interface CompanionAlarmMessage {
  duty: CompanionServiceName;
  text: string | null;
  isPaused?: true;
}

/** Returns the companion services that this node must run. If there are none, no companion process is started. */
export function enabledCompanionServices({
  cluster,
  node,
}: Pick<CompanionConfig, 'cluster' | 'node'>): CompanionServiceName[] {
  const mine = cluster.packages.filter(({ nodes }) => nodes.includes(node));
  const isEnabled: Record<CompanionServiceName, boolean> = {
    console: cluster.console !== undefined,
    notify: cluster.notify.length > 0,
    drill: mine.some(({ drill }) => drill !== undefined),
    copy: mine.some(({ copy }) => copy !== undefined),
  };
  return COMPANION_SERVICES.filter((service) => isEnabled[service]);
}
