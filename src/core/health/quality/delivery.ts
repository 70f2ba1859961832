/**
 * Determines whether each path delivers anything at all, from the poll frames and the probes. Silence counts only while the
 * sender is known to owe frames, and only if the receiver's own record is at hand. Every other path is unknown.
 */

import type { Cluster } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { HealthReason } from '../../status.js';
import { unpackNicHealth, unpackNicHealthReason } from '../../wire/nic-report.js';
import { configuredNicNames } from '../interfaces/nic-index.js';
import type { NetState } from '../interfaces/nic-state.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import { buildConnectivityMatrix, type ConnectivityMatrix } from '../poller/matrix.js';
import { receptionTimesInReport } from '../poller/reception-times.js';
import { fullPollIntervalMs, missedFramesThreshold, worstNetFrameLossRate } from '../poller/window.js';
import type { HealthContextWithoutActions } from '../state.js';
import { paceOf } from './pace.js';

type Member = NetState['members'][number];

export interface Delivery {
  from: string;
  to: string;
  /** The latest time at which a frame is known to have arrived. */
  heardAt: Ms;
  /** Set if the path is dead. The fault had begun by this time. */
  deadBy?: Ms;
}

export interface Deliveries {
  paths: Delivery[];
  /** The NICs that their own node knows to have no link. */
  unplugged: string[];
  /** The nodes that do not report what they receive, because they are stopped or cannot be reached. */
  absentNodes: string[];
}

/** What a receiver knows about one sender: when the last poll frame and probe came, and up to when it knows that. */
interface Arrivals {
  pollAt: Ms;
  pollsKnownAt: Ms;
  probeAt: Ms;
  probesKnownAt: Ms;
}

interface Survey extends HealthContextWithoutActions {
  net: NetState;
  /** Why each NIC is down, according to its own node. */
  downs: ReadonlyMap<string, HealthReason | undefined>;
  /** When a heartbeat last passed through each NIC whose heartbeat path works. */
  heartbeatsAt: ReadonlyMap<string, Ms>;
  /** It is set while an operator has every NIC poll. */
  fullPolling: ConnectivityMatrix | null;
}

export const NO_LINK: readonly (HealthReason | undefined)[] = ['carrier', 'admin', 'missing'];
/** A path is dead once it has lost every poll frame for this many samples. A shorter silence is a burst of loss. */
const DEAD_SAMPLES = 4;
/** A NIC has stopped polling if no frame of it is noticed for this many polls. */
const PAUSE_POLLS = 3;

/** Records that a NIC has sent a poll frame to all others. */
export function recordMulticast({ env, now }: HealthContextWithoutActions, net: NetState, key: string): void {
  const run = ((net.multicasts ??= {})[key] ??= { since: now, at: now });
  if (now - run.at > PAUSE_POLLS * env.cluster.timing.pollMs) run.since = now;
  run.at = now;
}

export function surveyDeliveries(context: HealthContextWithoutActions, net: NetState): Deliveries {
  const { env, state, now } = context;
  const isTested =
    net.polling === 'full' && now < (net.testedUntil ?? NEVER) && !bridgedNetConfig(env, net.name).routed;
  const frames = (): number => missedFramesThreshold(env, worstNetFrameLossRate(context, net));
  const fullPolling = isTested ? buildConnectivityMatrix(context, net, frames()) : null;
  const survey: Survey = {
    env,
    state,
    now,
    net,
    downs: findDownNics(context, net),
    heartbeatsAt: findHeartbeatNics(context, net),
    fullPolling,
  };
  const absentNodes = Object.keys(state.peers).filter((node) => isAbsent(survey, node));
  const running = net.members.filter(({ node }) => state.peers[node]?.health !== 'left');
  const paths = running.flatMap((to) =>
    absentNodes.includes(to.node) ? [] : running.flatMap((from) => (from === to ? [] : assess(survey, from, to))),
  );
  const unplugged = [...survey.downs].flatMap(([key, reason]) => (NO_LINK.includes(reason) ? key : []));
  return { paths, unplugged, absentNodes };
}

/** The position of each NIC in its node's heartbeats. */
const reportIndexes = memoizeByObject(
  ({ nodes }: Cluster) =>
    new Map(
      nodes.flatMap((node) => configuredNicNames(node).map((nic, i): [string, number] => [`${node.name}/${nic}`, i])),
    ),
);

