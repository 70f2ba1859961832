/** Owns what a node with `quorum: none` has concluded about its peer's absence and its own isolation. */

import type { Ms } from '../../../base/time.js';
import { ISOLATION } from '../../wire/health-flags.js';

/** After a repair, a ping target can answer a second before the peer's heartbeats arrive. Such replies must not count. */
const TARGET_STEADY_MS: Ms = 2000;

interface Isolation {
  /** A value of `ISOLATION`. */
  degree: number;
  /** The time since which a ping target has answered without a break, or null if none answers. */
  targetSince: Ms | null;
  hasReachedTargetAlone: boolean;
  /** The last time at which the absent peer may have attracted this node's clients. */
  contestedAt?: Ms;
  /** The last time at which the peer's reports showed that it alone is cut off from the clients. */
  peerCutOffAt?: Ms;
}

export interface SoloState {
  /** Set while this node knows that its peer is gone and that it is not cut off (rule O1). */
  isLastNode?: true;
  /** The time since which this node has received poll frames, but no heartbeats, from a peer that returns (rules O1, O9). */
  peerReturningSince?: Ms;
  /** Present while `onTargetLoss: keep` is in effect (rules O11 and O12). */
  isolation?: Readonly<Isolation>;
}

/** The signals that this node receives at one moment. */
interface Connectivity {
  hearsPeer: boolean;
  reachesTarget: boolean;
  /** Whether anything arrives from the peer, a ping target or a client. */
  receives: boolean;
  /** Whether only the peer's poll frames arrive, and they say that it serves. */
  isPeerServingUnheard: boolean;
  hasSameTermAsPeer: boolean;
  isCoordinator: boolean;
}

export function initialSolo(): SoloState {
  return {};
}

export function becameLastNode(solo: SoloState): void {
  solo.isLastNode = true;
}

export function peerCameOnline(solo: SoloState): void {
  delete solo.isLastNode;
}

export function beginWaitForReturningPeer(solo: SoloState, now: Ms): void {
  solo.peerReturningSince ??= now;
}

export function endWaitForReturningPeer(solo: SoloState): void {
  delete solo.peerReturningSince;
}

/** Rule O11: updates the degree of isolation. It is `ISOLATION.none` exactly while a ping target answers steadily. */
export function observeConnectivity(solo: SoloState, seen: Connectivity, now: Ms): void {
  const { hearsPeer, reachesTarget, receives } = seen;
  solo.isolation ??= { degree: ISOLATION.noTarget, targetSince: null, hasReachedTargetAlone: false };
  const own: Isolation = solo.isolation;

  const hasReconnected = (reachesTarget && own.targetSince === null) || (receives && own.degree === ISOLATION.noFrames);
  if (hearsPeer || !seen.isCoordinator) delete own.contestedAt;
  else if (hasReconnected || seen.isPeerServingUnheard) own.contestedAt = now;

  own.targetSince = reachesTarget ? (own.targetSince ?? now) : null;
  const isTargetSteady = now - (own.targetSince ?? now) >= TARGET_STEADY_MS;
  if (isTargetSteady && solo.isLastNode) own.hasReachedTargetAlone = true;
  else if (hearsPeer && seen.hasSameTermAsPeer) own.hasReachedTargetAlone = false;

  if (isTargetSteady) own.degree = ISOLATION.none;
  else if (!receives) own.degree = ISOLATION.noFrames;
  else own.degree = own.hasReachedTargetAlone ? ISOLATION.lostTarget : ISOLATION.noTarget;
}

export function peerReportedCutOff(solo: SoloState, now: Ms): void {
  if (solo.isolation) solo.isolation = { ...solo.isolation, peerCutOffAt: now };
}

export function stopTrackingIsolation(solo: SoloState): void {
  if (solo.isolation) delete solo.isolation;
}
