/**
 * Provides the state of each package as its clients see it. src/core/alarm computes the state, and this file chooses which
 * node's status it is computed from.
 */
import { serviceStates, type ServiceState, type Severity } from '../../core/alarm/service-state.js';
import { statusReportedBy, type ConsoleSnapshot, type DisplayState } from './snapshot.js';

/**
 * Returns each package's availability. Only the active node knows the state of a package's programs, so that node's
 * report is used if it shows a fault.
 */
export function packageAvailabilityForConsole(snapshot: ConsoleSnapshot): ServiceState[] {
  const reports = new Map<string, ServiceState[]>();
  const statesReportedBy = (node: string): ServiceState[] => {
    const status = statusReportedBy(snapshot, node);
    if (!reports.has(node)) reports.set(node, status === undefined ? [] : serviceStates(status));
    return reports.get(node)!;
  };
  return statesReportedBy(snapshot.daemon.status.node).map((own) => {
    if (own.state !== 'up' || own.node === null) return own;
    const theirs = statesReportedBy(own.node).find(({ name, node }) => name === own.name && node === own.node);
    // The active node's report can be a second old, so ignore it if it only shows a start or stop in progress
    // (`changing`), which may have finished since.
    return theirs?.severity && theirs.cause !== 'changing' ? theirs : own;
  });
}

export function colorForSeverity(severity: Severity): DisplayState['tone'] {
  return severity === 'critical' ? 'bad' : 'warn';
}
