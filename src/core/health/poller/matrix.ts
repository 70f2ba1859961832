/**
 * Builds the connectivity matrix, which says for each pair of NICs whether one hears the other. A local NIC knows when it
 * last received from each sender. For the NICs of other nodes, each of their polls reports those times.
 *
 * The matrix judges a window of `frames` consecutive polls that ends now. One frame within the window proves `hears`.
 * Silence proves `not` only if the sender was expected to send during the whole window. The window never reaches back
 * before `windowStart`, which is, for example, the start of full polling.
 *
 * On a large network, a poll has room for only some entries, so they take turns. An entry can therefore be older than
 * the report that contains it, and it expires after `TURNS_MAX` polls. The margins of a fraction of a poll interval only
 * absorb the jitter between the nodes' timers.
 */

import { NEVER, type Ms } from '../../../base/time.js';
import type { NetState, NicKey, NicState } from '../interfaces/nic-state.js';
import { nicsWithCarrier, nodeOf, type HealthContextWithoutActions } from '../state.js';
import { TURNS_MAX } from './connectivity.js';
import { receptionTimesInReport } from './reception-times.js';
import { fullPollIntervalMs, pollGraceMs } from './window.js';

/**
 * How long to wait for the last expected poll before judging the local NICs, as a fraction of the full poll
 * interval. It is slightly under one half to allow for clock rounding.
 */
export const LATE_POLL_TOLERANCE_FRACTION = 0.4;

/**
 * Whether one NIC received frames from another within the window. `undecided` means that the window is not over yet.
 * `unknown` means that there is no report, or that the sender was not expected to send.
 */
export type ReceptionState = 'hears' | 'not' | 'undecided' | 'unknown';

/** The connectivity matrix of one network, over a window that ends now. */
export interface ConnectivityMatrix {
  /** The NICs whose row is known: local NICs with carrier, and remote NICs with a recent report. */
  known: NicKey[];
  relation(receiver: NicKey, sender: NicKey): ReceptionState;
  /** Returns the NICs from which a known NIC receives frames. */
  heardOf(receiver: NicKey): NicKey[];
  /** Returns whether the other NIC, which hears the sender, is known to have received a later frame from it than the local NIC. */
  hasLaterFrame(otherNic: NicKey, sender: NicKey, local: NicKey): boolean;
}

/** The evidence from which one matrix is built. */
interface MatrixContext extends HealthContextWithoutActions {
  net: NetState;
  /** The length of the window, in polls. */
  frames: number;
  /** The interval of full polling. */
  fullMs: Ms;
  /** This node's NICs that have carrier. */
  localNics: Record<NicKey, NicState>;
  /** The latest `windowFrom` of those NICs. */
  latestWindowFrom: Ms;
  /** A report from before this time is ignored. */
  reportsFrom: Ms;
}

export function buildConnectivityMatrix(
  { env, state, now }: HealthContextWithoutActions,
  net: NetState,
  frames: number,
): ConnectivityMatrix {
  const fullMs = fullPollIntervalMs(env);
  const reportsFrom = now - Math.max(frames * fullMs + fullMs, env.cluster.timing.pollMs + pollGraceMs(env));
  const localNics: Record<NicKey, NicState> = {};
  let latestWindowFrom = NEVER;
  for (const nic of nicsWithCarrier(state, net)) {
    localNics[nic.key] = nic;
    latestWindowFrom = Math.max(latestWindowFrom, nic.windowFrom);
  }
  const context: MatrixContext = { env, state, now, net, frames, fullMs, localNics, latestWindowFrom, reportsFrom };
  const reporting = Object.keys(net.reports).filter((nic) => net.reports[nic]!.at >= reportsFrom);
  return {
    known: [...Object.keys(localNics), ...reporting],
    relation: (receiver, sender) => judgeReception(context, receiver, sender),
    heardOf: (receiver) => sendersHeardBy(context, receiver),
    hasLaterFrame: (otherNic, sender, local) => hasLaterFrame(context, otherNic, sender, local),
  };
}

function judgeReception(context: MatrixContext, receiver: NicKey, sender: NicKey): ReceptionState {
  const local = context.localNics[receiver];
  if (local === undefined) return judgeReportedReception(context, receiver, sender);
  return judgeLocalReception(context, local, sender);
}

/** Judges a local NIC as of now. */
function judgeLocalReception(context: MatrixContext, receiver: NicState, sender: NicKey): ReceptionState {
  const { now, fullMs } = context;
  const lastHeardAt = receiver.hears[sender]?.at ?? NEVER;
  const start = windowStart(context, receiver.key, sender);
  const lengthMs = windowLengthMs(context, sender) + LATE_POLL_TOLERANCE_FRACTION * fullMs;
  if (now - lastHeardAt < lengthMs && lastHeardAt >= start) return 'hears';
  if (!isExpectedToSend(context, sender)) return 'unknown';
  return now - start >= lengthMs ? 'not' : 'undecided';
}

