/** The notes that `baton init --monitor` and `baton join` print about a link monitor. The functions are pure. */

import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { isRoutedNet } from '../../base/configured/routed.js';
import { warnUnsupportedSizes } from '../../config/rules/size-limits.js';
import { checkFailureDetectable } from '../../config/rules/warnings.js';
import { TIMING_PROFILES } from '../../config/timing.js';
import { formatConfigDuration } from '../../config/values/duration.js';
import { hasStandby } from '../../core/takeover/host/involvement.js';
import type { PauseCause } from '../../host/pause-cause.js';
import { joinWithAnd } from '../../render/text/words.js';
import { pauseTolerantTiming, timingLine } from './pause-tolerance.js';
import type { HostNetworkSurvey } from './survey.js';

/** docs/reference/limits.md recommends `timing: calm` above this number of nodes. */
export const NODES_WITHOUT_CALM_MAX = 5;

/** Returns the line to add for each network on which the survey has found a spare interface that the file lacks. */
export function adviseOnSpares({ name, nets }: ClusterNode, survey: HostNetworkSurvey): string[] {
  return nets.flatMap(({ net, primary, standby }) => {
    const spares = survey.nets.find((it) => it.primary === primary)?.standby ?? [];
    if (spares.length === 0 || standby.length > 0) return [];
    return `${joinWithAnd(spares)} could replace a failed ${primary}; to allow that, add "standby: [${spares.join(', ')}]" to nodes.${name}.${net}, and run: baton apply`;
  });
}

export interface NewMonitorNode {
  /** The configuration that lists the node. */
  cluster: Cluster;
  node: string;
  /** The host's networks, with all spare interfaces. */
  survey: HostNetworkSurvey;
  wantsStandby: boolean;
  pauseCause: PauseCause | null;
}

export function notesOnMonitorNode({ cluster, node, survey, wantsStandby, pauseCause }: NewMonitorNode): string[] {
  const self = cluster.nodes.find(({ name }) => name === node)!;
  const bridged = self.nets.filter(({ net }) => !isRoutedNet(cluster, net));
  const notes = [...adviseOnSpares({ ...self, nets: bridged }, survey), ...notesOnTargets(cluster, self)];
  if (wantsStandby && !hasStandby(self)) {
    notes.push(`--standby has no effect, because ${node} has no spare interface that reaches one of its networks`);
  }
  if (cluster.nodes.length > NODES_WITHOUT_CALM_MAX) notes.push(...notesOnManyNodes(cluster));
  else if (hasStandby(self)) notes.push(...adviseOnFasterSwap(cluster, pauseCause));
  return notes;
}

/** A network with one host gets no note, because more are expected to join. */
function notesOnTargets(cluster: Cluster, self: ClusterNode): string[] {
  const isShared = (name: string): boolean =>
    cluster.nodes.filter(({ nets }) => nets.some(({ net }) => net === name)).length > 1;
  return cluster.nets
    .filter(({ name }) => isShared(name) && self.nets.some(({ net }) => net === name))
    .flatMap((net) => checkFailureDetectable(cluster, net).map(({ text }) => `${net.name}: ${text}`));
}

function notesOnManyNodes(cluster: Cluster): string[] {
  const notes = warnUnsupportedSizes(cluster).map(({ text }) => text);
  if (cluster.timing.nodeTimeoutMs < TIMING_PROFILES.calm.nodeTimeoutMs) {
    notes.push(
      `with more than ${NODES_WITHOUT_CALM_MAX} hosts, a slower timing is recommended; set "timing: calm" in the file, and run: baton apply`,
    );
  }
  return notes;
}

/** The timing is the same on all hosts, so a joining host does not change it. */
function adviseOnFasterSwap({ timing }: Cluster, pauseCause: PauseCause | null): string[] {
  if (timing.carrierPollMs <= TIMING_PROFILES.default.carrierPollMs) return [];
  return [
    `with this cluster's timing, baton takes up to ${formatConfigDuration(timing.carrierPollMs)} to notice a pulled cable; for a faster interface failover, set "${timingLine(pauseTolerantTiming(pauseCause))}" in the file, and run: baton apply`,
  ];
}
