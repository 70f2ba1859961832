/** Owns what this node must still allow for since its host booted. `boot.ts` keeps a copy for the next daemon. */

import type { Ms } from '../../../base/time.js';

export interface BootState {
  /** Set from a boot of the host until this node has a lease, or an operator forces it (rule E11). */
  hasBooted?: true;
  /** Set only together with `hasBooted`, if the machine was rolled back and may have forgotten its votes (rule P4). */
  wasRolledBack?: true;
  /**
   * With `quorum: none`, set from a boot until this node has met its peer (rule O9). It gives the start of the first
   * daemon, by this daemon's clock and as the host's uptime.
   */
  newcomer?: Readonly<{ since: Ms; sinceUptimeMs: Ms }>;
}

export function initialBoot(): BootState {
  return {};
}

export function hostBooted(boot: BootState): void {
  boot.hasBooted = true;
}

export function machineRolledBack(boot: BootState): void {
  boot.hasBooted = true;
  boot.wasRolledBack = true;
}

export function joinedCluster(boot: BootState): void {
  delete boot.hasBooted;
  delete boot.wasRolledBack;
}

export function startedAsNewcomer(boot: BootState, sinceUptimeMs: Ms, hostUpMs: Ms, now: Ms): void {
  boot.newcomer = { since: now - Math.max(0, hostUpMs - sinceUptimeMs), sinceUptimeMs };
}

export function newcomerMetPeer(boot: BootState): void {
  delete boot.newcomer;
}
