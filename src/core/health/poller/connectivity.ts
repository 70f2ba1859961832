/**
 * Maintains the connectivity matrix, which records which NIC received frames from which. Rows for local NICs come from
 * the frames that they received. Rows for other nodes' NICs come from those nodes' poll frames, which list both the
 * senders that were received and the ones that were not.
 */
import { AGE_NO_FRAME_RECEIVED } from '../../wire/poll.js';
import type { PollFrame, ConnectivityRow, ConnectivityEntry } from '../../wire/poll-content.js';
import type { Ms } from '../../input.js';
import { nicsWithCarrier, NEVER, nicKey, nodeOf, type HealthContextWithoutActions } from '../state.js';
import type { NetState, PeerNicReport, NicState, NicKey } from '../interfaces/nic-state.js';
import { reportedPingTargetState } from '../targets/target.js';
import { updateLossEstimate } from './loss-estimate.js';
import { fullPollIntervalMs, pollGraceMs, worstRecordedFrameLossRate, worstNicFrameLossRate } from './window.js';

/**
 * Records a test frame (poll frame) that a NIC received. Returns whether the NIC had received nothing from that sender
 * for longer than the normal, slow polling rate explains.
 */
export function recordPollFrame(
  { env, now }: HealthContextWithoutActions,
  nic: NicState,
  key: NicKey,
  poll: PollFrame,
): boolean {
  const { pollMs, pollMisses } = env.cluster.timing;
  const heard = (nic.hears[key] ??= { at: NEVER, sequence: 0, round: 0, lossNow: 0, lossHeld: 0 });
  const isNew = now - heard.at > 2 * (pollMs + pollGraceMs(env));
  if (poll.kind !== 'answer') {
    const polls = (nic.polls ??= { heard: 0, lost: 0 });
    polls.heard++;
    if (heard.round > 0 && poll.round > heard.round) {
      const lost = poll.round - heard.round - 1;
      const lostMax = 2 * pollMisses;
      updateLossEstimate(heard, lost, lostMax);
      if (lost <= lostMax) polls.lost += lost;
    }
    heard.round = poll.round;
  }
  heard.sequence = poll.sequence;
  heard.at = now;
  if (now - nic.heardAnyAt > 5 * pollMs) nic.receivingSince = now;
  nic.heardAnyAt = now;
  nic.proven = true;
  return isNew;
}

/** A longer silence, in poll intervals, is an outage and not a loss of single frames. */
const LOSS_SILENCE_POLLS = 25;

/** Returns how many poll frames from that sender did not arrive before this one. Call it before `recordPollFrame`. */
export function countMissingPolls(
  { env, now }: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
  key: NicKey,
  poll: PollFrame,
): number {
  const heard = nic.hears[key];
  if (heard === undefined || heard.round === 0 || heard.at < (nic.linkAt ?? NEVER)) return 0;
  const { pollMs } = env.cluster.timing;
  const silentMs = now - heard.at;
  if (silentMs > LOSS_SILENCE_POLLS * pollMs) return 0;
  if (poll.kind !== 'answer' && poll.round > heard.round + 1) return poll.round - heard.round - 1;
  // Answers have no round, but the polling NIC receives every frame of its siblings. Sequence numbers also jump at times.
  const isSibling = poll.node === env.self.name && nic.nic === net.poller;
  return isSibling && poll.sequence === heard.sequence + 2 && silentMs > pollMs ? 1 : 0;
}

/**
 * A peer's report about a NIC stays valid for this many further frames that do not mention the NIC, because on a large
 * network a frame has room for only some NICs, which take turns.
 */
const TURNS_MAX = 10;

/**
 * Stores the rows of the connectivity matrix that another node's frame carries. Each row lists which NICs one of that
 * node's NICs receives.
 */
export function storePeerConnectivityRows(
  { env, now }: HealthContextWithoutActions,
  net: NetState,
  poll: Pick<PollFrame, 'node' | 'kind' | 'rows'>,
): void {
  const reportedAfter = now - TURNS_MAX * env.cluster.timing.pollMs;
  net.peers[poll.node] = poll.kind === 'full' ? 'full' : 'light';
  for (const row of poll.rows) {
    const { target, lossPermille, heard } = row;
    const key = nicKey(poll.node, row.nic);
    const entries: PeerNicReport['words'] = [{ at: now, heard }];
    // Keep older entries only if the new row does not list all other NICs.
    if (heard.length < net.members.length - 1)
      entries.push(...withoutListedNics(net.reports[key]?.words ?? [], heard, reportedAfter));
    net.reports[key] = { at: now, target, lossPermille, words: entries };
  }
}

/**
 * Forgets what a peer's poll frames have stopped saying, for example about a NIC that was unplugged. Reports age against
 * the peer's newest message, so the last word of a silent peer remains.
 */
