/** This stage's part of the status document. */
import { healthIn, reasonIn } from '../frame/nic-report.js';
import type { Ms } from '../input.js';
import type { Alarm, Decision, KeysStatus, NetStatus, NicStatus, PathStatus, PeerStatus } from '../status.js';
import type { World } from '../world.js';
import { bridgedNet } from './bridged.js';
import { heardIn } from './hearing.js';
import { keysStatus } from './keys.js';
import { nicNames } from './place.js';
import { isRerouted } from './reroute.js';
import { NEVER, type HealthState, type Moment } from './state.js';
import type { PeerState, PathState } from './peer-state.js';
import type { NetState, NicState } from './nic-state.js';
import { answers, isProbeBlocked } from './target.js';
import { framesNeeded, fullPollMs, graceMs, netLoss } from './window.js';

export type HealthNicStatus = Omit<NicStatus, 'carrying' | 'locked'>;
export type HealthNetStatus = Pick<NetStatus, 'name' | 'polling' | 'hearing'>;

export interface HealthStatus {
  alarms: Alarm[];
  decisions: Decision[];
  nics: HealthNicStatus[];
  nets: HealthNetStatus[];
  peers: PeerStatus[];
  paths: PathStatus[];
  dropped: Record<string, number>;
  keys: KeysStatus;
}

export function status(world: World, state: HealthState, now: Ms): HealthStatus {
  const nets = Object.values(state.nets);
  const context = { world, state, now };
  return {
    alarms: Object.values(state.alarms),
    decisions: state.decisions,
    nics: nets.flatMap((net) => net.nics.map((name) => nicStatus(context, net, state.nics[name]!))),
    nets: world.self.nets.map(({ net }) => netStatus(context, net)),
    peers: Object.values(state.peers).map((peer) => peerStatus(world, peer)),
    paths: Object.values(state.paths).map((path) => pathStatus(state, path)),
    dropped: state.dropped,
    keys: keysStatus(state),
  };
}

/** A net of the file, with the hearing of the whole bridged net that it lies on. */
function netStatus(context: Moment, name: string): HealthNetStatus {
  const { world, state } = context;
  const net = state.nets[bridgedNet(world, name)]!;
  return { name, polling: net.polling, hearing: matrix(context, net) };
}

function peerStatus(world: World, { node, health, since, nics, clock }: PeerState): PeerStatus {
  const self = world.cluster.nodes.find(({ name }) => name === node);
  const names = self === undefined ? [] : nicNames(self);
  const said = names.flatMap((nic, i): [string, string][] => {
    const packed = nics[i] ?? -1;
    if (packed < 0) return [];
    const reason = reasonIn(packed);
    return [[nic, reason === undefined ? healthIn(packed) : `${healthIn(packed)} ${reason}`]];
  });
  const { roundTripMs } = clock;
  return {
    node,
    health,
    since,
    ...(said.length > 0 && { nics: Object.fromEntries(said) }),
    ...(health === 'alive' && roundTripMs !== undefined && { roundTripMs }),
  };
}

function pathStatus(state: HealthState, { peer, net, kind, state: is }: PathState): PathStatus {
  return { peer, net, kind, state: is, rerouted: kind === 'public' && isRerouted(state.peers[peer]!) };
}

/** The last window: while polling is light, as many light polls as a full window has full ones. */
function shownMs(context: Moment, net: NetState): Ms {
  const { world } = context;
  const { pollMs, pollMisses } = world.cluster.timing;
  if (net.polling === 'light') return pollMisses * pollMs + graceMs(world);
  return framesNeeded(world, netLoss(context, net)) * fullPollMs(world) + graceMs(world);
}

function nicStatus(context: Moment, net: NetState, nic: NicState): HealthNicStatus {
  const { world } = context;
  const hearing = matrix(context, net);
  const { health, reason, since } = nic.verdict;
  const hears = hearing.filter((pair) => pair.to === nic.key).map((pair) => [pair.from, pair.agoMs]);
  const heardBy = hearing.filter((pair) => pair.from === nic.key).map((pair) => [pair.to, pair.agoMs]);
  const nets = world.self.nets.filter(({ primary, standby }) => [primary, ...standby].includes(nic.nic));
  const names = nets.map((part) => part.net);
  return {
    name: nic.nic,
    net: names[0] ?? net.name,
    ...(names.length > 1 && { nets: names }),
    role: nic.role,
    health,
    ...(reason === undefined ? {} : { reason }),
    since,
    poller: nic.nic === net.poller,
    rxPackets: Math.max(0, nic.rxPackets),
    txPackets: Math.max(0, nic.txPackets),
    polls: { heard: 0, lost: 0, ...nic.polls },
    hears: Object.fromEntries(hears) as Record<string, Ms>,
    heardBy: Object.fromEntries(heardBy) as Record<string, Ms>,
    ...(nic.ports === null ? {} : { ports: nic.ports }),
    targets: targetsStatus(context, nic),
    ...(nic.role === 'standby' ? { ready: { ok: nic.readiness.length === 0, why: nic.readiness } } : {}),
  };
}

function targetsStatus(context: Moment, nic: NicState): NicStatus['targets'] {
  const { world, now } = context;
  const shown: NicStatus['targets'] = {};
  for (const [address, target] of Object.entries(nic.targets)) {
    const everAnswered = target.answeredAt !== NEVER;
    shown[address] = {
      answers: nic.link === 'up' && answers(world, target, now),
      ...(everAnswered ? { agoMs: now - target.answeredAt } : {}),
      ...(target.roundTripMs === undefined ? {} : { roundTripMs: target.roundTripMs }),
      ...(isProbeBlocked(context, nic, target) ? { note: 'probe-blocked' as const } : {}),
    };
  }
  return shown;
}

/** `from` was heard by `to`. */
function matrix(context: Moment, net: NetState): HealthNetStatus['hearing'] {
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
  for (const [to, report] of Object.entries(net.reports))
    for (const [from, { at }] of Object.entries(heardIn(report))) add(from, to, at);
  return pairs;
}
