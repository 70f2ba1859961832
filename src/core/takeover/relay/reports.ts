/** Sends this node's progress in relayed moves to the other nodes, and records theirs. */

import { packageIndex } from '../../../base/lookup.js';
import type { Ms } from '../../../base/time.js';
import { isRelayed, type RelayedPlacement } from '../../membership/moves/move.js';
import { relayedMoves } from '../../membership/moves/relayed-move.js';
import { compareVersions, formatStateVersion, type StateVersion } from '../../membership/replication/cluster-state.js';
import { otherNodeNames } from '../../membership/state.js';
import { PART_KIND } from '../../wire/part.js';
import {
  decodeRelayReport,
  encodeRelayReport,
  isSourceStep,
  SOURCE_STEPS,
  type DestinationStep,
  type RelayReport,
  type ReportedPackage,
  type SourceStep,
} from '../../wire/relay-report.js';
import type { TakeoverContext } from '../context.js';
import { isJobServing } from '../floating/job.js';
import { countDroppedInput } from '../state.js';
import { recordDrainResult } from './drain-result.js';
import { activeInterface, isStepInEffect, netsOfPackage } from './gate-rules.js';
import { isReturningSegments } from './reversal.js';
import { mayHoldAddresses, silenceTimeoutMs } from './source.js';
import { initialRelayState, isBeforeSwitch, relayId, type IncomingRelay, type RelayState } from './state.js';
import { mayAcceptThroughRelay, possibleRules } from './written-rules.js';

/** For how many heartbeat intervals the result of a drain is repeated. */
const RESULT_HEARTBEATS = 2;

/** Returns the record of a move to this node, and creates it if necessary. */
export function incomingRelay(relays: RelayState, name: string, { epoch, giver }: RelayedPlacement): IncomingRelay {
  const known = relays.incoming[name];
  if (known !== undefined && compareVersions(known.epoch, epoch) === 0) return known;
  const { node: peer, drainMs } = giver;
  return (relays.incoming[name] = {
    epoch,
    peer,
    peerMacs: {},
    peerStep: null,
    ...(drainMs !== undefined && { drainMs }),
  });
}

/** Records the reports in the heartbeats that came with this input. Returns whether one of them brought news. */
export function recordRelayReports(context: TakeoverContext): boolean {
  const { env, state } = context;
  let hasNews = false;
  for (const { node, parts } of env.heard) {
    for (const { kind, bytes } of parts) {
      if (kind !== PART_KIND.relay) continue;
      const report = decodeRelayReport(bytes);
      if (report === null) countDroppedInput(state, 'relay-report-malformed');
      if (report?.drained !== undefined) recordReportedResult(context, node, report.epoch, report.drained);
      for (const entry of report?.packages ?? []) if (recordReport(context, node, report!, entry)) hasNews = true;
    }
  }
  return hasNews;
}

function recordReportedResult(
  context: TakeoverContext,
  node: string,
  epoch: StateVersion,
  { index, finished, reset, uncovered, endedEarly }: NonNullable<RelayReport['drained']>,
): void {
  const name = context.env.cluster.packages[index]?.name;
  const outcome = { finished, reset, ...(uncovered && { uncovered }), ...(endedEarly && { endedEarly }) };
  if (name !== undefined) recordDrainResult(context, name, { epoch, node, outcome });
}

function recordReport(context: TakeoverContext, node: string, report: RelayReport, entry: ReportedPackage): boolean {
  const { env, state, now, servingPermission } = context;
  const { step, epoch, uncovered } = report;
  const [index, connections, remainingMs] = entry;
  const name = env.cluster.packages[index]?.name ?? '';
  const placement = servingPermission.clusterState?.placements[name];
  if (!isRelayed(placement) || compareVersions(placement.epoch, epoch) !== 0) return false;
  const relays = (state.relays ??= initialRelayState());
  if (isSourceStep(step)) {
    if (node !== placement.giver.node) return false;
    if (connections !== undefined) {
      relays.drains[name] = { epoch, connections, endsAt: now + remainingMs!, ...(uncovered && { uncovered }) };
    }
    if (placement.node !== env.self.name) return false;
    const relay = incomingRelay(relays, name, placement);
    if (relay.peerStep !== null && SOURCE_STEPS.indexOf(step) < SOURCE_STEPS.indexOf(relay.peerStep)) return false;
    const isNew = step !== relay.peerStep;
    relay.peerStep = step;
    return recordMacs(context, relay.peerMacs, report) || isNew;
  }
  const relay = relays.outgoing[name];
  if (relay?.peer !== node || compareVersions(relay.epoch, epoch) !== 0) return false;
  // After the switch, nobody answers ARP until the destination node serves, so only that report counts as progress.
  if (isBeforeSwitch(relay) || step === 'serving') relay.giveUpAt = now + silenceTimeoutMs(context);
  const isNew = step !== relay.peerStep;
  relay.peerStep = step;
  return recordMacs(context, relay.peerMacs, report) || isNew;
}

/** Copies the reported MAC addresses into `known`. Returns whether one has changed. */
function recordMacs({ env }: TakeoverContext, known: Record<string, string>, { macs }: RelayReport): boolean {
  let hasChanged = false;
  for (const [index, mac] of Object.entries(macs)) {
    const net = env.cluster.nets[Number(index)]?.name;
    if (net === undefined || known[net] === mac) continue;
    known[net] = mac;
    hasChanged = true;
  }
  return hasChanged;
}

