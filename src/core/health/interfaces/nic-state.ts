/** Defines the health stage's state for this node's NICs and networks, as plain data. */

import type { Hold } from '../../../base/avoidance.js';
import type { Ms } from '../../../base/time.js';
import type { LagPort } from '../../input.js';
import type { StandbyFault } from '../../reporting/status-details.js';
import type { NicHealth, HealthReason } from '../../status.js';
import type { ConnectivityEntry, PollFrame, PingTargetState } from '../../wire/poll-content.js';
import type { BondState } from '../bonds/state.js';
import type { LossEstimate } from '../poller/loss-estimate.js';
import type { PingTargetTracker } from '../targets/target-state.js';
import type { PacketSample } from './packet-rate.js';

/** Identifies one NIC in the cluster, such as `alpha/eth0`. */
export type NicKey = string;

export type LinkState = 'unseen' | 'up' | 'down' | 'admin' | 'missing';

export interface NicHealthVerdict {
  health: NicHealth;
  reason?: HealthReason;
  since: Ms;
  /**
   * The health as a rank, where lower is better: 0 is up, 1 is up but has not yet received a test frame, 2 is up with a
   * defect (one-way, isolated, split, lossy, impaired, small frames only, or a failure that is only reported), 3 is suspect and 4 is
   * down.
   */
  rank: number;
  /** The hold on failback to this NIC because it is flapping. */
  flap?: Hold;
  loss?: LossVerdict;
}

/** It is set once a NIC has been left for its loss. Addresses fail back to the NIC only when its hold has ended. */
export type LossVerdict =
  /** `cleaner` lists the local NICs to which the addresses should move now. */
  | { state: 'lossy'; cleaner: string[] }
  /** Nothing is known against this NIC, and the move is to show whether it is at fault. */
  | { state: 'standby-test'; to: string }
  | { state: 'held'; hold: Hold };

/** The receiving NIC's record of the poll frames from one sender. */
export interface PollReceptionFromSender extends LossEstimate {
  at: Ms;
  /** The arrival of the latest poll that was not a unicast answer. */
  multicastAt?: Ms;
  sequence: number;
  round: number;
}

export interface KnownHosts {
  /** The hosts, in the order in which they are asked next. Only those from the kernel's neighbor table have a `mac`. */
  hosts: { address: string; mac?: string }[];
  /** The address of the host that the NIC heard last. */
  lastHeard?: string;
  /** The number of requests since the suspicion began. It is null until the table has been read for this suspicion. */
  asked: number | null;
  askAt: Ms;
}

/** The kinds of evidence that reopen a verdict. */
export type NewEvidence = 'target-answers' | 'target-answers-elsewhere' | 'heard-again';

