/**
 * Replaces the health stage in membership tests. Heartbeats travel over the simulated network, and a peer's health
 * depends only on how long it has been silent.
 */
import type { Action } from '../../../src/core/action.js';
import type { HeartbeatPart } from '../../../src/core/wire/part.js';
import type { NodePresence } from '../../../src/core/wire/poll-content.js';
import type { ClientReachability } from '../../../src/core/health/targets/reach.js';
import type { Ms } from '../../../src/core/input.js';
import type { PeerHealth } from '../../../src/core/status.js';
import type { NodeEnvironment } from '../../../src/core/environment.js';

export interface FakePeer {
  health: PeerHealth | 'unheard';
  since: Ms;
  heardAt: Ms;
  incarnation: string;
  otherFileAt?: Ms;
}

export interface FakeHealth {
  peers: Record<string, FakePeer>;
  words: readonly HeartbeatPart[];
  spokeAt: Record<string, Ms>;
  reaches: boolean | null;
  /** The time of the latest reply from a ping target. */
  targetRepliedAt?: Ms;
  /** Whether poll frames from the other nodes arrive. */
  frames?: boolean;
  presence?: NodePresence;
  /** How well any node reaches the clients. The default is `'well'`. */
  reach?: ClientReachability;
  send(to: string, parts: readonly HeartbeatPart[]): void;
}

export function sendToPeer(
  _env: NodeEnvironment,
  state: FakeHealth,
  now: Ms,
  node: string,
  parts: readonly HeartbeatPart[],
  _out: Action[],
): void {
  state.spokeAt[node] = now;
  state.send(node, [...state.words, ...parts]);
}

export function reachesPingTarget(_env: NodeEnvironment, state: FakeHealth): boolean | null {
  return state.reaches;
}

export function hasTargetRepliedSince(state: FakeHealth, since: Ms): boolean {
  return (state.targetRepliedAt ?? -Infinity) > since;
}

export function clientLinkSince(): number {
  return -Infinity;
}

export function hasLinkTowardTargets(): boolean {
  return true;
}

/** Returns whether poll frames arrive from a peer whose heartbeats are missing. */
export function isAliveWithoutHeartbeats(_env: NodeEnvironment, state: FakeHealth, node: string): boolean {
  return state.frames === true && state.peers[node]?.health !== 'alive';
}

export function clientAccess(): 'unproven' {
  return 'unproven';
}

export function peerReachesNoTarget(): boolean {
  return false;
}

/** The poll frames of these tests are those of a peer that reports nothing about itself. */
export function peerPresence(): NodePresence {
  return { isNewcomer: false, isServing: false };
}

export function setOwnPresence(state: FakeHealth, presence: NodePresence): void {
  state.presence = presence;
}

export function clientReachability(_env: NodeEnvironment, state: FakeHealth): ClientReachability {
  return state.reach ?? 'well';
}

export function setRecurringParts(state: FakeHealth, parts: readonly HeartbeatPart[]): void {
  state.words = parts;
}

export function peerInfo(state: FakeHealth, node: string): Required<FakePeer> {
  const unheard = {
    health: 'unheard',
    since: 0,
    heardAt: -1e15,
    otherFileAt: -1e15,
    incarnation: '',
    left: false,
  } as const;
  return { ...unheard, ...state.peers[node] };
}

/** Always returns false, because simulated machines are never cloned. */
export function isLaterClone(): boolean {
  return false;
}
