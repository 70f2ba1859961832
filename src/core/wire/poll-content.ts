/** What a poll frame says; how it lies on the wire is in `poll.ts`. */
import type { KeyWord } from './key-word.js';

/** In the order of their numbers on the wire. */
export const KINDS = ['poll', 'answer', 'full'] as const;
export const TARGETS = ['not-asked', 'answers', 'silent'] as const;

export type PollKind = (typeof KINDS)[number];

/** Does a configured target answer through that NIC? */
export type TargetTestimony = (typeof TARGETS)[number];

export interface Session {
  node: string;
  /** 16 hex digits. */
  incarnation: string;
  /** The highest sequence in any frame of that incarnation that the sender's node heard; 0: none. */
  heard: number;
}

export interface HearingEntry {
  node: string;
  nic: string;
  /** Whole milliseconds since a frame of that NIC was heard; NOT_HEARD: not for longer, or never. */
  agoMs: number;
}

/** What one NIC of the sender's node on this net says: whom it heard and whom it did not. Whom no entry names, it says nothing about. */
export interface HearingRow {
  nic: string;
  target: TargetTestimony;
  /** Worst random loss that it sees from any one sender. */
  lossPermille: number;
  heard: HearingEntry[];
}

export interface Poll {
  /** `poll`: light polling. `answer`: to the local poller, unicast. `full`: full polling. */
  kind: PollKind;
  /** The sender's node is in doubt and wants full polling of everybody. */
  asks: boolean;
  /** The sending NIC is its node's poller, so its next frame can be counted on. */
  poller: boolean;
  node: string;
  nic: string;
  net: string;
  incarnation: string;
  sequence: number;
  round: number;
  keys: KeyWord;
  sessions: Session[];
  /** The sending NIC's own row first. */
  rows: HearingRow[];
}
