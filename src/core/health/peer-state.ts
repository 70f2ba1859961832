/** What the health stage remembers of other nodes, and of the ways to them, as plain data. */
import type { Ms } from '../input.js';
import type { KeyId } from '../frame/seal.js';
import type { PeerHealth } from '../status.js';

/** The own clock was ahead of the peer's by at most `aheadMs`, and at least by that less the round trip. */
export interface ClockSample {
  at: Ms;
  aheadMs: Ms;
  roundTripMs: Ms;
}

/** Of one peer. */
export interface ClockState {
  saidAt: Ms;
  /** The newest time of its clock, in microseconds, and when it was heard. */
  heard: { time: number; at: Ms } | null;
  /** The best of each span, oldest first. */
  samples: ClockSample[];
  /** The newest, without the allowance for clocks that differ which a sample has; for status only. */
  roundTripMs?: Ms;
}

/** Numbers of a rising sequence that were seen: the highest, and which of the 64 up to it; bit i of `low` is highest − i, of `high` highest − 32 − i. */
export interface Seen64 {
  highest: number;
  low: number;
  high: number;
}

export interface PeerSession {
  /** Incarnation that proved itself by naming ours; '' before. */
  accepted: string;
  /** Incarnation that it claims and that we name, so that it can prove itself; '' if there is none. */
  claimed: string;
  /** The highest sequences of our beats to it and of our frames when that claim was first seen. */
  claimedFrom: { beat: number; frame: number };
  /** The highest sequence in frames of `accepted`, and of `claimed`, that were heard. */
  heard: number;
  claimedHeard: number;
  /** As `claimedFrom`, of `accepted`: who was replaced and names later ones lives beside it. */
  acceptedFrom: { beat: number; frame: number };
  /** Last word of `accepted`. */
  wordAt: Ms;
  /** It has named something that was sent after the present claim: it lives, and so does who claims to be it. */
  livesBeside: boolean;
  retired: string[];
  /** Another machine of that name which lives, and is refused; as its last polling frame said. */
  copy: { at: Ms; nic: string; mac: string } | null;
  /** What `heard` was when, and before that. */
  mark: number;
  markedAt: Ms;
  settled: number;
}

/** This end of the serial line. */
export interface SerialState {
  /** The device is open. */
  isUp: boolean;
  /** Why not; '' if it is. */
  text: string;
  /** When it has had its share of the line for what was sent. */
  freeAt: Ms;
  /** When a beat of this daemon's own came back over it. */
  ownAt: Ms;
}

/** One net, or serial line, over which heartbeats to one peer can travel. */
export interface PathState {
  peer: string;
  net: string;
  kind: 'private' | 'public' | 'serial';
  /** Own address and the peer's, of one family; '' over a serial line. */
  from: string;
  to: string;
  /** Own NIC that has the address now; '' if none has, and over a serial line. */
  nic: string;
  /** Since when it is that one. */
  locatedAt: Ms;
  /** That NIC has carrier; the line's device is open. */
  usable: boolean;
  /** Sequences of the peer's that came over it. */
  seen: Seen64;
  heardAt: Ms;
  /** Silence before it is evidence of nothing. */
  silentFrom: Ms;
  /** When the peer last heard us over it, as it says. */
  echoedAt: Ms;
  /** It carries no heartbeats now but a standing check, which is due then. */
  checkDueAt: Ms;
  state: 'up' | 'down';
  since: Ms;
}

export interface PeerState {
  node: string;
  health: PeerHealth | 'unheard';
  since: Ms;
  heardAt: Ms;
  /** Silence before it is evidence of nothing. */
  silentFrom: Ms;
  /** Since when its polling frames come in and its heartbeats do not; null: that is not so. */
  onlyFramesFrom: Ms | null;
  /** When the next beat is due. */
  dueAt: Ms;
  /** Of the last beat to it. */
  sequence: number;
  /** Sequences of its beats that were admitted, whichever path they took. */
  seen: Seen64;
  paths: string[];
  hasPrivate: boolean;
  /** As `silentFrom`, over private paths. */
  privateSilentFrom: Ms;
  /** Private paths were heard without a pause since. */
  privateRunFrom: Ms;
  /** Since when the private paths are silent here; null: they are not. */
  reroutedAt: Ms | null;
  /** The journal has it. */
  rerouteTold: boolean;
  /** It says that its private paths to us are silent. */
  asksReroute: boolean;
  /** When it was last asked to prove a new incarnation. */
  challengedAt: Ms;
  /** Net → places of its NICs of that net in `nics`. */
  nets: Record<string, number[]>;
  /** Its NICs in file order as it last said, one number each; -1: not said yet. */
  nics: number[];
  nicCount: number;
  /** Net → when a target last answered it there, as it says. */
  targetAt: Record<string, Ms>;
  /** Bad seals under its name in a row, and the last of them. */
  badSeals: number;
  badSealAt: Ms;
  otherFileAt: Ms;
  /** Cluster keys that it takes, as it last said, the newest last; none: it has not said yet. */
  keys: KeyId[];
  keysSince: Ms;
  /** As `KeyState.settled`, of it. */
  keysSettled: boolean;
  /** Its last message, admitted or not; '' before the first. */
  sealedWith: KeyId;
  clock: ClockState;
}

export interface KeyState {
  /** What the key file holds, the newest last, and since when. */
  file: KeyId[];
  since: Ms;
  /** Of those, the ones that are in use: without the older one once that is given up. */
  taken: KeyId[];
  /** Every node of the cluster file takes the newest. */
  settled: boolean;
  /** Since when the older one may be given up; null: it may not. */
  readySince: Ms | null;
  /** Keys that are out of the file → until when they are taken all the same. */
  leaving: Record<KeyId, Ms>;
  /** What is wrong with the key file. */
  trouble: string | null;
  reviewAt: Ms;
}
