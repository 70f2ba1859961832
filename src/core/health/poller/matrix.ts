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
  // Judges a remote NIC as of the time at which its node wrote the entry about the sender.
  const theirRelation = (receiver: NicKey, sender: NicKey): ReceptionState => {
    const report = net.reports[receiver];
    if (report === undefined || report.at < freshAfter) return 'unknown';
    const entry = receptionTimesInReport(report)[sender];
    if (entry === undefined) return 'unknown';
    const { at: lastHeardAt, said: writtenAt } = entry;
    const entryLifetimeMs = TURNS_MAX * (isLight(receiver) ? env.cluster.timing.pollMs : fullMs);
    const isEntryExpired = writtenAt < report.at - entryLifetimeMs;
    if (isEntryExpired) return 'unknown';

    const windowStart = own[sender]?.windowFrom ?? windowFrom;
    const spanMs = spanOf(sender);
    // Reported times are off by the delay of the report, so half a poll interval is allowed for that.
    const wasHeardInWindow = writtenAt - lastHeardAt < spanMs && lastHeardAt >= windowStart - fullMs / 2;
    if (wasHeardInWindow) return 'hears';

    // A peer drops the frames of a restarted daemon until the two have come into contact.
    const isUnheardSinceOurStart = sender in own && lastHeardAt < state.startedAt;
    const mayHaveDroppedOurFrames = isUnheardSinceOurStart && writtenAt - contactSince(receiver) < spanMs;
    // A peer switches to fast polling only when our first fast poll reaches it, so its window may end a little early.
    const wasSilentThroughout = writtenAt - Math.max(lastHeardAt, windowStart) >= spanMs - fullMs / 4;
    return silence(sender, wasSilentThroughout && !mayHaveDroppedOurFrames);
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
  const hasLaterFrame = (by: NicKey, of: NicKey, local: NicKey): boolean => {
    // Another local NIC is judged as of now, so only a remote one can describe a time before the sender fell silent.
    if (by in own) return true;
    if (wasAway(of)) return false;
    const heardThereAt = receptionTimesInReport(net.reports[by]!)[of]!.at;
    const heardHereAt = own[local]!.hears[of]?.at ?? NEVER;
    return heardThereAt > heardHereAt + fullMs / 2;
  };
  return { known, relation, heardOf, hasLaterFrame };
}