export interface NicState {
  nic: string;
  key: NicKey;
  net: string;
  role: 'primary' | 'standby';
  link: LinkState;
  /** The latest link state from baton's direct polling of the carrier, which is more current than netlink notifications. */
  polled: 'unknown' | 'up' | 'down' | 'admin';
  /** The link state in the latest netlink observation. */
  observed: 'unknown' | 'up' | 'down' | 'admin';
  ifindex: number;
  /** Whether the NIC has received a poll frame since its carrier last came up. */
  proven: boolean;
  /** The start of the evidence window. Silence before this time proves nothing. */
  windowFrom: Ms;
  /** The time since which frames have arrived without a long pause. */
  receivingSince: Ms;
  heardAnyAt: Ms;
  /** The time at which the NIC stopped being down. It counts as up once it has received frames for `upDelay`. */
  waitingSince: Ms;
  sequence: number;
  round: number;
  /**
   * The last test frame that the NIC sent, both as text with one character per byte and decoded. The decoded form omits
   * the connectivity rows and the list of peer sessions.
   */
  sent: { text: string; poll: PollFrame } | null;
  hears: Record<NicKey, PollReceptionFromSender>;
  /**
   * The numbers of test frames received and lost, used only for status output (`NicStatus.polls`). They are absent in
   * state that an older version recorded.
   */
  polls?: { heard: number; lost: number };
  /** The time at which each sender's next test frame is overdue, during normal, slow polling (light polling). */
  expects: Record<NicKey, Ms>;
  targets: Record<string, PingTargetTracker>;
  /** The times of the latest rate-limited requests to the ping targets, and of the next one at the idle pace. */
  targetRequests?: { sentAt: Ms[]; idleDueAt: Ms };
  rxPackets: number;
  txPackets: number;
  rxLinkLocal: number;
  /** The readings from which `packet-rate.ts` derives the rates, oldest first. */
  packetSamples?: PacketSample[];
  /** The time of the last reading in which the receive counter had risen, not counting link-local multicast frames. */
  movedAt: Ms;
  /**
   * The interval at which the NIC updates its receive counter. It is absent if the counter appears to update
   * immediately.
   */
  countPauseMs?: Ms;
  /** The time since which frames have been received without the receive counter rising. */
  uncountedSince?: Ms;
  /** The last time at which the NIC, while it missed its polls, received a frame from a host outside the cluster. */
  hostHeardAt?: Ms;
  /** Set if another NIC heard such a host while this one received nothing. From `provenAt` on, it counts as cut off. */
  missedHost?: { heardAt: Ms; provenAt: Ms | null };
  /** The hosts that the NIC can ask whether it works. It is present only while the NIC misses its polls. */
  knownHosts?: KnownHosts;
  /** The times at which the NIC went down within `flapWindow`. */
  downs: Ms[];
  verdict: NicHealthVerdict;
  /** Set while evidence contradicts the verdict (`new-evidence.ts`). During the hold, it does not reopen the verdict again. */
  reopened?: { by: NewEvidence; hold: Hold };
  readiness: StandbyFault[];
  /** The time at which the carrier last came up. */
  linkAt?: Ms;
  /** The last observed ports of a bond or team. It is null for other NICs and before the first observation. */
  ports: LagPort[] | null;
  /** The tests of those ports. It is absent for a team, and with `bondPorts: ignore`. */
  bond?: BondState;
}

export type BondedNic = NicState & { bond: BondState };

export function isBonded(nic: NicState): nic is BondedNic {
  return nic.bond !== undefined;
}

/** The latest connectivity report from a NIC of another node. */
export interface PeerNicReport {
  at: Ms;
  target: PingTargetState;
  lossPermille: number;
  /**
   * The reported connectivity entries with their arrival times, newest first. Older entries remain valid for the NICs
   * that newer reports had no room to list.
   */
  entries: { at: Ms; heard: readonly ConnectivityEntry[] }[];
}

export interface NetState {
  name: string;
  /** The local NICs on this network in configuration order, with the primary first. */
  nics: string[];
  /** All NICs on this network, across all nodes. */
  members: { node: string; nic: string; key: NicKey }[];
  polling: 'light' | 'full';
  poller: string;
  /** The time until which all NICs are tested at the fast rate (full polling) because this node suspects a fault. */
  doubtUntil: Ms;
  /** The time until which all NICs are tested at the fast rate (full polling) because a peer has asked for it. */
  askedUntil: Ms;
  /**
   * How long fast testing (full polling) will last the next time that this node suspects a fault. It doubles while
   * suspicions follow each other closely.
   */
  holdMs: Ms;
  leftFullAt: Ms;
  pollDueAt: Ms;
  checkDueAt: Ms;
  /**
   * Whether the network must be evaluated although no fault is suspected, for example because a NIC is waiting for its
   * up delay.
   */
  unsettled: boolean;
  /** Whether a ping target has answered an ARP or NDP probe, which shows that the network lets such probes through. */
  probesPass: boolean;
  /** The MAC address of each ping target. It is absent until one is known. */
  targetMacs?: Record<string, string>;
  reports: Record<NicKey, PeerNicReport>;
  /**
   * The rate at which each peer was last seen sending test frames: `light` is the normal, slow rate, and `full` the
   * fast rate. A peer at the slow rate is not expected to send at the fast one.
   */
  peers: Record<string, 'light' | 'full'>;
  /** The latest unbroken run of each NIC's multicast poll frames that this node has sent or received. */
  multicasts?: Record<NicKey, { since: Ms; at: Ms }>;
  /** The end of the full polling that an operator has asked for. */
  testedUntil?: Ms;
  /** When each peer last heard a host while it missed its polls, and since when the network looks split (`split-net.ts`). */
  split?: { hostHeardAt: Record<string, Ms>; since: Ms | null };
}
