/**
 * Selects the ports for the alarm `port-unanswered`. Clients that are refused soon give up, which ends the verdict on their
 * port but not its fault. Only the alarm outlasts them, because the verdicts feed placement.
 */

import type { PortEvidence } from '../reporting/status-details.js';
import { portKey } from './port-state.js';
import { RETIREMENT_MS, type ReachabilityContext } from './state.js';

/** Notes the time for each port of a check that has never answered, and whose clients now find no listener. */
export function trackRefusedClients({ state, now }: ReachabilityContext, name: string): void {
  const { ports, summary } = state.packages[name]!.clients;
  for (const warning of summary.warnings) {
    const port = ports[portKey(warning)]!;
    const isRefusing = warning.state === 'never-answered' && warning.fault === 'no-listener';
    if (port.origin === 'check' && isRefusing) port.refusedAt = now;
  }
}

/** Returns the ports with an adverse verdict, followed by those whose warning outlasts it. */
export function portsToWarnAbout(context: ReachabilityContext, name: string): PortEvidence[] {
  const { clients, warnings } = context.state.packages[name]!;
  const current = clients.summary.warnings;
  const earlier = warnings.ports.filter((warning) => !current.some((it) => portKey(it) === portKey(warning)));
  return [...current, ...earlier.filter((warning) => stillLacksListener(context, name, warning))];
}

/** The warning ends in time even if no listener appears, because the clients may have been scanners. */
function stillLacksListener({ state, now }: ReachabilityContext, name: string, warning: PortEvidence): boolean {
  const { active, clients } = state.packages[name]!;
  const port = clients.ports[portKey(warning)];
  if (port?.refusedAt === undefined || port.isProven || warning.node !== active?.node) return false;
  return port.view?.isListening === false && now - port.refusedAt < RETIREMENT_MS;
}
