/**
 * Exchanges what the nodes know about the ports. The active node reports its verdicts. The others report their listeners
 * and connections, and repeat what is proven and what fails, so that a daemon that restarts learns it again.
 */

import { isDeepEqual } from '../../base/equality.js';
import type { Ms } from '../../base/time.js';
import { setRecurringPart } from '../health/health.js';
import { countDroppedInput } from '../health/state.js';
import { PART_KIND } from '../wire/part.js';
import { decodePortReport, encodePortReport, type PortReportEntry } from '../wire/port-report.js';
import { requestRound } from './attempts.js';
import { probedPackages, virtualIps, type ProbedPackage } from './plan.js';
import { isListedUdp, notePort, portKey, type PortState, type PortView } from './port-state.js';
import type { ReachabilityContext } from './state.js';

/** A report of more ports than this has those with a fault first, and the others in rotation. */
const ENTRIES_MAX = 12;
const URGENT_MAX = 8;
/** For this long after its start, a daemon takes ports and failures from the memory of the standby nodes. */
const RECOLLECTION_MS: Ms = 10_000;

export function viewOfEntry(entry: PortReportEntry): PortView {
  const { verdict, fault, isServed, isBusy, isSuspect, asksObservers, attempts, answered } = entry;
  const isListening = entry.isListenerKnown ? entry.isListening : null;
  return { verdict, fault, isServed, isBusy, isSuspect, asksObservers, attempts, answered, isListening };
}

export function reportEntries({ env, state }: ReachabilityContext, { pkg }: ProbedPackage): PortReportEntry[] {
  const { active, clients } = state.packages[pkg.name]!;
  const isActive = active?.node === env.self.name;
  const isWorthReporting = ({ isProven, hasBaseline, failure, connections }: PortState): boolean =>
    isActive || isProven || hasBaseline || failure !== null || connections.isAsked;
  return Object.values(clients.ports)
    .filter((port) => isWorthReporting(port) || isListedUdp(port))
    .map((port) => {
      const { isProven, hadListener, hasBaseline, excludesObservers, isRetired, failure } = port;
      const view = isActive ? port.view : null;
      return {
        address: virtualIps(env.cluster).byAddress.get(port.address)!.index,
        port: port.port,
        isUdp: port.protocol === 'udp',
        tag: active?.tag ?? 0,
        isActive,
        isProven,
        hadListener,
        hasBaseline,
        excludesObservers,
        isRetired,
        isListenerKnown: port.isListening !== null,
        isListening: port.isListening === true,
        verdict: view?.verdict ?? 'unknown',
        fault: view?.fault ?? failure?.fault ?? null,
        failedOn: failure === null ? 0 : pkg.nodes.indexOf(failure.node) + 1,
        lagMs: failure?.lagMs ?? 0,
        connection: port.connections.result,
        isServed: view?.isServed ?? false,
        isBusy: view?.isBusy ?? false,
        isSuspect: view?.isSuspect ?? false,
        asksObservers: view?.asksObservers ?? false,
        attempts: view?.attempts ?? 0,
        answered: view?.answered ?? 0,
      };
    });
}

export function publishPorts({ env, state, health }: ReachabilityContext): void {
  const report = state.portReport;
  if (state.isPortReportStale) {
    const entries = probedPackages(env.cluster).flatMap(({ pkg }) => state.packages[pkg.name]!.clients.report);
    state.isPortReportStale = false;
    if (entries.length <= ENTRIES_MAX && isDeepEqual(entries, report.entries)) return;
    // An entry stays urgent for one more report, which then carries the end of its fault.
    const isUrgent = (entry: PortReportEntry | undefined): boolean =>
      entry !== undefined && (entry.fault !== null || entry.asksObservers || entry.connection !== 'pending');
    report.urgent = entries.flatMap((entry, i) => (isUrgent(entry) || isUrgent(report.entries[i]) ? i : []));
    report.entries = entries;
  } else if (report.entries.length <= ENTRIES_MAX) {
    return;
  }
  const { entries, urgent } = report;
  const chosen = new Set<number>();
  for (let left = Math.min(urgent.length, URGENT_MAX); left > 0; left--) {
    chosen.add(urgent[(report.urgentCursor = (report.urgentCursor + 1) % urgent.length)]!);
  }
  while (chosen.size < Math.min(entries.length, ENTRIES_MAX)) {
    chosen.add((report.cursor = (report.cursor + 1) % entries.length));
  }
  const part = chosen.size === 0 ? null : encodePortReport([...chosen].map((i) => entries[i]!));
  setRecurringPart(health, PART_KIND.ports, part);
}

