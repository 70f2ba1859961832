/** All that the health stage remembers, as plain data: of NICs and nets (`nic-state.ts`), of other nodes and the ways to them (`peer-state.ts`). */
import type { HealthDrop } from '../cause.js';
import type { Action } from '../action.js';
import type { World } from '../world.js';
import type { Ms } from '../input.js';
import type { Alarm, Decision } from '../status.js';
import type { ChecksState } from './check-state.js';
import type { KeyState, PathState, PeerSession, PeerState, SerialState } from './peer-state.js';
import type { NetState, NicKey, NicState } from './nic-state.js';

/** Long before everything: state must survive JSON, which knows no -Infinity. */
export const NEVER: Ms = -1e15;
/** Long after everything. */
export const FAR: Ms = 1e15;

/** Of one sending NIC, whichever of our NICs heard it. */
export interface Sender {
  /** A sequence, and since when it is known. */
  mark: number;
  markedAt: Ms;
  /** Frames up to this sequence are old news on every NIC. */
  settled: number;
  /** It is its node's poller. */
  poller: boolean;
  /** Its last frame was a light poll, so the next one is due. */
  polls: boolean;
}

export interface Sighting {
  at: Ms;
  nic: string;
  net: string;
  from: NicKey;
  fromNet: string;
  /** A target of its net answers there, as it says. */
  answers: boolean;
}

export interface HealthState {
  keys: KeyState;
  peers: Record<string, PeerState>;
  /** `beta/hb0` → the path to beta over net hb0. */
  paths: Record<string, PathState>;
  serial: SerialState;
  checks: ChecksState;
  /** What every beat says besides what this stage says: one character a byte. */
  words: { kind: number; text: string }[];
  /** Node → the sequence of beats to it when the cluster file last changed. Absent: it has not. */
  sequences?: Record<string, number>;
  /** A clean stop is under way. */
  stopping: boolean;
  /** Every beat says that this node stops on purpose. */
  leaving: boolean;
  beatDueAt: Ms;
  otherClusterAt: Ms;
  dropped: Record<string, number>;
  nets: Record<string, NetState>;
  nics: Record<string, NicState>;
  /** Every NIC of the cluster file → its net. */
  netOf: Record<NicKey, string>;
  /** NIC of another node → MAC under which it last polled. */
  macs: Record<NicKey, string>;
  sessions: Record<string, PeerSession>;
  /** Another machine of this node's name that lives. */
  double: { at: Ms; nic: string; mac: string; isSecond: boolean; defendedAt: Ms } | null;
  startedAt: Ms;
  senders: Record<NicKey, Sender>;
  cabling: Record<string, Sighting>;
  /** While there are sightings: what is found wrong, since when it is the same, and when to look again. */
  miscabled: { found: string; since: Ms; lookAt: Ms } | null;
  /** Family and table → the default routes there, since one was seen. */
  waysOut: Record<string, WayOut>;
  alarms: Record<string, Alarm>;
  /** The last verdicts, newest last. */
  decisions: Decision[];
  clusterTag: number;
  dueAt: Ms;
}

/** This stage at one moment, for whoever only looks. */
export interface Moment {
  readonly world: World;
  readonly state: HealthState;
  readonly now: Ms;
}

/** One step of this stage: what it asks for is put into `out`. */
export interface Context extends Moment {
  readonly out: Action[];
}

export function drop(state: HealthState, reason: HealthDrop): void {
  state.dropped[reason] = (state.dropped[reason] ?? 0) + 1;
}

const keysByNode = new Map<string, Map<string, NicKey>>();

/** The same text each time: one put together anew has to be looked up among all texts before it can serve as a key. */
export function nicKey(node: string, nic: string): NicKey {
  let keys = keysByNode.get(node);
  if (keys === undefined) keysByNode.set(node, (keys = new Map<string, NicKey>()));
  let key = keys.get(nic);
  if (key === undefined) keys.set(nic, (key = `${node}/${nic}`));
  return key;
}

/** Own NICs of a net that have carrier. */
export function carryingNics(state: HealthState, net: NetState): NicState[] {
  const carrying: NicState[] = [];
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    if (nic.link === 'up') carrying.push(nic);
  }
  return carrying;
}

export interface WayOut {
  /** The routers, as last seen. */
  via: string[];
  /** Since when nobody is reached by it; null: somebody may be. */
  since: Ms | null;
}
