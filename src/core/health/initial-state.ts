/** The state in which a daemon begins: nothing seen, nobody heard, and so everything in doubt. */
import { clusterTag } from '../frame/poll.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { bridgedNet, nicsOn } from './bridged.js';
import { startChecks } from './check.js';
import { planBeats } from './heartbeat.js';
import { startKeys } from './keys.js';
import { startPeers } from './peer.js';
import { NETS_A_PHASE, plan } from './phase.js';
import { startSerial } from './serial.js';
import { FAR, NEVER, nicKey, type HealthState } from './state.js';
import type { NetState, NicState } from './nic-state.js';
import { fullPollMs } from './window.js';

const PHASES = 10;

export function start(world: World, now: Ms): HealthState {
  const state: HealthState = {
    ...startPeers(world, now),
    keys: startKeys(world, now),
    serial: startSerial(world.self),
    checks: startChecks(world, now),
    words: [],
    stopping: false,
    leaving: false,
    beatDueAt: now,
    otherClusterAt: NEVER,
    dropped: {},
    nets: {},
    nics: {},
    netOf: {},
    macs: {},
    sessions: {},
    senders: {},
    double: null,
    startedAt: now,
    cabling: {},
    miscabled: null,
    waysOut: {},
    alarms: {},
    decisions: [],
    clusterTag: clusterTag(world.cluster.name),
    dueAt: FAR,
  };
  for (const node of world.cluster.nodes)
    for (const part of node.nets)
      for (const nic of [part.primary, ...part.standby])
        state.netOf[nicKey(node.name, nic)] = bridgedNet(world, part.net);
  const primaries = new Set(world.self.nets.map(({ primary }) => primary));
  const names = new Set(world.self.nets.map(({ net }) => bridgedNet(world, net)));
  [...names].forEach((name, i) => {
    const phaseMs = ((Math.floor(i / NETS_A_PHASE) % PHASES) * world.cluster.timing.pollMs) / PHASES;
    const nics = nicsOn(world, world.self, name);
    for (const nic of nics) state.nics[nic] = startNic(world, name, nic, primaries.has(nic), now);
    const firstStandby = nics.find((nic) => !primaries.has(nic));
    state.nets[name] = startNet(world, name, nics, firstStandby ?? nics[0]!, now + phaseMs);
  });
  for (const net of Object.values(state.nets)) plan(state, net);
  const context = { world, now };
  planBeats({ ...context, state });
  return state;
}

function startNet(world: World, name: string, nics: string[], poller: string, now: Ms): NetState {
  const members = world.cluster.nodes.flatMap((node) =>
    nicsOn(world, node, name).map((nic) => ({ node: node.name, nic, key: nicKey(node.name, nic) })),
  );
  return {
    name,
    nics,
    members,
    // A start is a doubt about everything.
    polling: 'full',
    poller,
    doubtUntil: now + 2 * world.cluster.timing.pollMs,
    askedUntil: NEVER,
    holdMs: 2 * world.cluster.timing.pollMs,
    leftFullAt: NEVER,
    pollDueAt: now,
    checkDueAt: now + fullPollMs(world) / 2,
    unsettled: false,
    probesPass: false,
    reports: {},
    peers: {},
  };
}

function startNic(world: World, net: string, nic: string, primary: boolean, now: Ms): NicState {
  return {
    nic,
    key: nicKey(world.self.name, nic),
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
    flapHoldMs: 0,
    // Until it was seen there is nothing to act on.
    verdict: { health: 'suspect', reason: 'waiting', since: now, rank: 3, holdUntil: NEVER },
    readiness: [],
    ports: null,
  };
}
