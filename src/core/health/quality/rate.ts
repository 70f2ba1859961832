/**
 * Decides how fast a network is probed. All nodes follow the fastest rate that any of them wants.
 *
 *   idle ──a lost frame──▶ test ──loss found──▶ watch ──every path is clean──▶ idle
 *     └──────a burst, which may come again──────▶
 */

import { nextBackOffMs } from '../../../base/back-off.js';
import { isRoutedNet } from '../../../base/configured/routed.js';
import type { Ms } from '../../../base/time.js';
import type { ProbeRate } from '../../wire/link-probe.js';
import { HEARTBEATS_PER_IDLE_PATH_CHECK, isActiveHeartbeatPath } from '../heartbeats/path.js';
import type { HeartbeatPathState, PeerState } from '../heartbeats/peer-state.js';
import type { NicState } from '../interfaces/nic-state.js';
import type { HealthContextWithoutActions } from '../state.js';
import { netQualityOf, qualityOf } from './access.js';
import { paceOf } from './pace.js';
import { recordBurst } from './reception.js';
import type { NetQuality } from './state.js';

/** The least and the greatest length of a test, and the bounds of the pause after one, in samples. */
const TEST_SAMPLES = { min: 10, max: 130 };
const PAUSE_SAMPLES = { min: 20, max: 320 };
/** This many losses within the shortest test end a pause. */
const LOSSES_ENDING_PAUSE = 4;
/** A bad cable under hundreds of VLANs makes all of them lossy, and their tests take turns. */
const TESTS_MAX = 2;

export function rateUntil(until: NetQuality['wanted'], now: Ms): ProbeRate {
  if (now < until.test) return 'test';
  return now < until.watch ? 'watch' : 'idle';
}

/** Returns the rate at which the network is probed now, and takes or releases one of the turns to test. */
export function updateProbeRate({ state, now }: HealthContextWithoutActions, net: string): ProbeRate {
  const { wanted, asked } = netQualityOf(state, net);
  const { testing } = qualityOf(state);
  const rate = rateUntil({ test: Math.max(wanted.test, asked.test), watch: Math.max(wanted.watch, asked.watch) }, now);
  if (rate !== 'test') {
    if (net in testing) delete testing[net];
    return rate;
  }
  if (!(net in testing)) {
    // Every node must give the turns to the same networks.
    const last = Object.keys(testing).sort()[TESTS_MAX - 1];
    if (last !== undefined && last < net) return 'watch';
    if (last !== undefined) delete testing[last];
    testing[net] = now;
    state.dueAt = Math.min(state.dueAt, now);
  }
  return 'test';
}

/** Starts a test unless one runs, or the pause after the last one still lasts. */
export function startTest(context: HealthContextWithoutActions, net: string, endsPause = false): void {
  const { env, state, now } = context;
  const quality = netQualityOf(state, net);
  const { sampleMs } = paceOf(env.cluster);
  const idleForMs = now - quality.wanted.test;
  if (idleForMs < 0 || (idleForMs < quality.pauseMs && !endsPause)) return;
  const longestMs = PAUSE_SAMPLES.max * sampleMs;
  const previousMs = idleForMs > 2 * longestMs ? 0 : quality.pauseMs;
  quality.pauseMs = nextBackOffMs(previousMs, PAUSE_SAMPLES.min * sampleMs, longestMs);
  quality.testSince = now;
  quality.wanted.test = now + TEST_SAMPLES.min * sampleMs;
  updateProbeRate(context, net);
}

/** Keeps this node's test running while its result is open, within the limit. */
export function extendTest({ env, now }: HealthContextWithoutActions, quality: NetQuality): void {
  const { sampleMs } = paceOf(env.cluster);
  if (now >= quality.wanted.test) return;
  const until = Math.min(now + 3 * sampleMs, quality.testSince + TEST_SAMPLES.max * sampleMs);
  quality.wanted.test = Math.max(quality.wanted.test, until);
}

/** Handles `lost` frames in a row that did not get from the NIC `from` to a local one. They were no probes. */
export function noteLostFrames(context: HealthContextWithoutActions, nic: NicState, from: string, lost: number): void {
  const { env, state, now } = context;
  const quality = state.quality?.nets[nic.net];
  const path = quality?.nics[nic.nic]?.pairs[from]?.reception;
  if (!quality || !path || path.lossy !== null || now < qualityOf(state).unsteadyUntil) return;
  const pace = paceOf(env.cluster);
  if (lost >= 3) {
    recordBurst(path, now, pace);
    quality.wanted.watch = Math.max(quality.wanted.watch, now + 2 * pace.windowMs);
    return;
  }
  if (nic.net in qualityOf(state).testing) return startTest(context, nic.net);
  // Several local NICs report the loss of the same multicast frame.
  const earlier = quality.lossesAt.filter((at) => now - at < TEST_SAMPLES.min * pace.sampleMs && now - at > 1);
  quality.lossesAt = [...earlier, now].slice(-LOSSES_ENDING_PAUSE);
  const isCongested = now - path.congestedAt < pace.windowMs;
  startTest(context, nic.net, quality.lossesAt.length >= LOSSES_ENDING_PAUSE && !isCongested);
}

/** Handles a gap in the sequence numbers on a heartbeat path, which takes the place of a lost poll on a routed network. */
export function noteLostHeartbeats(
  context: HealthContextWithoutActions,
  peer: PeerState,
  path: HeartbeatPathState,
  gap: number,
): void {
  const { env, state, now } = context;
  const nic = state.nics[path.nic];
  if (nic === undefined || !isRoutedNet(env.cluster, path.net)) return;
  const silentMs = now - path.heardAt;
  const isActive = isActiveHeartbeatPath(peer, path);
  const intervalMs = env.cluster.timing.heartbeatMs * (isActive ? 1 : HEARTBEATS_PER_IDLE_PATH_CHECK);
  // With several paths, the missing heartbeats may have been sent on another one.
  const isLoss = peer.paths.length === 1 || silentMs > 1.5 * intervalMs;
  const from = state.nets[nic.net]!.members.find(({ node }) => node === peer.node);
  if (from && isLoss && silentMs < paceOf(env.cluster).outageMs) {
    noteLostFrames(context, nic, from.key, isActive ? gap : 1);
  }
}
