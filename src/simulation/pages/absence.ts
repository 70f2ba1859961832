/** Finds the periods in which a node's daemon was not running or was frozen, for which its chart lanes have no data. */

import type { Ms } from '../../base/time.js';
import type { DaemonDowntimePeriod, NodeLogEntry } from '../../render/charts/node-history.js';
import type { FaultPeriod } from './part.js';

/** The label for each fault that ends the daemon until it is started again. */
const ABSENCE_LABELS = {
  'power-off': 'no power',
  kill: 'daemon killed',
  stop: 'daemon stopped',
  restart: 'daemon restarts',
} as const;

export function findDaemonDowntimePeriods(
  faultPeriods: readonly FaultPeriod[],
  journal: readonly NodeLogEntry[],
  endMs: Ms,
): DaemonDowntimePeriod[] {
  const found: DaemonDowntimePeriod[] = [];
  for (const { fault, from, to } of faultPeriods) {
    const until = (at: Ms): Ms => Math.min(at, endMs);
    /** Returns when the daemon was running again, which is some time after the fault was healed. */
    const started = (node: string): Ms =>
      until(journal.find((entry) => entry.node === node && entry.event === 'node-started' && entry.at >= to)?.at ?? to);
    switch (fault.fault) {
      case 'power-off':
      case 'kill':
      case 'stop':
      case 'restart':
        found.push({ node: fault.node, fromMs: from, toMs: started(fault.node), text: ABSENCE_LABELS[fault.fault] });
        break;
      case 'freeze':
        found.push({ node: fault.node, fromMs: from, toMs: until(to), text: 'daemon frozen' });
        break;
      case 'freeze-for':
        found.push({ node: fault.node, fromMs: from, toMs: until(from + fault.forMs), text: 'daemon frozen' });
        break;
      default:
        break;
    }
  }
  return found.filter(({ fromMs, toMs }) => toMs > fromMs).sort((a, b) => a.fromMs - b.fromMs);
}
