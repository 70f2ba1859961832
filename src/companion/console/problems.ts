/** Lists the problems that `baton status` shows, for all nodes, and adds what only the console observes. */

import type { NodeStatus } from '../../core/status.js';
import { isNodeOnline } from '../../render/alarm/heard.js';
import type { ServiceState } from '../../render/alarm/service-state.js';
import { diagnose, type Problem } from '../../render/diagnosis/diagnose.js';
import { bestKnownServiceStates } from '../../render/diagnosis/package-findings.js';
import { statusReportedBy, whyPeerStatusIsMissing, type ConsoleSnapshot } from './snapshot.js';

function onlinePeers({ daemon: { status } }: ConsoleSnapshot): string[] {
  return status.peers.map(({ node }) => node).filter((node) => isNodeOnline(status, node));
}

export function peerReports(snapshot: ConsoleSnapshot): NodeStatus[] {
  return onlinePeers(snapshot).flatMap((node) => statusReportedBy(snapshot, node) ?? []);
}

export function consoleServiceStates(snapshot: ConsoleSnapshot): ServiceState[] {
  return bestKnownServiceStates(snapshot.daemon.status, peerReports(snapshot));
}

/** A problem, or a finding of the console's own connections, which the status does not contain. */
export type BannerItem = Pick<Problem, 'severity' | 'title' | 'text' | 'effect' | 'related'> & Partial<Problem>;

function warning(title: string, text: string, action: string): BannerItem {
  return { severity: 'warning', title, text, action, effect: '', related: [] };
}

export function consoleProblems(snapshot: ConsoleSnapshot): BannerItem[] {
  const { status } = snapshot.daemon;
  const problems = diagnose(status, peerReports(snapshot));
  const missing = onlinePeers(snapshot).flatMap((node) => {
    const error = whyPeerStatusIsMissing(snapshot, node);
    const text = `The web console cannot get details from ${node}, so the alarms of that node are not shown.`;
    return error === undefined ? [] : warning(`No details from ${node}`, text, error);
  });
  return [...problems, ...missing];
}
