/** Builds the health stage's part of the node status. */

import { heldNic, type Avoidance } from '../../base/avoidance.js';
import { NEVER, type Ms } from '../../base/time.js';
import type { NodeEnvironment } from '../environment.js';
import type { PathTableStatus } from '../reporting/link-status.js';
import type {
  Alarm,
  DecisionExplanation,
  ClusterKeysStatus,
  ConfiguredNics,
  NetStatus,
  NicCondition,
  NicStatus,
  HeartbeatPathStatus,
  PeerStatus,
} from '../status.js';
import { unpackNicHealth, unpackNicHealthReason } from '../wire/nic-report.js';
import { bondStatus } from './bonds/bond.js';
import type { PeerState, HeartbeatPathState } from './heartbeats/peer-state.js';
import { usesPublicHeartbeatFallback } from './heartbeats/reroute.js';
import { configuredNicNames } from './interfaces/nic-index.js';
import type { NetState, NicState } from './interfaces/nic-state.js';
import { packetRates } from './interfaces/packet-rate.js';
import { findRenamedNic } from './interfaces/renamed-nics.js';
import { failbackHeldUntil, isAvoidedForLoss } from './interfaces/verdict.js';
import { verdictLabel } from './interfaces/verdict.js';
import { describeLink } from './link-details/readings.js';
import { bridgedNetConfig, bridgedNetName } from './poller/bridged.js';
import { receptionTimesInReport } from './poller/reception-times.js';
import { missedFramesThreshold, fullPollIntervalMs, pollGraceMs, worstNetFrameLossRate } from './poller/window.js';
import { linkQualityStatus } from './quality/quality.js';
import { withoutStartingPeers } from './quality/starting-peers.js';
import { buildPathTable, describeTable } from './quality/table.js';
import { keysStatus } from './sessions/keys.js';
import type { HealthState, HealthContextWithoutActions } from './state.js';
import { isTargetAnswering } from './targets/contact.js';
import { isProbablyCutOff } from './targets/reach.js';
import { areArpOrNdpProbesFiltered } from './targets/target.js';

export type HealthNicStatus = Omit<NicStatus, 'carrying' | 'locked'>;
export type HealthNetStatus = Pick<NetStatus, 'name' | 'routed' | 'polling' | 'hearing' | 'quality'>;

export interface HealthStatus {
  alarms: Alarm[];
  avoided: Avoidance[];
  decisions: DecisionExplanation[];
  nics: HealthNicStatus[];
  nets: HealthNetStatus[];
  peers: PeerStatus[];
  paths: HeartbeatPathStatus[];
  configuredNics: ConfiguredNics[];
  dropped: Record<string, number>;
  keys: ClusterKeysStatus;
}

export function status(env: NodeEnvironment, state: HealthState, now: Ms): HealthStatus {
  const nets = Object.values(state.nets);
  const context = { env, state, now };
  return {
    alarms: Object.values(state.alarms),
    avoided: Object.values(state.nics).flatMap((nic) => nicAvoidances(context, nic)),
    decisions: state.decisions,
    nics: nets.flatMap((net) => net.nics.map((name) => nicStatus(context, net, state.nics[name]!))),
    nets: env.self.nets.map(({ net }) => netStatus(context, net)),
    peers: peerStatuses(env, state, now),
    paths: Object.values(state.paths).map((path) => pathStatus(state, path)),
    configuredNics: env.cluster.nodes.flatMap((node) =>
      node.nets.map(({ net, primary, standby }) => ({ node: node.name, net, nics: [primary, ...standby] })),
    ),
    dropped: state.dropped,
    keys: keysStatus(state),
  };
}

export function peerStatuses(env: NodeEnvironment, state: HealthState, now: Ms): PeerStatus[] {
  return Object.values(state.peers).map((peer) => peerStatus({ env, state, now }, peer));
}

/** Returns the paths that the link history records. `isNewRevision` means that the configuration is on probation. */
export function pathTable(env: NodeEnvironment, state: HealthState, now: Ms, isNewRevision: boolean): PathTableStatus {
  const context = { env, state, now };
  const nets = Object.values(state.nets).map((net) => ({
    name: net.name,
    quality: describeTable(withoutStartingPeers(context, buildPathTable(context, net), isNewRevision)),
  }));
  return { now, nets, ...(state.absences && { absences: Object.values(state.absences) }) };
}

/**
 * Returns the status of a configured network, with the connectivity matrix of the whole bridged network that contains
 * it.
 */
function netStatus(context: HealthContextWithoutActions, name: string): HealthNetStatus {
  const { env, state } = context;
  const net = state.nets[bridgedNetName(env, name)]!;
  const { routed } = bridgedNetConfig(env, net.name);
  const quality = linkQualityStatus(context, net);
  return { name, ...(routed && { routed }), polling: net.polling, hearing: matrix(context, net), quality };
}

function peerStatus(
  { env, state }: HealthContextWithoutActions,
  { node, health, since, nics, clock }: PeerState,
): PeerStatus {
  const self = env.cluster.nodes.find(({ name }) => name === node);
  const names = self === undefined ? [] : configuredNicNames(self);
  const reported = names.flatMap((nic, i): [string, NicCondition][] => {
    const packed = nics[i] ?? -1;
    if (packed < 0) return [];
    const reason = unpackNicHealthReason(packed);
    return [[nic, { health: unpackNicHealth(packed), ...(reason && { reason }) }]];
  });
  const { roundTripMs } = clock;
  const links = state.links.peers[node];
  const longestGapMs = state.peers[node]?.longestGapMs;
  return {
    node,
    health,
    since,
    ...(reported.length > 0 && {
      nics: Object.fromEntries(reported.map(([nic, it]) => [nic, verdictLabel(it)])),
      nicHealth: Object.fromEntries(reported),
    }),
    ...(links && { links }),
    ...(health === 'alive' && roundTripMs !== undefined && { roundTripMs }),
    ...(longestGapMs !== undefined && { longestGapMs: Math.round(longestGapMs) }),
  };
}

