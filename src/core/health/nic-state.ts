/** What the health stage remembers of the NICs and nets of this node, as plain data. */
import type { HearingEntry, Poll, TargetTestimony } from '../frame/poll-content.js';
import type { LagPort, Ms } from '../input.js';
import type { NicHealth, HealthReason } from '../status.js';

/** What one NIC heard of the long frames of one sender. */
export interface LongHeard {
  /** When it last heard one. */
  at: Ms;
  /** Of the newest that any NIC of this node heard. */
  sequence: number;
  /** Those that a sibling heard since this one last did. */
  missed: number;
}

export interface LongState {
  /** Turns in a row in which long frames passed both ways, as far as anybody could tell. */
  passed: number;
  of: Record<NicKey, LongHeard>;
  /** Own ones that no sibling heard, in a row, though one could. */
  unheard: number;
  /** The last one that it sent was heard by a sibling; null: there was none. */
  echoed: boolean | null;
  /** It passes small frames only: which way long ones fail, and by whom that is known. Null: nothing says so. */
  fails: { way: 'in' | 'out'; of: NicKey; frames: number } | null;
}

/** `alpha/eth0`: one NIC of the cluster. */
export type NicKey = string;

export type Link = 'unseen' | 'up' | 'down' | 'admin' | 'missing';

export interface Verdict {
  health: NicHealth;
  reason?: HealthReason;
  since: Ms;
  /** Order of health, best first: 0 up · 1 unproven · 2 one-way, isolated, split, small frames only or condemned only in name · 3 suspect · 4 down. */
  rank: number;
  /** Until then no switch *back* to this NIC, for it flaps. */
  holdUntil: Ms;
}

/** Random loss: of the last frames, and the slowly forgotten worst. */
export interface Loss {
  lossNow: number;
  lossHeld: number;
}

/** One direction between two NICs, seen at its end. */
export interface Heard extends Loss {
  at: Ms;
  sequence: number;
  round: number;
}

export interface TargetState extends Loss {
  /** First question. */
  since: Ms;
  askedAt: Ms;
  answeredAt: Ms;
  /** Of the newest answer that came in time; for status only. */
  roundTripMs?: Ms;
  /** Probes since the last answer that had their time and got none. */
  missed: number;
  /** Probed by ARP or neighbour discovery, for want of an address. */
  byProbe: boolean;
  /** Is silence to such probes evidence? Not before one was answered: they may be dropped on the way. */
  owesProbes: boolean;
  /** It did not answer an echo, and is probed as well until it does: it may have been told to answer none. */
  shunsEchoes: boolean;
}

export interface NicState {
  nic: string;
  key: NicKey;
  net: string;
  role: 'primary' | 'standby';
  link: Link;
  /** Last word of the lock-free poll; it is ahead of what an observation says. */
  polled: 'unknown' | 'up' | 'down' | 'admin';
  /** What the last observation said. */
  observed: 'unknown' | 'up' | 'down' | 'admin';
  ifindex: number;
  /** Heard somebody since its last carrier-up. */
  proven: boolean;
  /** Silence before it is evidence of nothing. */
  windowFrom: Ms;
  /** Frames came without a long pause since. */
  receivingSince: Ms;
  heardAnyAt: Ms;
  /** When it stopped being down; it is up again after frames were received on it for `upDelay`. */
  waitingSince: Ms;
  sequence: number;
  round: number;
  /** The last frame it sent, one character a byte, and what it says apart from rows and sessions. */
  sent: { text: string; poll: Poll } | null;
  hears: Record<NicKey, Heard>;
  /** As `NicStatus.polls`; for status only. Absent in the state of an older recording. */
  polls?: { heard: number; lost: number };
  /** Light polling: when the next frame of that NIC is overdue. */
  expects: Record<NicKey, Ms>;
  targets: Record<string, TargetState>;
  rxPackets: number;
  txPackets: number;
  rxLinkLocal: number;
  /** Its received count rose, link-local groups aside; seen at that reading. */
  movedAt: Ms;
  /** Its card updates the received count by a timer, so often. Absent: at once, as far as is known. */
  countPauseMs?: Ms;
  /** Frames were heard since, and the count did not rise yet. */
  uncountedSince?: Ms;
  /** When it went down, within `flapWindow`. */
  downs: Ms[];
  flapHoldMs: Ms;
  verdict: Verdict;
  readiness: string[];
  /** What long frames say of it. Absent: nothing yet. */
  long?: LongState;
  /** Of a bond or team, as last observed; null: it is none, or was not looked at yet. */
  ports: LagPort[] | null;
}

/** What a NIC of another node said last. */
export interface Report {
  at: Ms;
  target: TargetTestimony;
  lossPermille: number;
  /** What it said of whom, and when, the newest first; older words count for those whom newer ones had no room to name. */
  words: { at: Ms; heard: readonly HearingEntry[] }[];
}

export interface NetState {
  name: string;
  /** Own NICs in file order, the primary first. */
  nics: string[];
  /** All NICs of the net, over all nodes. */
  members: { node: string; nic: string; key: NicKey }[];
  polling: 'light' | 'full';
  poller: string;
  /** Own doubt lasts until then. */
  doubtUntil: Ms;
  /** A peer's doubt lasts until then. */
  askedUntil: Ms;
  /** Length of the next own doubt; doubles while doubts follow each other closely. */
  holdMs: Ms;
  leftFullAt: Ms;
  pollDueAt: Ms;
  checkDueAt: Ms;
  /** When its NICs try long frames next. */
  longDueAt?: Ms;
  /** A NIC waits for its up delay or there is something else to look at while polling is light. */
  unsettled: boolean;
  /** A target answered a probe: the net lets them through. */
  probesPass: boolean;
  reports: Record<NicKey, Report>;
  /** How each other node polled when it was last heard. One under light polling owes no frames at the full rate. */
  peers: Record<string, 'light' | 'full'>;
}
