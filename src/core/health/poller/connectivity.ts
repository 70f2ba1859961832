/**
 * Records when each NIC last received a frame from each other NIC, which `matrix.ts` judges. Rows for local NICs come
 * from the frames that they received. Rows for other nodes' NICs come from those nodes' poll frames, which list both the
 * senders that were received and the ones that were not.
 */

import { NEVER, type Ms } from '../../../base/time.js';
import type { PollFrame, ConnectivityRow, ConnectivityEntry } from '../../wire/poll-content.js';
import { AGE_NO_FRAME_RECEIVED } from '../../wire/poll.js';
import type { NetState, PeerNicReport, NicState, NicKey } from '../interfaces/nic-state.js';
import { nicKey, type HealthContextWithoutActions } from '../state.js';
import { reportedPingTargetState } from '../targets/target.js';
import { updateLossEstimate } from './loss-estimate.js';
import { receptionTimesInReport } from './reception-times.js';
import { pollGraceMs, worstRecordedFrameLossRate, worstNicFrameLossRate } from './window.js';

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
    heard.multicastAt = now;
  }
  heard.sequence = poll.sequence;
  heard.at = now;
  if (now - nic.heardAnyAt > 5 * pollMs) nic.receivingSince = now;
  nic.heardAnyAt = now;
  nic.proven = true;
  return isNew;
}

/** Keeps the polls that a known fault has cost from counting as random loss, which would slow down the next diagnosis. */
export function forgetMissingPolls(nic: NicState): void {
  for (const heard of Object.values(nic.hears)) heard.round = 0;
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
export const TURNS_MAX = 10;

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
    const entries: PeerNicReport['entries'] = [{ at: now, heard }];
    // Keep older entries only if the new row does not list all other NICs.
    if (heard.length < net.members.length - 1) {
      entries.push(...withoutListedNics(net.reports[key]?.entries ?? [], heard, reportedAfter));
    }
    net.reports[key] = { at: now, target, lossPermille, entries: entries };
  }
}

/**
 * Forgets what a peer's poll frames have stopped saying, for example about a NIC that was unplugged. Reports age against
 * the peer's newest message, so the last word of a silent peer remains.
 */
export function expirePeerReports({ env, state }: HealthContextWithoutActions, net: NetState): void {
  const isExpired = (node: string, at: Ms): boolean =>
    (state.sessions[node]?.lastMessageAt ?? NEVER) - at > TURNS_MAX * env.cluster.timing.pollMs;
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
  entries: PeerNicReport['entries'],
  named: readonly ConnectivityEntry[],
  reportedAfter: Ms,
): PeerNicReport['entries'] {
  const keys = new Set(named.map(({ node, nic }) => nicKey(node, nic)));
  return entries
    .filter(({ at }) => at >= reportedAfter)
    .map(({ at, heard }) => ({ at, heard: heard.filter(({ node, nic }) => !keys.has(nicKey(node, nic))) }))
    .filter(({ heard }) => heard.length > 0);
}

/** Returns the last time at which any NIC of that node received a frame from the NIC `of`, according to its reports. */
export function lastTimeNodeReceivedFromNic(net: NetState, node: string, of: NicKey): Ms {
  let latest = NEVER;
  for (const by in net.reports) {
    if (by.startsWith(`${node}/`)) latest = Math.max(latest, receptionTimesInReport(net.reports[by]!)[of]?.at ?? NEVER);
  }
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
