/** Defines what a NIC knows about one ping target. Each part is written only by the file that it names. */

import type { Ms } from '../../../base/time.js';
import type { Tally, WitnessKind } from '../../wire/link-probe.js';
import type { LossEstimate } from '../poller/loss-estimate.js';

export interface PingTargetTracker {
  /** Whether the target answers, by any kind of request (`contact.ts`). */
  contact: TargetContact;
  /** The echo requests (`pings.ts`). */
  pings: TargetPings;
  /** The ARP requests and neighbor solicitations (`probes.ts`). */
  probes: TargetProbes;
  /** During a loss test, whether the latest request of each kind was answered, and when any last was (`witness.ts`). */
  witness?: Partial<Record<WitnessKind, { isAnswered: boolean; answeredAt: Ms | null }>>;
  /** The measurement of loss and round-trip time (`target-loss.ts`). It is absent before the first request. */
  quality?: TargetQuality;
}

export interface TargetContact extends LossEstimate {
  /**
   * The last reply counts only in the phase `current`, to which every reply returns. It is `outdated` if the target has
   * fallen silent for another NIC since. A `dormant` target has been silent for so long that it is asked only rarely.
   */
  phase: 'current' | 'outdated' | 'dormant';
  /** The times of the first request, the latest request and the latest reply. */
  since: Ms;
  askedAt: Ms;
  answeredAt: Ms;
  /** The number of requests that have timed out since the last reply, and the time of the latest of them. */
  missed: number;
  missedAt?: Ms;
  /** The last time at which a request was withheld although the target was answering. */
  presumedAt?: Ms;
  /** The round-trip time of the latest timely reply. It is used only for status output. */
  roundTripMs?: Ms;
}

export interface TargetPings {
  /**
   * Unless the pings are `trusted`, the target is also asked by ARP or NDP. `ignored` counts the recent pings that it
   * ignored while it answered those. While it is distrusted, it owes that many replies in a row, and lost pings prove nothing.
   */
  trust: { is: 'trusted' | 'doubted'; ignored: number } | { is: 'distrusted'; owed: number };
  /** The end of the pause with which the distrust begins. */
  restUntil?: Ms;
  isPending?: true;
  /** Whether a ping has been answered, so that the kernel knows the target's MAC address, and since when it has asked. */
  isResolved?: true;
  resolvingSince?: Ms;
}

/**
 * How soon an ARP request or neighbor solicitation for a ping target is needed: once a second, with the polls, to decide
 * a suspicion, or to correct the target's ARP cache.
 */
export type RequestPace = 'idle' | 'steady' | 'urgent' | 'repair';

/** The sender address of such a request. `probes.ts` describes the choices. */
export type RequestSender = 'own' | 'none' | 'borrowed' | 'unowned';

export interface TargetProbes {
  /** A holder has an address to ping from. */
  role: { is: 'holder' } | AddresslessRole;
  /** The latest request. It is absent before the first. */
  last?: { at: Ms; sender?: RequestSender | undefined; isBroadcast?: boolean | undefined };
  /**
   * It is `doubted` if the target used to answer unicast, but its latest reply was to a broadcast. That reply may have come
   * from a switch with ARP suppression, so further ones do not count.
   */
  unicast?: 'answered' | 'doubted';
  /** Whether the target has answered a request from an address that no host has. */
  answersUnowned?: true;
}

export interface AddresslessRole {
  is: 'addressless';
  /** Whether unanswered requests count as evidence. They do not at first, because the network may drop them. */
  isSilenceEvidence: boolean;
  /** Whether this NIC asks rarely, because the target answers a holder. */
  followsHolder?: true;
  /** The pace of the request that waits for the target's next reply to that holder. */
  waitingPace?: RequestPace;
}

export interface TargetLatency {
  meanMs: Ms;
  jitterMs: Ms;
  leastMs: Ms;
  lastMs: Ms;
  at: Ms;
  /** The time since which every round trip has exceeded the limit. */
  slowSince: Ms | null;
  /** When one last did. */
  slowAt: Ms;
}

/** `probe` is an ARP request or a neighbor solicitation. */
export type RequestKind = 'echo' | 'train' | 'probe';

export interface Request {
  id: number;
  kind: RequestKind;
  at: Ms;
  isAnswered: boolean;
}

interface ProvenLoss {
  ratio: number;
  /** The time of the last loss that no rate limit explains, and the number of answers since then. */
  lostAt: Ms;
  cleanRun: number;
}

export interface TargetQuality {
  nextId: number;
  /** The requests whose time to be answered has not yet passed, oldest first. */
  open: Request[];
  /** The closed requests of the evidence window, in slices of time. */
  slices: { at: Ms; echo: Tally; probe: Tally }[];
  /** It counts a request as lost only while the loss is proven or the target is silent. */
  total: Tally;
  /** The number of closed requests in a row that were not answered. */
  lostRun: number;
  /** The start times of the last two such runs. */
  lossesAt: Ms[];
  /** It continues while `lossy` is set. */
  test: { since: Ms; trainDueAt: Ms; score: number; lossy: ProvenLoss | null } | null;
  pause: { until: Ms; forMs: Ms };
  latency: TargetLatency | null;
}