function pathStatus(state: HealthState, { peer, net, kind, state: is }: HeartbeatPathState): HeartbeatPathStatus {
  return { peer, net, kind, state: is, rerouted: kind === 'public' && usesPublicHeartbeatFallback(state.peers[peer]!) };
}

/**
 * Returns the length of the period over which the status reports NIC connectivity. During slow (light) polling it is
 * longer, so that it covers as many polls as during fast (full) polling.
 */
function shownMs(context: HealthContextWithoutActions, net: NetState): Ms {
  const { env } = context;
  const { pollMs, pollMisses } = env.cluster.timing;
  if (net.polling === 'light') return pollMisses * pollMs + pollGraceMs(env);
  return missedFramesThreshold(env, worstNetFrameLossRate(context, net)) * fullPollIntervalMs(env) + pollGraceMs(env);
}

function nicAvoidances({ env, now }: HealthContextWithoutActions, { nic, verdict }: NicState): Avoidance[] {
  const where = { node: env.self.name, nic };
  const { flap, loss } = verdict;
  const flapping = heldNic('flapping', where, flap, now);
  if (isAvoidedForLoss(loss)) return [...flapping, { cause: 'nic-lossy', ...where, ends: 'recovery' }];
  return [...flapping, ...heldNic('nic-recently-lossy', where, loss?.hold, now)];
}

function nicStatus(context: HealthContextWithoutActions, net: NetState, nic: NicState): HealthNicStatus {
  const { env } = context;
  const hearing = matrix(context, net);
  const { health, reason, since } = nic.verdict;
  const heldUntil = failbackHeldUntil(nic.verdict);
  const hears = hearing.filter((pair) => pair.to === nic.key).map((pair) => [pair.from, pair.agoMs]);
  const heardBy = hearing.filter((pair) => pair.from === nic.key).map((pair) => [pair.to, pair.agoMs]);
  const nets = env.self.nets.filter(({ primary, standby }) => [primary, ...standby].includes(nic.nic));
  const names = nets.map((part) => part.net);
  const packetsPerSecond = packetRates(nic.packetSamples ?? [], context.now);
  const link = context.state.links.own[nic.nic];
  const renamedTo = findRenamedNic(context.env, context.state, nic.nic);
  return {
    name: nic.nic,
    net: names[0] ?? net.name,
    ...(names.length > 1 && { nets: names }),
    role: nic.role,
    health,
    ...(reason === undefined ? {} : { reason }),
    since,
    ...(heldUntil > context.now && heldUntil < Infinity && { heldUntil }),
    poller: nic.nic === net.poller && !bridgedNetConfig(env, net.name).routed,
    rxPackets: Math.max(0, nic.rxPackets),
    txPackets: Math.max(0, nic.txPackets),
    ...(packetsPerSecond && { packetsPerSecond }),
    polls: { heard: 0, lost: 0, ...nic.polls },
    ...(isProbablyCutOff(context, nic) && { isProbablyCutOff: true }),
    hears: Object.fromEntries(hears) as Record<string, Ms>,
    heardBy: Object.fromEntries(heardBy) as Record<string, Ms>,
    ...bondStatus(env, nic),
    ...(link && { link: describeLink(link, true) }),
    targets: targetsStatus(context, nic),
    ...(nic.role === 'standby'
      ? {
          ready: {
            ok: nic.readiness.length === 0,
            why: nic.readiness.map(env.wording.standbyFault),
            faults: nic.readiness,
          },
        }
      : {}),
    ...(renamedTo && { renamedTo }),
  };
}

function targetsStatus(context: HealthContextWithoutActions, nic: NicState): NicStatus['targets'] {
  const { env, now } = context;
  const shown: NicStatus['targets'] = {};
  for (const [address, target] of Object.entries(nic.targets)) {
    const everAnswered = target.contact.answeredAt !== NEVER;
    shown[address] = {
      answers: nic.link === 'up' && isTargetAnswering(env, target, now),
      ...(everAnswered ? { agoMs: now - target.contact.answeredAt } : {}),
      ...(target.contact.roundTripMs === undefined ? {} : { roundTripMs: target.contact.roundTripMs }),
      ...(areArpOrNdpProbesFiltered(context, nic, target) ? { note: 'probe-blocked' as const } : {}),
    };
  }
  return shown;
}

/** Lists the NIC pairs for which `to` received a frame from `from` within the window. */
function matrix(context: HealthContextWithoutActions, net: NetState): HealthNetStatus['hearing'] {
  const { state, now } = context;
  const limit = shownMs(context, net);
  const pairs: HealthNetStatus['hearing'] = [];
  const add = (from: string, to: string, at: Ms): void => {
    if (now - at <= limit) pairs.push({ from, to, agoMs: now - at });
  };
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    for (const [from, heard] of Object.entries(nic.hears)) add(from, nic.key, heard.at);
  }
  for (const [to, report] of Object.entries(net.reports)) {
    for (const [from, { at }] of Object.entries(receptionTimesInReport(report))) add(from, to, at);
  }
  return pairs;
}
