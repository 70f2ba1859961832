/**
 * Finds the lossy and slow parts of a network that no alarm names. A node has one such alarm for each network, and only for
 * the paths that it measures itself, whereas its table of paths shows every fault.
 */

import type { LinkFaultStatus } from '../../core/reporting/link-status.js';
import type { NodeStatus } from '../../core/status.js';
import { catalogEntry } from '../alarm/catalog.js';
import { isSamePart } from '../fault-parts.js';
import { locationText, networkObservation, placeText } from '../text/fault-text.js';
import { createFact } from './fact.js';
import type { Finding, Topic } from './finding.js';

/** Returns the fault that an alarm about a network or an interface names. */
export function faultOfAlarm({ alarms }: NodeStatus, code: string, subject: string): LinkFaultStatus | undefined {
  const alarm = alarms.find(({ what, about }) => what === code && (about.nic ?? about.net) === subject);
  return alarm?.details['fault'] as LinkFaultStatus | undefined;
}

/** Returns a topic that is the same on all nodes that explain their slow paths by the same place. */
export function topicOfDelay(net: string, fault: LinkFaultStatus): Topic {
  return `alarm path-slow ${net} ${placeText(fault)}`;
}

/** `reports` begins with the status of this node. */
export function locatedQualityFindings(reports: readonly NodeStatus[]): Finding[] {
  return qualityFindings(reports).filter(({ fault }) => fault!.kind !== 'path');
}

/** Returns at most one finding for each network and kind. baton may still be locating these faults. */
export function unlocatedQualityFindings(status: NodeStatus): Finding[] {
  const unlocated = qualityFindings([status]).filter(({ fault }) => fault!.kind === 'path');
  return [...Map.groupBy(unlocated, ({ key }) => key).values()].map(([first]) => first!);
}

function qualityFindings(reports: readonly NodeStatus[]): Finding[] {
  const status = reports[0]!;
  // Networks that share a standby report the same faults, which count for the first of them.
  const found = new Map<string, Finding>();
  for (const { name: net, quality } of status.nets) {
    for (const fault of quality?.faults ?? []) {
      const { state = 'lossy' } = fault;
      // The node of a lossy interface reports it in its heartbeats.
      if (state === 'dead' || fault.isMarginal || (state === 'lossy' && fault.kind === 'interface')) continue;
      const code = state === 'slow' ? 'path-slow' : 'path-degraded';
      const isNamed = (report: NodeStatus): boolean =>
        report.nets.some(({ name }) => isSameFault(faultOfAlarm(report, code, name), fault));
      if (reports.some(isNamed)) continue;
      const { title, action } = catalogEntry(code);
      const location = fault.kind === 'path' ? 'baton cannot tell where the fault is' : locationText(fault);
      found.getOrInsert(`${state} ${placeText(fault)}`, {
        ...createFact(status.node, code, { net }, `${networkObservation(net, fault)}. ${location}.`),
        fault,
        title,
        action,
        mayAffectClients: true,
        topic: state === 'slow' ? topicOfDelay(net, fault) : 'alarm path-degraded',
      });
    }
  }
  return [...found.values()];
}

/** An alarm is updated only every few seconds, so the details of its fault may differ from those in the table. */
function isSameFault(named: LinkFaultStatus | undefined, fault: LinkFaultStatus): boolean {
  return (
    named !== undefined &&
    named.state === fault.state &&
    named.kind === fault.kind &&
    (fault.kind === 'path' || isSamePart(named, fault))
  );
}
