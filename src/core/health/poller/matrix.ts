/**
 * Builds the connectivity matrix, which says for each pair of NICs whether one hears the other. A local NIC knows when it
 * last received from each sender. For the NICs of other nodes, each of their polls reports those times.
 *
 * The matrix judges a window of `frames` consecutive polls that ends now. One frame within the window proves `hears`.
 * Silence proves `not` only if the sender was expected to send during the whole window. A NIC's window begins no earlier
 * than its `windowFrom`, such as the start of full polling, because frames and silence from before then prove nothing.
 *
 * On a large network, a poll has room for only some entries, so they take turns. An entry can therefore be older than
 * the report that contains it, and it expires after `TURNS_MAX` polls. The margins of a fraction of a poll interval only
 * absorb the jitter between the nodes' timers.
 */
import type { Ms } from '../../input.js';
import type { NetState, NicKey, NicState } from '../interfaces/nic-state.js';
import { NEVER, nicsWithCarrier, nodeOf, type HealthContextWithoutActions } from '../state.js';
import { receptionTimesInReport, TURNS_MAX } from './connectivity.js';
import { fullPollIntervalMs, pollGraceMs } from './window.js';

/**
 * How long to wait for the last expected test frame before judging the local NICs, as a fraction of the fast poll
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
  relation(by: NicKey, of: NicKey): ReceptionState;
  /** Returns the NICs from which the known NIC `by` receives frames. */
  heardOf(by: NicKey): NicKey[];
  /** Returns whether `by`, which receives `of`, is known to have received a later frame from it than the local NIC. */
  hasLaterFrame(by: NicKey, of: NicKey, local: NicKey): boolean;
}

export function buildConnectivityMatrix(
  { env, state, now }: HealthContextWithoutActions,
  net: NetState,
  frames: number,
): ConnectivityMatrix {
  const fullMs = fullPollIntervalMs(env);
  const windowMs = frames * fullMs;
  const freshAfter = now - Math.max(windowMs + fullMs, env.cluster.timing.pollMs + pollGraceMs(env));
  const own: Record<NicKey, NicState> = {};
  let windowFrom = NEVER;
  for (const nic of nicsWithCarrier(state, net)) {
    own[nic.key] = nic;
    windowFrom = Math.max(windowFrom, nic.windowFrom);
  }

  // Returns whether a NIC's node is in slow (light) polling. Only that node's polling NICs can then be expected to
  // send, and at a quarter of the fast rate.
  const isLight = (of: NicKey): boolean => net.peers[nodeOf(of)] === 'light';
  // The length of the window for one sender, which depends on how often it sends.
  const spanOf = (of: NicKey): Ms => frames * (isLight(of) ? env.cluster.timing.pollMs : fullMs);
  // In light polling, a NIC sends only if it is its node's poller, or polls by itself because it does not hear that one.
  const owesFrames = (of: NicKey): boolean => {
    const sender = state.senders[of];
    return !isLight(of) || sender?.poller === true || sender?.polls === true;
  };
  const silence = (of: NicKey, whole: boolean): ReceptionState => {
    if (!owesFrames(of)) return 'unknown';
    return whole ? 'not' : 'undecided';
  };
  const ownRelation = (by: NicState, of: NicKey): ReceptionState => {
    const at = by.hears[of]?.at ?? NEVER;
    const limit = spanOf(of) + LATE_POLL_TOLERANCE_FRACTION * fullMs;
    // A frame from before the start of the window says nothing about the current state.
    if (now - at < limit && at >= by.windowFrom) return 'hears';
    return silence(of, now - by.windowFrom >= limit);
  };
  // A cluster may have no heartbeats, and then only the poll frames establish the contact.
  const contactSince = (nic: NicKey): Ms => {
    const node = nodeOf(nic);
    const peer = state.peers[node];
    return Math.max(state.sessions[node]?.acceptedAt ?? NEVER, peer?.health === 'alive' ? peer.since : NEVER);
  };
  // Judges a remote NIC as of its last report: it was written at `said`, and the NIC last received from `of` at `at`.
  const theirRelation = (by: NicKey, of: NicKey): ReceptionState => {
    const report = net.reports[by];
    if (report === undefined || report.at < freshAfter) return 'unknown';
    const entry = receptionTimesInReport(report)[of];
    if (entry === undefined) return 'unknown';
    const { at, said } = entry;
    if (said < report.at - TURNS_MAX * (isLight(by) ? env.cluster.timing.pollMs : fullMs)) return 'unknown';
    const since = own[of]?.windowFrom ?? windowFrom;
    // Reported times are off by the delay of the report, so half a poll interval is allowed for that.
    if (said - at < spanOf(of) && at >= since - fullMs / 2) return 'hears';
    // A peer drops the frames of a restarted daemon until the two have come into contact.
    if (own[of] && at < state.startedAt && said - contactSince(by) < spanOf(of)) return silence(of, false);
    // Allow some slack, because a peer switches to fast polling only when our first fast poll reaches it, so its polls
    // lag behind ours.
    return silence(of, said - Math.max(at, since) >= spanOf(of) - fullMs / 4);
  };
  const relation = (by: NicKey, of: NicKey): ReceptionState => {
    const nic = own[by];
    return nic === undefined ? theirRelation(by, of) : ownRelation(nic, of);
  };
  const known = [...Object.keys(own), ...Object.keys(net.reports).filter((key) => net.reports[key]!.at >= freshAfter)];
  const heardOf = (by: NicKey): NicKey[] => {
    const report = net.reports[by];
    const named = own[by]?.hears ?? (report === undefined ? {} : receptionTimesInReport(report));
    return Object.keys(named).filter((of) => relation(by, of) === 'hears');
  };
  // If the sender's heartbeats have been missing on every network too, its silence is not the fault of one local NIC.
  const wasAway = (of: NicKey): boolean => {
    const peer = state.peers[nodeOf(of)];
    return peer !== undefined && peer.paths.length > 0 && (peer.health !== 'alive' || now - peer.since < windowMs);
  };
  const hasLaterFrame = (by: NicKey, of: NicKey, local: NicKey): boolean =>
    by in own ||
    (!wasAway(of) &&
      receptionTimesInReport(net.reports[by]!)[of]!.at > (own[local]!.hears[of]?.at ?? NEVER) + fullMs / 2);
  return { known, relation, heardOf, hasLaterFrame };
}