/** Forgets what an earlier run of the peer's daemon has reported. */
export function forgetPortReports({ state, now }: ReachabilityContext, node: string): void {
  delete state.portReporters[node];
  for (const { clients } of Object.values(state.packages)) {
    for (const { peerResults } of Object.values(clients.ports)) delete peerResults[node];
    clients.dueAt = now;
  }
}

export function readPortReport(context: ReachabilityContext, heard: HeardFrom, bytes: Uint8Array): void {
  const { env, state, health } = context;
  const { node, incarnation, sequence } = heard;
  const last = state.portReporters[node];
  if (last !== undefined && sequence < last.sequence) return;
  const text = String.fromCharCode(...bytes);
  state.portReporters[node] = { incarnation, sequence, text };
  if (text === last?.text) return;
  const entries = decodePortReport(bytes);
  const { list } = virtualIps(env.cluster);
  if (entries === null || entries.some(({ address }) => address >= list.length)) {
    return countDroppedInput(health, 'heartbeat-malformed');
  }
  for (const entry of entries) readEntry(context, node, entry);
}

interface HeardFrom {
  node: string;
  incarnation: string;
  sequence: number;
}

function readEntry(context: ReachabilityContext, node: string, entry: PortReportEntry): void {
  const { env, state, now } = context;
  const { name, address, nodes } = virtualIps(env.cluster).list[entry.address]!;
  const known = state.packages[name];
  if (known === undefined) return;
  const { clients } = known;
  const named = { address, protocol: entry.isUdp ? 'udp' : 'tcp', port: entry.port } as const;
  const isRecollecting = now - state.startedAt < RECOLLECTION_MS;
  let port: PortState | null | undefined = clients.ports[portKey(named)];
  if (port === undefined && entry.isProven && (entry.isActive || isRecollecting)) {
    port = notePort(clients, named, now);
    state.isWatchStale = true;
  }
  const before = port?.peerResults[node];
  if (!port || isDeepEqual(entry, before)) return;
  port.peerResults[node] = entry;
  if (entry.isProven && (entry.isActive || !port.isProven)) port.hadListener = entry.hadListener;
  port.isProven ||= entry.isProven;
  port.hasBaseline ||= entry.hasBaseline;
  const isRecalled = isRecollecting && before === undefined;
  // After a repair, the clients often connect first, so an observer that seems to be shut out tries again at once.
  if (entry.isActive && entry.excludesObservers && !port.excludesObservers) port.connections.dueAt = now;
  if (entry.isActive) port.excludesObservers = entry.excludesObservers;
  else port.excludesObservers ||= isRecalled && entry.excludesObservers;
  port.isRetired ||= (isRecalled || entry.isActive) && entry.isRetired;
  const failedOn = nodes[entry.failedOn - 1];
  if (isRecalled && failedOn !== undefined && !port.view?.isServed) {
    port.failure ??= { node: failedOn, fault: entry.fault ?? 'no-reply', since: now, lagMs: 0 };
  }
  clients.dueAt = now;
  const hasOnlyNewCounts =
    before && isDeepEqual({ ...entry, attempts: before.attempts, answered: before.answered }, before);
  if (!hasOnlyNewCounts) requestRound(context);
}