/** Returns what this node can report as the source node of the move, or null if there is nothing to report yet. */
function sourceStep(context: TakeoverContext, name: string, { epoch }: RelayedPlacement): SourceStep | null {
  const { env, state, servingPermission } = context;
  const known = state.relays?.outgoing[name];
  const relay = known !== undefined && compareVersions(known.epoch, epoch) === 0 ? known : undefined;
  const rules = possibleRules(state.floating.gate, name);
  if (relay !== undefined && isReturningSegments(context, name)) return 'returning';
  // A frame from this node opens an armed gate, so no rule of an earlier move may still forward one.
  if (relay !== undefined && (isBeforeSwitch(relay) || relay.step === 'switching')) {
    return rules.every(({ id, returns }) => id === relayId(name, relay) && !returns) ? 'offered' : null;
  }
  // Rule M3: report the switch only when the kernel has confirmed it, and when it can no longer be undone.
  if (mayHoldAddresses(context, name) || isJobServing(env.jobs[name]!)) return null;
  if (relay === undefined && !servingPermission.isCommitted(epoch)) return null;
  return rules.some(({ drains }) => drains) ? 'switched' : 'released';
}

/** Rule M8: tells the source node of a move back whether this node still has connections from the previous move. */
function earlierDrainStep(context: TakeoverContext, name: string): DestinationStep | null {
  const { relays, floating } = context.state;
  if (relays?.outgoing[name]?.step === 'draining') return 'draining';
  const mayAccept = mayHoldAddresses(context, name) || mayAcceptThroughRelay(floating.gate, name);
  return mayAccept ? null : 'drained';
}

function destinationStep(context: TakeoverContext, name: string, relay: IncomingRelay): DestinationStep | null {
  const job = context.env.jobs[name]!;
  if (relay.peerStep === 'returning') return earlierDrainStep(context, name);
  if (relay.peerStep === null || relay.peerStep === 'released' || !isJobServing(job)) return null;
  if (relay.isRefused) return 'declined';
  if (job.state === 'running') return 'serving';
  return isStepInEffect(context, name, relay, 'armed') ? 'armed' : 'starting';
}

/** Collects the reports that are due for each node. Packages with the same step and epoch share a report. */
function collectReports(context: TakeoverContext, relays: RelayState): Map<string, RelayReport & { to: string }> {
  const { env, now, servingPermission } = context;
  const reports = new Map<string, RelayReport & { to: string }>();
  const add = (
    to: string,
    step: RelayReport['step'],
    epoch: StateVersion,
    name: string,
    drain?: [number, Ms],
  ): void => {
    const key = `${to} ${step} ${formatStateVersion(epoch)}`;
    const report: RelayReport & { to: string } = reports.get(key) ?? { to, step, epoch, macs: {}, packages: [] };
    reports.set(key, report);
    const index = packageIndex(env.cluster, name);
    const uncovered = drain && relays.outgoing[name]!.uncovered;
    if (uncovered) report.uncovered = uncovered;
    report.packages.push(drain === undefined ? [index] : [index, ...drain]);
    for (const net of netsOfPackage(context, name)) {
      const mac = activeInterface(context, net)?.mac;
      if (mac !== undefined) report.macs[env.cluster.nets.findIndex((one) => one.name === net)] = mac;
    }
  };
  for (const [name, move] of servingPermission.clusterState === null
    ? []
    : relayedMoves(servingPermission.clusterState)) {
    const step = move.giver.node === env.self.name && name in env.jobs ? sourceStep(context, name, move) : null;
    if (step === null) continue;
    const relay = relays.outgoing[name];
    if (step !== 'switched' || relay?.step !== 'draining') {
      add(move.node, step, move.epoch, name);
    } else {
      // Every node gets the progress of a drain, for its status output.
      const remainingMs = Math.max(0, Math.round(relay.since + relay.drainMs! - now));
      for (const node of otherNodeNames(env)) add(node, step, move.epoch, name, [relay.connections, remainingMs]);
    }
  }
  for (const [name, relay] of Object.entries(relays.incoming)) {
    const step = destinationStep(context, name, relay);
    if (step !== null) add(relay.peer, step, relay.epoch, name);
  }
  for (const [name, { epoch, node, outcome, at }] of Object.entries(context.state.drainResults ?? {})) {
    if (node !== env.self.name || now >= at + RESULT_HEARTBEATS * env.cluster.timing.heartbeatMs) continue;
    const drained = { index: packageIndex(env.cluster, name), ...outcome };
    for (const to of otherNodeNames(env)) {
      reports.set(`${to} drained ${name}`, { to, step: 'released', epoch, macs: {}, packages: [], drained });
    }
  }
  return reports;
}

/**
 * Sends the reports if a step or a MAC address has changed, or if they are due to be repeated. Only the unchanged
 * reports of a drain can wait for a whole heartbeat interval.
 */
export function sendRelayReports(context: TakeoverContext, relays: RelayState): void {
  const { env, now, peers } = context;
  const reports = [...collectReports(context, relays)];
  const summary = JSON.stringify(reports.map(([key, { macs, packages }]) => [key, macs, packages.map(([at]) => at)]));
  if (summary === relays.reported && now < (relays.repeatAt ?? Infinity)) return;
  for (const [, { to, ...report }] of reports) for (const part of encodeRelayReport(report)) peers.tell(to, part);
  const isSteady =
    summary === relays.reported &&
    reports.every(([, { step }]) => step === 'switched' || step === 'serving') &&
    Object.values(relays.outgoing).every(({ step, peerStep }) => step === 'forwarding' || peerStep === 'serving');
  relays.reported = summary;
  relays.repeatAt = reports.length === 0 ? null : now + env.cluster.timing.heartbeatMs / (isSteady ? 1 : 4);
}
