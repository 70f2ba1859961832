/**
 * Builds the health stage's state at daemon startup, when no NIC has been observed and no peer has been received, so
 * everything is unverified.
 */

import { FAR_FUTURE, NEVER, type Ms } from '../../base/time.js';
import type { NodeEnvironment } from '../environment.js';
import { clusterNameHash } from '../wire/poll.js';
import { initialChecksState } from './checks/check.js';
import { scheduleHeartbeats } from './heartbeats/heartbeat-schedule.js';
import { initialPeers } from './heartbeats/peer.js';
import { initialSerialState } from './heartbeats/serial.js';
import type { NetState, NicState } from './interfaces/nic-state.js';
import { bridgedNetName, nicsOnBridgedNet } from './poller/bridged.js';
import { NETS_POLLED_SIMULTANEOUSLY, updatePollDeadlineForNet } from './poller/poll-schedule.js';
import { fullPollIntervalMs } from './poller/window.js';
import { initialKeyState } from './sessions/keys.js';
import { nicKey, type HealthState } from './state.js';

const PHASES = 10;

export function initialState(env: NodeEnvironment, now: Ms): HealthState {
  const state: HealthState = {
    ...initialPeers(env, now),
    keys: initialKeyState(env, now),
    serial: initialSerialState(env.self),
    checks: initialChecksState(env, now),
    attachedParts: [],
    stopping: false,
    leaving: false,
    beatDueAt: now,
    otherClusterAt: NEVER,
    dropped: {},
    nets: {},
    nics: {},
    links: { own: {}, peers: {}, schedules: {} },
    netOf: {},
    macs: {},
    sessions: {},
    ignoredPeers: [],
    senders: {},
    clone: null,
    startedAt: now,
    cabling: {},
    miscabled: null,
    defaultRoutes: {},
    alarms: {},
    decisions: [],
    clusterTag: clusterNameHash(env.cluster.name),
    dueAt: FAR_FUTURE,
  };
  for (const node of env.cluster.nodes) {
    for (const part of node.nets) {
      for (const nic of [part.primary, ...part.standby]) {
        state.netOf[nicKey(node.name, nic)] = bridgedNetName(env, part.net);
      }
    }
  }
  const primaries = new Set(env.self.nets.map(({ primary }) => primary));
  const names = new Set(env.self.nets.map(({ net }) => bridgedNetName(env, net)));
  [...names].forEach((name, i) => {
    const phaseMs = ((Math.floor(i / NETS_POLLED_SIMULTANEOUSLY) % PHASES) * env.cluster.timing.pollMs) / PHASES;
    const nics = nicsOnBridgedNet(env, env.self, name);
    for (const nic of nics) state.nics[nic] = initialNic(env, name, nic, primaries.has(nic), now);
    const firstStandby = nics.find((nic) => !primaries.has(nic));
    state.nets[name] = initialNet(env, name, nics, firstStandby ?? nics[0]!, now + phaseMs);
  });
  for (const net of Object.values(state.nets)) updatePollDeadlineForNet(state, net);
  const context = { env, now };
  scheduleHeartbeats({ ...context, state });
  return state;
}

function initialNet(env: NodeEnvironment, name: string, nics: string[], poller: string, now: Ms): NetState {
  const members = env.cluster.nodes.flatMap((node) =>
    nicsOnBridgedNet(env, node, name).map((nic) => ({ node: node.name, nic, key: nicKey(node.name, nic) })),
  );
  return {
    name,
    nics,
    members,
    // Start with fast testing of all NICs (full polling), because nothing is known about the network yet.
    polling: 'full',
    poller,
    doubtUntil: now + 2 * env.cluster.timing.pollMs,
    askedUntil: NEVER,
    holdMs: 2 * env.cluster.timing.pollMs,
    leftFullAt: NEVER,
    pollDueAt: now,
    checkDueAt: now + fullPollIntervalMs(env) / 2,
    unsettled: false,
    probesPass: false,
    reports: {},
    peers: {},
  };
}

function initialNic(env: NodeEnvironment, net: string, nic: string, primary: boolean, now: Ms): NicState {
  return {
    nic,
    key: nicKey(env.self.name, nic),
    net,
    role: primary ? 'primary' : 'standby',
    link: 'unseen',
    polled: 'unknown',
    observed: 'unknown',
    ifindex: 0,
    proven: false,
    windowFrom: now,
    receivingSince: NEVER,
    heardAnyAt: NEVER,
    waitingSince: NEVER,
    sequence: 0,
    round: 0,
    sent: null,
    hears: {},
    polls: { heard: 0, lost: 0 },
    expects: {},
    targets: {},
    rxPackets: -1,
    txPackets: -1,
    rxLinkLocal: 0,
    movedAt: NEVER,
    downs: [],
    // Start as suspect, so that nothing is acted on before the NIC has been observed.
    verdict: { health: 'suspect', reason: 'waiting', since: now, rank: 3 },
    readiness: [],
    ports: null,
  };
}
