/**
 * Implements light and full polling of one bridged network.
 *
 *            missed frame · new evidence · a peer asks · operator
 *   light ──────────────────────────────────────────▶ full
 *     ▲  poller: one multicast frame each `poll`        every NIC with carrier: a multicast frame each `poll`/4,
 *     │  others: an answer to the local poller          listing the NICs that it receives
 *     └──────────────────────────────────────────────────┘
 *              no node has suspected a fault for a while
 *
 * A NIC that does not receive the local poller cannot answer it, so it sends its own polls instead. This keeps both
 * sides of a cut trunk monitored and lets a repaired NIC be noticed.
 */

import { nextBackOffMs } from '../../../base/back-off.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { Cause } from '../../reporting/cause.js';
import type { PollFrame, PollKind } from '../../wire/poll-content.js';
import { encodePoll, POLL_MULTICAST_MAC } from '../../wire/poll.js';
import type { NetState, NicState } from '../interfaces/nic-state.js';
import { recordMulticast } from '../quality/delivery.js';
import { keyForMulticast, buildKeyReport } from '../sessions/keys.js';
import { listPeerSessionsForPollFrame } from '../sessions/session.js';
import { nicsWithCarrier, nicKey, type HealthState, type HealthContext } from '../state.js';
import { capPingTargetMissCounts } from '../targets/contact.js';
import { probePingTargets } from '../targets/target-requests.js';
import { bridgedNetConfig } from './bridged.js';
import { buildConnectivityRows } from './connectivity.js';
import { restartWindow, fullPollIntervalMs, pollGraceMs } from './window.js';

/**
 * Chooses the NIC that polls the network: the first healthy standby in configuration order, or else the first primary
 * with carrier. A NIC without carrier cannot poll.
 */
export function choosePollingNic(state: HealthState, net: NetState): string {
  const nics = net.nics.map((name) => state.nics[name]!);
  const hasCarrier = (nic: NicState): boolean => nic.link === 'up';
  const isPrimary = (nic: NicState): boolean => nic.role === 'primary';
  const healthy = nics.find((nic) => !isPrimary(nic) && hasCarrier(nic) && nic.verdict.health === 'up');
  const primary = nics.find((nic) => isPrimary(nic) && hasCarrier(nic));
  return (healthy ?? primary ?? nics.find(hasCarrier) ?? nics[0]!).nic;
}

/**
 * Chooses again which NIC sends the network's periodic test frames, after a NIC's health has changed. During slow
 * (light) polling a newly chosen NIC sends immediately, before any peer misses the frames of the old one.
 */
export function reselectPollingNic(context: HealthContext, net: NetState): void {
  const { env, state } = context;
  const poller = choosePollingNic(state, net);
  if (poller === net.poller) return;
  net.poller = poller;
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    for (const other of net.nics) delete nic.expects[nicKey(env.self.name, other)];
  }
  if (net.polling === 'light') sendPollFrame(context, net, state.nics[poller]!, 'poll');
}

export function sendPollFrame(context: HealthContext, net: NetState, nic: NicState, kind: PollKind): void {
  const { env, state, now, out } = context;
  const observed = env.host[nic.nic];
  if (observed === undefined || nic.link !== 'up' || bridgedNetConfig(env, net.name).routed) return;
  const destination = kind === 'answer' ? env.host[net.poller]?.mac : POLL_MULTICAST_MAC;
  if (destination === undefined) return;
  nic.sequence++;
  if (kind !== 'answer') nic.round = (nic.round + 1) % 2 ** 32;
  if (kind !== 'answer') recordMulticast(context, net, nic.key);
  // Include the session list and the connectivity rows in a frame only if other nodes will receive it, because this
  // node already has that information.
  const forPeers = kind !== 'answer' && net.members.length > net.nics.length;
  const key = keyForMulticast(state);
  const poll: PollFrame = {
    kind,
    asks: net.polling === 'full' && now < net.doubtUntil,
    poller: nic.nic === net.poller,
    takesProbes: true,
    ...(state.presence && { presence: state.presence }),
    incarnation: env.incarnation,
    sequence: nic.sequence,
    round: nic.round,
    node: env.self.name,
    nic: nic.nic,
    net: net.name,
    keys: buildKeyReport(state, key),
    sessions: forPeers ? listPeerSessionsForPollFrame(context, net) : [],
    rows: forPeers ? buildConnectivityRows(context, net, nic) : [],
  };
  const bytes = encodePoll(poll, env.cluster.name, destination, observed.mac, env.hmac, key);
  nic.sent = {
    text: String.fromCharCode.apply(null, bytes as unknown as number[]),
    poll: { ...poll, sessions: [], rows: [] },
  };
  out.push({ kind: 'send-frame', nic: nic.nic, bytes });
}