function findDownNics({ env, state }: HealthContextWithoutActions, net: NetState): Survey['downs'] {
  const downs = new Map<string, HealthReason | undefined>();
  for (const name of net.nics) {
    const { key, verdict } = state.nics[name]!;
    if (verdict.health === 'down') downs.set(key, verdict.reason);
  }
  const indexes = reportIndexes(env.cluster);
  for (const { node, key } of net.members) {
    const peer = state.peers[node];
    const packed = peer?.health === 'alive' ? (peer.nics[indexes.get(key)!] ?? -1) : -1;
    if (packed >= 0 && unpackNicHealth(packed) === 'down') downs.set(key, unpackNicHealthReason(packed));
  }
  return downs;
}

function findHeartbeatNics({ state }: HealthContextWithoutActions, net: NetState): Survey['heartbeatsAt'] {
  const times = new Map<string, Ms>();
  for (const { peer, nic, heardAt, state: is } of Object.values(state.paths)) {
    if (is !== 'up' || !net.nics.includes(nic)) continue;
    const theirs = net.members.filter(({ node }) => node === peer);
    const active = theirs.filter((it) => theirs.length === 1 || state.links.peers[peer]?.[it.nic]?.isActive);
    for (const { key } of [state.nics[nic]!, ...active]) times.set(key, Math.max(heardAt, times.get(key) ?? NEVER));
  }
  return times;
}

function isAbsent({ env, state, now, net }: Survey, node: string): boolean {
  const { health } = state.peers[node]!;
  if (health === 'left') return true;
  const freshAfter = now - PAUSE_POLLS * env.cluster.timing.pollMs;
  const isReporting = (it: Member): boolean => it.node === node && (net.reports[it.key]?.at ?? NEVER) > freshAfter;
  return (health === 'lost' || health === 'unheard') && !net.members.some(isReporting);
}

function arrivalsAt({ env, state, now, net }: Survey, from: Member, to: Member): Arrivals {
  const { outageMs } = paceOf(env.cluster);
  const quality = state.quality?.nets[net.name];
  if (to.node === env.self.name) {
    const probeAt = quality?.nics[to.nic]?.pairs[from.key]?.reception?.at ?? NEVER;
    return { pollAt: state.nics[to.nic]!.hears[from.key]?.at ?? NEVER, pollsKnownAt: now, probeAt, probesKnownAt: now };
  }
  const [report, row] = [net.reports[to.key], quality?.rows[to.key]];
  const { at = NEVER, said = NEVER } = (report && receptionTimesInReport(report)[from.key]) ?? {};
  const isCurrent = (time: Ms): boolean => now - time < outageMs;
  // A row omits a sender once its probes have been missing for two outages.
  const isOmitted = row !== undefined && isCurrent(row.at) && !(from.key in row.paths);
  return {
    pollAt: at,
    pollsKnownAt: isCurrent(said) ? said : NEVER,
    probeAt: row?.senders?.[from.key]?.heardAfter ?? NEVER,
    probesKnownAt: isOmitted ? row.at : NEVER,
  };
}

function assess(survey: Survey, from: Member, to: Member): Delivery {
  const { env, downs, heartbeatsAt, fullPolling } = survey;
  const arrivals = arrivalsAt(survey, from, to);
  const heardAt = Math.max(arrivals.pollAt, arrivals.probeAt);
  const path: Delivery = { from: from.key, to: to.key, heardAt };
  const { pollMs } = env.cluster.timing;
  const isUnplugged = NO_LINK.includes(downs.get(from.key)) || NO_LINK.includes(downs.get(to.key));
  const { sampleMs, outageMs } = paceOf(env.cluster);
  // A port that drops only baton's frames makes the monitor blind, but the path is not dead.
  const isFiltered = [from, to].every(({ key }) => (heartbeatsAt.get(key) ?? NEVER) > heardAt + 2 * sampleMs);
  if (!isUnplugged && [from, to].some(({ node }) => isUnproven(survey, node))) return path;
  if (isUnplugged || (!isFiltered && arePollsMissing(survey, from, to, arrivals))) path.deadBy = heardAt + 1.5 * pollMs;
  else if (!isFiltered && areProbesMissing(survey, from, to, arrivals)) path.deadBy = heardAt + outageMs;
  else if (fullPolling?.relation(to.key, from.key) === 'not') path.deadBy = heardAt + fullPollIntervalMs(env);
  return path;
}

