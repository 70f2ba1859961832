/** Recommends a `nodeTimeout` from the scheduling delays and heartbeat gaps that batond has seen since it started. */

import type { Timing } from '../../base/cluster.js';
import { tolerantNodeTimeoutMs } from '../../base/lease-duration.js';
import type { Ms } from '../../base/time.js';
import { findTimingViolations, TIMING_PROFILES } from '../../config/timing.js';
import { DAY_MS, formatConfigDuration } from '../../config/values/duration.js';
import { longestPauseMs } from '../../core/health/heartbeats/peer.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

/** The code of the note that offers a faster failover. It is not a problem. */
export const GENEROUS_TIMEOUT = 'node-timeout-generous';

/** A shorter observation could miss a weekly backup. */
const OBSERVATION_MIN_MS: Ms = 7 * DAY_MS;

interface Silence {
  ms: Ms;
  /** The node whose heartbeats were missing, or null if this daemon was delayed. */
  peer: string | null;
}

function longestSilence({ lateness, status }: DaemonStatus, timing: Timing): Silence {
  // A delay can begin just before a heartbeat is due.
  const own: Silence = {
    ms: lateness.maxMs <= longestPauseMs(timing) ? lateness.maxMs + timing.heartbeatMs : 0,
    peer: null,
  };
  return status.peers.reduce(
    (longest, { node, longestGapMs = 0 }) => (longestGapMs > longest.ms ? { ms: longestGapMs, peer: node } : longest),
    own,
  );
}

export function diagnoseNodeTimeout({ daemon, cluster }: HostFacts): Diagnosis[] {
  if (daemon === null || daemon.shadow || cluster.packages.length === 0 || daemon.status.peers.length === 0) return [];
  const { timing } = cluster;
  const { ms, peer } = longestSilence(daemon, timing);
  const neededMs = tolerantNodeTimeoutMs(ms);
  const [longest, current] = [Math.round(ms), timing.nodeTimeoutMs].map(formatConfigDuration);
  const advice = (nodeTimeoutMs: Ms): string =>
    `set timing.nodeTimeout to ${formatConfigDuration(nodeTimeoutMs)} and run "baton apply"`;
  if (neededMs > timing.nodeTimeoutMs) {
    const fact =
      peer === null
        ? `a scheduling delay has kept this node silent for up to ${longest}`
        : `the heartbeats of ${peer} have paused for up to ${longest}`;
    const text = `${fact} since batond started, and a node counts as failed after ${current} (nodeTimeout)`;
    const fix = `If such pauses are normal here, for example during snapshots, ${advice(neededMs)}. A failover then takes that long.`;
    return [{ what: 'node-timeout', severity: 'note', text, fix }];
  }
  const fasterMs = Math.max(neededMs, TIMING_PROFILES.default.nodeTimeoutMs);
  const isObserved =
    daemon.uptimeMs >= OBSERVATION_MIN_MS && daemon.status.peers.every(({ health }) => health === 'alive');
  if (!isObserved || 2 * fasterMs > timing.nodeTimeoutMs) return [];
  const allows = (heartbeatMs: Ms): boolean =>
    findTimingViolations({ ...timing, heartbeatMs, nodeTimeoutMs: fasterMs }).length === 0;
  if (!allows(Math.min(timing.heartbeatMs, TIMING_PROFILES.default.heartbeatMs))) return [];
  const removal = allows(timing.heartbeatMs) ? '' : 'remove the other timing settings, ';
  const days = Math.floor(daemon.uptimeMs / DAY_MS);
  const text = `in ${days} days, this node has seen no pause longer than ${longest}, but a failover waits for ${current} (nodeTimeout)`;
  const fix = `No action is needed. For a faster failover, ${removal}${advice(fasterMs)}.`;
  return [{ what: GENEROUS_TIMEOUT, severity: 'note', text, fix }];
}