/**
 * Sends one round of test frames at the normal, slow rate (light polling). Returns whether a ping target failed to
 * answer in time.
 */
export function sendLightPolls(context: HealthContext, net: NetState): boolean {
  const { env, state, now } = context;
  const { pollMs } = env.cluster.timing;
  const pollerKey = nicKey(env.self.name, net.poller);
  // The polls of all NICs show which of them is better than an impaired one, and when that one is repaired.
  const hasImpairedNic = net.nics.some((name) => state.nics[name]!.verdict.reason === 'impaired');
  for (const nic of nicsWithCarrier(state, net)) {
    const hearsPoller = now - (nic.hears[pollerKey]?.at ?? NEVER) < 1.5 * pollMs;
    if (nic.nic === net.poller || !hearsPoller || hasImpairedNic) sendPollFrame(context, net, nic, 'poll');
  }
  return probePingTargets(context, net);
}

/** Sends one round of test frames from every NIC with carrier, as is done while a fault is suspected (full polling). */
export function sendFullPolls(context: HealthContext, net: NetState): void {
  const { state } = context;
  for (const nic of nicsWithCarrier(state, net)) sendPollFrame(context, net, nic, 'full');
  probePingTargets(context, net);
}

/**
 * Starts or extends the fast testing of all NICs on the network (full polling). `forMs` is the minimum time for which
 * this node itself keeps it on.
 */
export function enterFullPolling(
  { env, state, now, out }: HealthContext,
  net: NetState,
  forMs: Ms,
  cause: Cause,
  evidence: Record<string, unknown>,
): void {
  net.doubtUntil = Math.max(net.doubtUntil, now + forMs);
  if (net.polling === 'full') return;
  net.polling = 'full';
  net.pollDueAt = now;
  net.checkDueAt = now + fullPollIntervalMs(env) / 2;
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    restartWindow(nic, now);
    nic.expects = {};
    capPingTargetMissCounts(nic);
  }
  const entry = { at: now, event: 'polling', net: net.name, from: 'light', to: 'full', cause, evidence } as const;
  out.push({ kind: 'journal', entry });
}

/**
 * Starts fast testing of all NICs (full polling) because this node suspects a fault. The duration doubles when
 * suspicions follow each other closely, as on a lossy network.
 */
export function startFullPollingOnSuspicion(
  context: HealthContext,
  net: NetState,
  cause: Cause,
  evidence: Record<string, unknown>,
): void {
  const { env, now } = context;
  const { pollMs } = env.cluster.timing;
  if (net.polling === 'light') {
    const followsClosely = now - net.leftFullAt < 50 * pollMs;
    net.holdMs = nextBackOffMs(followsClosely ? net.holdMs : 0, 2 * pollMs, 50 * pollMs);
  }
  enterFullPolling(context, net, net.holdMs, cause, evidence);
}

/**
 * Returns from fast testing of all NICs to normal, slow polling, and expects a next test frame for each pair of NICs
 * that currently works.
 */
export function leaveFullPolling({ env, state, now, out }: HealthContext, net: NetState): void {
  const { pollMs } = env.cluster.timing;
  net.polling = 'light';
  net.leftFullAt = now;
  net.pollDueAt = now;
  const dueAt = now + pollMs + 2 * pollGraceMs(env);
  const recently = now - pollMs - pollGraceMs(env);
  const pollerKey = nicKey(env.self.name, net.poller);
  for (const nic of nicsWithCarrier(state, net)) {
    for (const [key, heard] of Object.entries(nic.hears)) {
      const isLocalSender = key.startsWith(`${env.self.name}/`);
      // In light polling, the local poller and its siblings hear each other, and every NIC hears the peers' pollers.
      const keepsSending = isLocalSender
        ? nic.nic === net.poller || key === pollerKey
        : state.senders[key]?.poller === true;
      if (keepsSending && heard.at > recently) nic.expects[key] = dueAt;
    }
  }
  net.checkDueAt = dueAt;
  const entry = { at: now, event: 'polling', net: net.name, from: 'full', to: 'light', cause: 'settled' } as const;
  out.push({ kind: 'journal', entry });
}
