/** Tracks the peers that are running although this node treats them as silent, and raises an alarm for each cause. */

import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import type { Alarm } from '../../status.js';
import type { HealthContext, IgnoredPeer } from '../state.js';

const CAUSES: Record<IgnoredPeer['cause'], true> = {
  'other-key': true,
  'other-file': true,
  'heartbeats-blocked': true,
};

export function markPeerIgnored(
  context: HealthContext,
  node: string,
  cause: IgnoredPeer['cause'],
  details?: { isOneWay: true },
): void {
  const { ignoredPeers } = context.state;
  if (!ignoredPeers.some((it) => it.node === node && it.cause === cause)) ignoredPeers.push({ node, cause });
  raiseAlarm(context, `${cause} ${node}`, cause, { node, ...details });
}

export function unmarkPeerIgnored(context: HealthContext, node: string, cause: IgnoredPeer['cause']): void {
  const { ignoredPeers } = context.state;
  const index = ignoredPeers.findIndex((it) => it.node === node && it.cause === cause);
  if (index >= 0) ignoredPeers.splice(index, 1);
  clearAlarm(context, `${cause} ${node}`);
}

export function isIgnoredPeerCause(code: string): code is IgnoredPeer['cause'] {
  return Object.hasOwn(CAUSES, code);
}

/** Returns the first alarm of a status that is about an ignored peer. */
export function findPeerKeyOrConfigMismatchAlarm(alarms: readonly Alarm[]): Alarm | undefined {
  return alarms.find(({ what }) => isIgnoredPeerCause(what));
}
