/**
 * Handles a NIC through which polls pass, while both the UDP heartbeats and the clients' TCP handshakes fail. Wrong
 * checksums and a firewall look the same, and a standby has no address with which to show the difference, so it is tried:
 *
 *   reported ──a standby is up──▶ trying ──TCP or UDP passes──▶ the first NIC is impaired
 *                                    └────nothing passes─────▶ returning ──▶ tried, until the heartbeats pass again
 */

import { backOffDelayMs } from '../../../base/back-off.js';
import { NEVER } from '../../../base/time.js';
import { NO_ADDRESS } from '../../wire/heartbeat-frame.js';
import type { HeartbeatPathState } from '../heartbeats/peer-state.js';
import { receivesPollFrames } from '../heartbeats/sign-of-life.js';
import type { NetState } from '../interfaces/nic-state.js';
import { bridgedNetConfig, bridgedNetName } from '../poller/bridged.js';
import type { HealthContextWithoutActions } from '../state.js';
import { nicQualityOf, qualityOf } from './access.js';
import { hasAddresses } from './load.js';
import { FIRST_HOLD_MS, LONGEST_HOLD_MS, paceOf } from './pace.js';
import type { Handshakes, NetQuality, TransportFault } from './state.js';

/** The time that the standby gets, in samples. */
const STANDBY_TEST_SAMPLES = 12;

/** Records what the reachability stage has counted of this node's clients, by configured network. */
export function setHandshakes({ env, state }: HealthContextWithoutActions, byNet: Record<string, Handshakes>): void {
  const handshakes: Record<string, Handshakes> = {};
  for (const [name, result] of Object.entries(byNet)) {
    const net = bridgedNetName(env, name);
    if (handshakes[net] !== 'pass') handshakes[net] = result;
  }
  qualityOf(state).handshakes = handshakes;
}

function udpPaths({ env, state }: HealthContextWithoutActions, net: string): HeartbeatPathState[] {
  return Object.values(state.paths).filter(
    (path) => path.kind !== 'serial' && path.from !== NO_ADDRESS && bridgedNetName(env, path.net) === net,
  );
}

/** Returns a heartbeat path that used to work, if none works on the network although that peer's polls still arrive. */
export function findBlockedPath(context: HealthContextWithoutActions, net: string): HeartbeatPathState | undefined {
  const paths = udpPaths(context, bridgedNetName(context.env, net));
  if (paths.some(({ state }) => state === 'up')) return undefined;
  return paths.find(
    ({ usable, echoedAt, peer }) =>
      usable &&
      echoedAt !== NEVER &&
      context.state.peers[peer]!.health !== 'left' &&
      receivesPollFrames(context, peer, net),
  );
}

function carriesHeartbeats(context: HealthContextWithoutActions, net: NetState, name: string): boolean {
  return udpPaths(context, net.name).some((it) => it.nic === name && it.state === 'up' && it.echoedAt > it.locatedAt);
}

/** Updates `transportFault` of the network, and `transportFailedAt` of its NICs. */
export function reviewTransport(context: HealthContextWithoutActions, net: NetState, quality: NetQuality): void {
  const { env, state, now } = context;
  expireTransportFailures(context, net, quality);
  const handshakes = state.quality?.handshakes?.[net.name];
  if (quality.transportFault === undefined) {
    const path = handshakes === 'fail' ? findBlockedPath(context, net.name) : undefined;
    if (path === undefined || state.nics[path.nic]!.verdict.health !== 'up') return;
    quality.transportFault = { nic: path.nic, peer: path.peer, phase: 'reported', since: now, standby: null };
  }
  const fault = quality.transportFault;
  const next = net.nics.includes(fault.nic) ? nextPhase(context, net, quality, fault) : null;
  if (next === null) return void delete quality.transportFault;
  if (next !== fault.phase) Object.assign(fault, { phase: next, since: now });
  if (next === 'trying' || next === 'returning') {
    quality.wanted.watch = Math.max(quality.wanted.watch, now + 2 * paceOf(env.cluster).sampleMs);
  }
}

/** Returns null if the fault has ended, or has been located. */
function nextPhase(
  context: HealthContextWithoutActions,
  net: NetState,
  quality: NetQuality,
  fault: TransportFault,
): TransportFault['phase'] | null {
  const { env, state, now } = context;
  const handshakes = state.quality?.handshakes?.[net.name];
  const isOverdue = now - fault.since >= STANDBY_TEST_SAMPLES * paceOf(env.cluster).sampleMs;
  const passes = (name: string): boolean =>
    carriesHeartbeats(context, net, name) || (handshakes === 'pass' && hasAddresses(env, name));
  switch (fault.phase) {
    case 'reported':
      if (handshakes !== 'fail' || findBlockedPath(context, net.name) === undefined) return null;
      fault.standby = chooseStandby(context, net, fault.nic);
      return fault.standby === null ? 'reported' : 'trying';
    case 'trying':
      if (passes(fault.nic)) return null;
      if (!passes(fault.standby!)) return isOverdue ? 'returning' : 'trying';
      nicQualityOf(quality, fault.nic).transportFailedAt = now;
      return null;
    case 'returning':
      return hasAddresses(env, fault.nic) || isOverdue ? 'tried' : 'returning';
    case 'tried':
      return findBlockedPath(context, net.name) === undefined ? null : 'tried';
  }
}

function chooseStandby({ env, state }: HealthContextWithoutActions, net: NetState, active: string): string | null {
  if (bridgedNetConfig(env, net.name).quality?.reportOnly) return null;
  const parts = env.self.nets.filter(({ primary, standby }) => primary === active || standby.includes(active));
  const others = parts.flatMap(({ primary, standby }) => [primary, ...standby]).filter((name) => name !== active);
  return others.find((name) => state.nics[name]!.verdict.rank === 0) ?? null;
}

/** Only traffic can show a repair, so the finding lapses after a time that doubles with each relapse. */
function expireTransportFailures(context: HealthContextWithoutActions, net: NetState, quality: NetQuality): void {
  for (const [name, own] of Object.entries(quality.nics)) {
    if (own.transportFailedAt === undefined) continue;
    const lapsesAt =
      own.transportFailedAt + backOffDelayMs(own.avoidance.hold.times - 1, FIRST_HOLD_MS, LONGEST_HOLD_MS);
    if (context.now >= lapsesAt || carriesHeartbeats(context, net, name)) delete own.transportFailedAt;
  }
}

/** Returns the NIC to which the addresses on `name` should move for the test of the standby, or to undo it. */
export function standbyTestDestination({ transportFault: fault }: NetQuality, name: string): string | null {
  if (fault?.phase === 'trying' && fault.nic === name) return fault.standby;
  return fault?.phase === 'returning' && fault.standby === name ? fault.nic : null;
}

/** Returns the local NICs through which heartbeats pass. */
export function nicsCarryingTransport(context: HealthContextWithoutActions, net: NetState): string[] {
  const { state } = context;
  return net.nics.flatMap((name) => (carriesHeartbeats(context, net, name) ? state.nics[name]!.key : []));
}
