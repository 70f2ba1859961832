/**
 * State of what is said to a net about addresses and what is asked of it: announcements, inquiries, rivals. Plain data.
 */
import type { Cause } from '../../cause.js';
import type { Ms } from '../../input.js';

/** One address that is being announced. */
export interface Burst {
  net: string;
  nic: string;
  /** Canonical text without prefix length. */
  address: string;
  /** The named cause of the move, for the journal. */
  cause: Cause;
  round: number;
  /** Frames of this round that are out: ARP has two forms. */
  form: number;
  dueAt: Ms;
  /** How many in all; a single one is a refresh, which is nothing new to tell. */
  rounds: number;
  /** Rises with each burst: of two that are equal otherwise the older goes first. */
  order: number;
}

/** By net and address: an address is announced from one NIC at a time. */
export type Bursts = Record<string, Burst>;
export interface AnnouncerState {
  bursts: Bursts;
  /** Net → moments of the latest frames, as many as its rate allows in a second. */
  sentAt: Record<string, Ms[]>;
  /** By net and address: when the last frame of it left. */
  lastAt: Record<string, Ms>;
  order: number;
  /** Not one frame before: the last ones were as many as leave at once. Absent: none were. */
  restUntil?: Ms;
  dropped: Record<string, number>;
}

export function startAnnouncer(): AnnouncerState {
  return { bursts: {}, sentAt: {}, lastAt: {}, order: 0, dropped: {} };
}

/** Where a net's round of refreshes stands. */
export interface Refresh {
  dueAt: Ms;
  /** How many of the running ones are behind it in this round. */
  next: number;
}

/** One address that is not confirmed. */
export interface Unconfirmed {
  package: string;
  /** When it was announced. */
  since: Ms;
  tries: number;
  askAt: Ms;
  /** MACs that answered instead. */
  others: string[];
}

export interface Round {
  token: number;
  until: Ms;
  waiting: string[];
  /** Somebody said what was seen, be it nothing. */
  isAnswered?: true;
}

export interface VerificationState {
  /** By address. */
  unconfirmed: Record<string, Unconfirmed>;
  /** Net → the inquiry under way. */
  rounds: Record<string, Round>;
  token: number;
}

export interface Inquest {
  node: string;
  token: number;
  addresses: string[];
  seen: { address: string; mac: string }[];
  endAt: Ms;
}

export interface InquestState {
  open: Inquest[];
  /** Net → moments of the latest probes, as many as its rate allows in a second. */
  probedAt: Record<string, Ms[]>;
}

export interface Rival {
  mac: string;
  lastAt: Ms;
  /** When the net was last told because of it. */
  toldAt: Ms;
  /** When the holder has its last word after a stranger's, should that say no more; null: no word is due. */
  lastWordDue: Ms | null;
  /** When it had it last; null: never. */
  lastWordAt: Ms | null;
}
