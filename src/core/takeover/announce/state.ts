/** Defines the state of address announcements, verification probes and address conflicts, as plain data. */

import type { Ms } from '../../../base/time.js';
import type { Cause } from '../../reporting/cause.js';

/** A burst of announcements for one address. */
export interface AnnouncementBurst {
  net: string;
  nic: string;
  /** The address in canonical form, without a prefix length. */
  address: string;
  /** The cause code of the move, for the event log. */
  cause: Cause;
  isPrecaution?: true;
  round: number;
  /**
   * The number of frames already sent in this round. An ARP announcement is sent twice per round, as a request and as a
   * reply.
   */
  form: number;
  dueAt: Ms;
  /** The total number of rounds. A burst with a single round is only a refresh, and is not logged. */
  rounds: number;
  /** A counter that increases with each burst, so that the older of two otherwise equal bursts goes first. */
  order: number;
}

/** The bursts in progress, keyed by network and address. An address is announced from only one NIC at a time. */
export type AnnouncementBursts = Record<string, AnnouncementBurst>;
export interface AnnouncerState {
  /** The last active port of each NIC that is on an active-backup bond. */
  activePorts?: Record<string, string>;
  /** The time of the last request of the reachability stage that has been followed. */
  repeatedAt?: Ms;
  bursts: AnnouncementBursts;
  /**
   * For each network, the send times of the latest announcement frames. As many are kept as the network's rate limit
   * allows per second.
   */
  sentAt: Record<string, Ms[]>;
  /** For each NIC, the send times of the latest ARP frames of any kind. */
  arpSentAt?: Record<string, Ms[]>;
  /** The time of the last frame for each network and address. */
  lastAt: Record<string, Ms>;
  order: number;
  /** The time before which no frame is sent, because the last batch reached the maximum size. It is absent if none has. */
  restUntil?: Ms;
  dropped: Record<string, number>;
}

export function initialAnnouncerState(): AnnouncerState {
  return { bursts: {}, sentAt: {}, lastAt: {}, order: 0, dropped: {} };
}

/** The progress of a network's cycle of periodic announcements. */
export interface PeriodicAnnouncementSchedule {
  dueAt: Ms;
  /** The index of the running address that is next in this cycle. */
  next: number;
}

/** An announced address that no peer has confirmed yet. */
export interface UnconfirmedAddress {
  package: string;
  /** The time at which the address was announced. */
  since: Ms;
  tries: number;
  askAt: Ms;
  /** The other MAC addresses that answered for it. */
  others: string[];
}

export interface AnnouncementVerificationRound {
  token: number;
  until: Ms;
  waiting: string[];
  /** Whether any peer has reported a result, even an empty one. */
  isAnswered?: true;
}

export interface AnnouncementVerificationState {
  /** The unconfirmed addresses, keyed by address. */
  unconfirmed: Record<string, UnconfirmedAddress>;
  /** The verification round in progress on each network. */
  rounds: Record<string, AnnouncementVerificationRound>;
  /** When the next request is due, or null if none is. It is stored so that an input need not look at every address. */
  askAt?: Ms | null;
  token: number;
}

export interface AddressProbeForPeer {
  node: string;
  token: number;
  addresses: string[];
  seen: { address: string; mac: string }[];
  endAt: Ms;
}

export interface AddressProbesForPeersState {
  open: AddressProbeForPeer[];
  /**
   * For each network, the send times of the latest probes. As many are kept as the network's rate limit allows per
   * second.
   */
  probedAt: Record<string, Ms[]>;
}

export interface AddressConflict {
  mac: string;
  /** Set once a host that is not a cluster node has claimed the address. */
  involvesForeignHost?: true;
  lastAt: Ms;
  /** The last time at which the address was announced because of this conflict. */
  toldAt: Ms;
  /**
   * The time at which the owner sends a final announcement if the conflicting host stays silent. It is null if none is
   * due.
   */
  lastWordDue: Ms | null;
  /** The time of the last final announcement, or null if there has been none. */
  lastWordAt: Ms | null;
}