/** Judges a remote NIC as of the time at which its node wrote the entry about the sender. */
function judgeReportedReception(context: MatrixContext, receiver: NicKey, sender: NicKey): ReceptionState {
  const { state, net, fullMs, localNics, reportsFrom } = context;
  const report = net.reports[receiver];
  if (report === undefined || report.at < reportsFrom) return 'unknown';
  const entry = receptionTimesInReport(report)[sender];
  if (entry === undefined) return 'unknown';
  const { at: lastHeardAt, said: writtenAt } = entry;
  const isEntryExpired = writtenAt < report.at - TURNS_MAX * pollIntervalOf(context, receiver);
  if (isEntryExpired) return 'unknown';

  const start = windowStart(context, receiver, sender);
  const lengthMs = windowLengthMs(context, sender);
  // Reported times are off by the delay of the report, so half a poll interval is allowed for that.
  if (writtenAt - lastHeardAt < lengthMs && lastHeardAt >= start - fullMs / 2) return 'hears';
  if (!isExpectedToSend(context, sender)) return 'unknown';

  // A peer drops the frames of a restarted daemon until the two have come into contact.
  const isUnheardSinceOurStart = sender in localNics && lastHeardAt < state.startedAt;
  if (isUnheardSinceOurStart && writtenAt - inContactSince(context, nodeOf(receiver)) < lengthMs) return 'undecided';
  // A peer switches to full polling only when our first full poll reaches it, so its window may end a little early.
  const wasSilentThroughout = writtenAt - Math.max(lastHeardAt, start) >= lengthMs - fullMs / 4;
  return wasSilentThroughout ? 'not' : 'undecided';
}

/**
 * Returns the time before which frames and silence between two NICs prove nothing. Only local NICs have such a time, so
 * a pair takes it from its local end, preferably the receiver. A pair of remote NICs takes the latest one.
 */
function windowStart({ localNics, latestWindowFrom }: MatrixContext, receiver: NicKey, sender: NicKey): Ms {
  const localEnd = localNics[receiver] ?? localNics[sender];
  return localEnd?.windowFrom ?? latestWindowFrom;
}

function windowLengthMs(context: MatrixContext, sender: NicKey): Ms {
  return context.frames * pollIntervalOf(context, sender);
}

function isInLightPolling({ net }: MatrixContext, nic: NicKey): boolean {
  return net.peers[nodeOf(nic)] === 'light';
}

function pollIntervalOf(context: MatrixContext, nic: NicKey): Ms {
  return isInLightPolling(context, nic) ? context.env.cluster.timing.pollMs : context.fullMs;
}

/** In light polling, a NIC sends only if it is its node's poller, or polls by itself because it does not hear that one. */
function isExpectedToSend(context: MatrixContext, nic: NicKey): boolean {
  if (!isInLightPolling(context, nic)) return true;
  const sender = context.state.senders[nic];
  return sender?.poller === true || sender?.polls === true;
}

/** A cluster may have no heartbeats, and then only the poll frames establish the contact. */
function inContactSince({ state }: MatrixContext, node: string): Ms {
  const peer = state.peers[node];
  return Math.max(state.sessions[node]?.acceptedAt ?? NEVER, peer?.health === 'alive' ? peer.since : NEVER);
}

function sendersHeardBy(context: MatrixContext, receiver: NicKey): NicKey[] {
  const report = context.net.reports[receiver];
  const everHeard = context.localNics[receiver]?.hears ?? (report === undefined ? {} : receptionTimesInReport(report));
  return Object.keys(everHeard).filter((sender) => judgeReception(context, receiver, sender) === 'hears');
}

function hasLaterFrame(context: MatrixContext, otherNic: NicKey, sender: NicKey, local: NicKey): boolean {
  const { net, fullMs, localNics } = context;
  // Another local NIC is judged as of now, so only a remote one can describe a time before the sender fell silent.
  if (otherNic in localNics) return true;
  if (wasNodeSilent(context, nodeOf(sender))) return false;
  const heardThereAt = receptionTimesInReport(net.reports[otherNic]!)[sender]!.at;
  const heardHereAt = localNics[local]!.hears[sender]?.at ?? NEVER;
  return heardThereAt > heardHereAt + fullMs / 2;
}

/** If a node's heartbeats have been missing on every network too, its silence is not the fault of one local NIC. */
function wasNodeSilent({ state, now, frames, fullMs }: MatrixContext, node: string): boolean {
  const peer = state.peers[node];
  if (peer === undefined || peer.paths.length === 0) return false;
  return peer.health !== 'alive' || now - peer.since < frames * fullMs;
}