/** A daemon that has started behind a one-way fault cannot prove that it is live. Its frames arrive, but nobody counts them. */
function isUnproven({ env, state, now }: Survey, node: string): boolean {
  const { claimed = '', claimedAt = NEVER } = state.sessions[node] ?? {};
  return claimed !== '' && now - claimedAt <= PAUSE_POLLS * env.cluster.timing.pollMs;
}

/** Returns the time since which both daemons have been running, and the receiver has had a link, as far as that is known. */
function listeningSince({ env, state }: Survey, from: Member, to: Member): Ms {
  const ends = [from, to].map(({ node, nic }) => {
    if (node === env.self.name) return state.nics[nic]!.linkAt ?? NEVER;
    const peer = state.peers[node];
    return peer?.health === 'alive' ? peer.since : NEVER;
  });
  return Math.max(state.startedAt, ...ends);
}

/** Returns whether this daemon has stalled so recently that the frames of one such interval may not have come yet. */
function hasJustResumed({ state, now }: Survey, intervalMs: Ms): boolean {
  return now - (state.resumedAt ?? NEVER) < 1.5 * intervalMs;
}

function arePollsMissing(survey: Survey, from: Member, to: Member, arrivals: Arrivals): boolean {
  const { env, state, now, net, downs } = survey;
  const { pollMs } = env.cluster.timing;
  const { sampleMs, outageMs } = paceOf(env.cluster);
  const { pollAt, pollsKnownAt, probeAt } = arrivals;
  const silentSince = Math.max(pollAt, probeAt, listeningSince(survey, from, to));
  const silentMs = pollsKnownAt - silentSince;
  if (silentMs < PAUSE_POLLS * pollMs) return false;
  const health = state.peers[from.node]?.health;
  // Any node polls on at least one of its NICs.
  if ((health === 'lost' || health === 'unheard') && isNodeSilent(survey, from.node, to)) {
    return health === 'lost' || silentMs >= 2 * outageMs;
  }
  const deadMs = DEAD_SAMPLES * sampleMs;
  if (silentMs < deadMs || hasJustResumed(survey, pollMs)) return false;
  const [sender, receiver] = [downs.get(from.key), downs.get(to.key)];
  if (sender === 'silent' || sender === 'mute' || receiver === 'silent' || receiver === 'deaf') return true;
  const run = net.multicasts?.[from.key];
  if (run === undefined) return false;
  // Probes that outlast the poll frames show that only multicast is affected.
  if (probeAt > Math.max(pollAt, run.since) + deadMs) return false;
  const isPolling = state.senders[from.key]?.poller === true || now - run.at <= PAUSE_POLLS * pollMs;
  return isPolling && pollsKnownAt - run.since >= deadMs;
}

function isNodeSilent(survey: Survey, node: string, to: Member): boolean {
  const pauseMs = PAUSE_POLLS * survey.env.cluster.timing.pollMs;
  return survey.net.members.every((from) => {
    if (from.node !== node) return true;
    const { pollAt, pollsKnownAt } = arrivalsAt(survey, from, to);
    return pollAt === NEVER || pollsKnownAt - pollAt >= pauseMs;
  });
}

function areProbesMissing(survey: Survey, from: Member, to: Member, arrivals: Arrivals): boolean {
  const { env, state } = survey;
  const { idleMs, outageMs } = paceOf(env.cluster);
  const { pollAt, probeAt, probesKnownAt } = arrivals;
  if (probeAt === NEVER || probesKnownAt - Math.max(pollAt, probeAt, listeningSince(survey, from, to)) < 2 * outageMs) {
    return false;
  }
  // A node sends no probes to one that is offline in its view.
  const isInContact = ({ node }: Member): boolean => {
    const paths = state.peers[node]?.paths ?? [];
    return paths.length === 0 || paths.some((key) => state.paths[key]!.state === 'up');
  };
  return !hasJustResumed(survey, idleMs) && isInContact(from) && isInContact(to);
}