export function expirePeerReports({ env, state }: HealthContextWithoutActions, net: NetState): void {
  const isExpired = (node: string, at: Ms): boolean =>
    (state.sessions[node]?.wordAt ?? NEVER) - at > TURNS_MAX * env.cluster.timing.pollMs;
  for (const { node, key } of net.members) {
    const [report, peer] = [net.reports[key], state.peers[node]];
    if (report !== undefined && isExpired(node, report.at)) delete net.reports[key];
    if (peer?.presence !== undefined && isExpired(node, peer.presenceAt ?? NEVER)) delete peer.presence;
  }
}

/**
 * Returns the older entries about the NICs that the new row does not list. Each NIC thus appears only once, so the
 * report cannot grow without bound.
 */
function withoutListedNics(
  entries: PeerNicReport['words'],
  named: readonly ConnectivityEntry[],
  reportedAfter: Ms,
): PeerNicReport['words'] {
  const keys = new Set(named.map(({ node, nic }) => nicKey(node, nic)));
  return entries
    .filter(({ at }) => at >= reportedAfter)
    .map(({ at, heard }) => ({ at, heard: heard.filter(({ node, nic }) => !keys.has(nicKey(node, nic))) }))
    .filter(({ heard }) => heard.length > 0);
}

/**
 * Caches the result of `receptionTimesInReport`. A report never changes, and it is queried on every frame while a
 * failure is suspected.
 */
const receptionCache = new WeakMap<PeerNicReport, Record<NicKey, { at: Ms; said: Ms }>>();

/**
 * Returns, for each sender in a peer NIC's report, when that NIC last received from it (`at`) and when this was
 * reported (`said`), in local time. It is computed lazily, because it is not needed in steady state.
 */
export function receptionTimesInReport(report: PeerNicReport): Record<NicKey, { at: Ms; said: Ms }> {
  const known = receptionCache.get(report);
  if (known) return known;
  const all: Record<NicKey, { at: Ms; said: Ms }> = {};
  for (const { at: said, heard } of report.words)
    for (const { node, nic, agoMs } of heard)
      all[nicKey(node, nic)] = { at: agoMs === AGE_NO_FRAME_RECEIVED ? NEVER : said - agoMs, said };
  receptionCache.set(report, all);
  return all;
}

/** Returns the last time at which any NIC of that node received a frame from the NIC `of`, according to its reports. */
export function lastTimeNodeReceivedFromNic(net: NetState, node: string, of: NicKey): Ms {
  let latest = NEVER;
  for (const by in net.reports)
    if (by.startsWith(`${node}/`)) latest = Math.max(latest, receptionTimesInReport(net.reports[by]!)[of]?.at ?? NEVER);
  return latest;
}

/**
 * Builds the connectivity rows for a frame that the NIC `first` sends: its own row, then the rows of the other local
 * NICs. Each row first lists the senders from which the NIC has received nothing, and then the others, most recent
 * first.
 */
export function buildConnectivityRows(
  context: HealthContextWithoutActions,
  net: NetState,
  first: NicState,
): ConnectivityRow[] {
  const { state } = context;
  const rows = [buildRow(context, net, first)];
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    if (nic !== first && nic.link === 'up') rows.push(buildRow(context, net, nic));
  }
  return rows;
}

function buildRow(context: HealthContextWithoutActions, net: NetState, nic: NicState): ConnectivityRow {
  const { now } = context;
  const loss = net.polling === 'full' ? worstNicFrameLossRate(context, nic) : worstRecordedFrameLossRate(nic);
  return {
    nic: nic.nic,
    target: reportedPingTargetState(context, net, nic),
    lossPermille: Math.min(1000, Math.round(1000 * loss)),
    heard: buildEntries(net, nic, now),
  };
}

function buildEntries(net: NetState, nic: NicState, now: Ms): ConnectivityEntry[] {
  const entries: ConnectivityEntry[] = [];
  const ranks: Ms[] = [];
  for (const { node, nic: name, key } of net.members) {
    if (key === nic.key) continue;
    const agoMs = Math.min(AGE_NO_FRAME_RECEIVED, now - (nic.hears[key]?.at ?? NEVER));
    const rank = agoMs === AGE_NO_FRAME_RECEIVED ? -1 : agoMs;
    // Use insertion sort: there are few entries, and the built-in sort would allocate more memory than the rest of the
    // frame.
    let place = entries.length;
    for (; place > 0 && ranks[place - 1]! > rank; place--) {
      ranks[place] = ranks[place - 1]!;
      entries[place] = entries[place - 1]!;
    }
    ranks[place] = rank;
    entries[place] = { node, nic: name, agoMs: Math.round(agoMs) };
  }
  return entries;
}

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
  const spanOf = (of: NicKey): Ms => frames * (isLight(of) ? env.cluster.timing.pollMs : fullMs);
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
  const theirRelation = (by: NicKey, of: NicKey): ReceptionState => {
    const report = net.reports[by];
    if (report === undefined || report.at < freshAfter) return 'unknown';
    const entry = receptionTimesInReport(report)[of];
    if (entry === undefined) return 'unknown';
    const { at, said } = entry;
    if (said < report.at - TURNS_MAX * (isLight(by) ? env.cluster.timing.pollMs : fullMs)) return 'unknown';
    const since = own[of]?.windowFrom ?? windowFrom;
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
