/** Defines the content of a poll frame. The wire format is in `poll.ts`. */

import type { KeyReport } from './key-report.js';

/** The kinds of poll frame, in the order of their numbers on the wire. */
export const POLL_KINDS = ['poll', 'answer', 'full'] as const;
export const PING_TARGET_STATES = ['not-asked', 'answers', 'silent'] as const;

export type PollKind = (typeof POLL_KINDS)[number];

/** Whether a configured ping target answers through a NIC. */
export type PingTargetState = (typeof PING_TARGET_STATES)[number];

export interface PollSession {
  node: string;
  /** The ID of that node's daemon run, as 16 hex digits. */
  incarnation: string;
  /**
   * The highest sequence number that the sender's node has received from that run of the peer's daemon, or 0 if it has
   * received none.
   */
  heard: number;
}

export interface ConnectivityEntry {
  node: string;
  nic: string;
  /**
   * The whole milliseconds since a frame from that NIC was received. It is `AGE_NO_FRAME_RECEIVED` if that was too long ago or
   * never happened.
   */
  agoMs: number;
}

/**
 * One row of the connectivity matrix: the NICs from which one of the sender's NICs on this network did or did not
 * receive frames. The row implies nothing about NICs that it does not list.
 */
export interface ConnectivityRow {
  nic: string;
  target: PingTargetState;
  /** The worst random loss that this NIC sees from any single sender, in parts per thousand. */
  lossPermille: number;
  heard: ConnectivityEntry[];
}

/** What a node with `quorum: none` tells a peer that its heartbeats may not reach (rule O9). */
export interface NodePresence {
  /** Whether the node has not met its peer since its host booted. */
  isNewcomer: boolean;
  /** Whether the node is the coordinator, and has started a package. */
  isServing: boolean;
  /** Set if the node may be deaf (rule O12). Its heartbeats then stop once its neighbor entry for the peer expires. */
  receivesNothing?: true;
  /** Set if a client network is down on the node, or if its ping targets are silent (rule O12). */
  isCutOff?: true;
}

export interface PollFrame {
  /**
   * The kind of frame. `poll` is the routine frame, which a single NIC of each node sends, and `answer` is the unicast
   * reply of that node's other NICs. `full` is sent by every NIC while a failure is suspected.
   */
  kind: PollKind;
  /** Whether the sender's node suspects a failure and asks all nodes to poll from every NIC (full polling). */
  asks: boolean;
  /**
   * Whether the sending NIC is the one that sends its node's routine poll frames, so that receivers can expect its next
   * frame.
   */
  poller: boolean;
  /** Set if the sender understands link probes. Version 0.12.0 sends none to a peer without this flag. */
  takesProbes?: true;
  /** Absent if none of its facts holds. */
  presence?: NodePresence;
  node: string;
  nic: string;
  net: string;
  incarnation: string;
  sequence: number;
  round: number;
  keys: KeyReport;
  sessions: PollSession[];
  /** The rows of the connectivity matrix, starting with the sending NIC's own row. */
  rows: ConnectivityRow[];
}
