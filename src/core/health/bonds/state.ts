/** Defines what a NIC knows about the ports of its bond. Each VLAN of a bond has its own record, because a switch port can lack one VLAN. */

import type { Hold } from '../../../base/avoidance.js';
import { isRoutedNet } from '../../../base/configured/routed.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { LagPort } from '../../input.js';
import type { BondObservation } from '../../io/bond-io.js';
import type { PortVerdict } from '../../reporting/bond-status.js';

/** `outside` is an LACP port that has a carrier, but is not part of the aggregate. */
export type PortRole = LagPort['state'] | 'outside';

export interface PortState {
  name: string;
  role: PortRole;
  roleSince: Ms;
  /** Set if the port's previous role was `active`. */
  wasActive?: true;
  /** Only `port-verdict.ts` writes the verdict, and the finding that will replace it if it lasts. */
  verdict: PortVerdict;
  pending?: { finding: PortVerdict; since: Ms };
  /** What the port has received since it became a backup (`backup-ports.ts`). */
  reception?: BackupReception;
}

export interface BackupReception {
  /** The latest poll from each NIC of this node, including the bond itself. */
  local: Record<string, { round: number; at: Ms }>;
  /** The time of the latest poll that the bond did not send itself. */
  otherAt: Ms;
  /** The time of the latest poll from a peer that the active port hears too. */
  sharedAt?: Ms;
  /** The latest unbroken run of polls in which other nodes said that a ping target answers them. */
  targetReports?: { since: Ms; at: Ms };
  /** Set once the port has missed polls. */
  hasBeenSilent?: true;
}

/** The evidence is dated in the rounds of this node, so that a stall of the daemon does not make it old. */
export interface MemberPollsState {
  round: number;
  dueAt: Ms;
  sentAt?: Ms;
  /** For each local member, the last round in which it received anything, and in which a peer reported its polls. */
  receivedIn: Record<string, number>;
  reportedIn: Record<string, number>;
  /** The other bonds, by their `NicKey`. */
  senders: Record<string, MemberPollSender>;
}

export interface MemberPollSender {
  node: string;
  nic: string;
  incarnation: string;
  theirRound: number;
  heardIn: number;
  members: number[];
  proven: number[];
  isClean?: boolean;
  /** The arrival of the latest poll, if that says that its node serves and reaches a ping target. */
  servingAt?: Ms;
  /** For each of its members and each group address, when the latest poll arrived, and on which local member. */
  flows: Record<number, Record<string, { heardIn: number; port: string }>>;
}

export interface MemberPingsState {
  dueAt: Ms;
  /** The target to which `runs` refers, and the member that pinged it last. */
  target?: string;
  lastPort?: string;
  /** The members that a peer reported when the last ping was considered. */
  reported?: string[];
  /** The last time at which a member was answered after a few lost pings, which is no sign of a dead member. */
  strayLossAt?: Ms;
  open?: { port: string; target: string; sequence: number };
  /** For each member, the number of its latest pings that have all had the same result. */
  runs: Record<string, { isAnswered: boolean; length: number }>;
}

/** `split`: the ports began to disagree when the target fell silent. `answers-elsewhere`: the target is known to work. */
export type SteeringGrounds = 'split' | 'answers-elsewhere';

export interface SteeringAttempt {
  from: string;
  to: string;
  startedAt: Ms;
  grounds: SteeringGrounds;
}

export interface BondState {
  observed: BondObservation;
  /** The ports in the order of their names. */
  ports: PortState[];
  /** The ports whose switch ports are known to pass this node's polls between them. An isolated port never does. */
  pollsPass: Record<string, true>;
  /** The ports that receive the peers' polls but not the bond's own, as a card does that discards its own source address. */
  hearsOnlyPeers?: Record<string, true>;
  /** For each ping target, the LACP members through which it has ever answered. */
  reachedThrough?: Record<string, Record<string, true>>;
  /** The tests of an LACP bond (`member-polls.ts`, `member-pings.ts`). */
  polls?: MemberPollsState;
  pings?: MemberPingsState;
  /** The running attempt to steer to a backup port, and the last one that did not help (`steering.ts`). */
  attempt?: SteeringAttempt;
  failedAttempt?: SteeringAttempt & { hold: Hold };
}

export function findPort({ ports }: BondState, name: string): PortState | undefined {
  return ports.find((port) => port.name === name);
}

export function portsInRole({ ports }: BondState, role: PortRole): PortState[] {
  return ports.filter((port) => port.role === role);
}

/** No failover waits for the polls of LACP members, so a round of them lasts at least this long. */
export const MEMBER_ROUND_MS: Ms = 400;

/** Returns whether frames can test the ports. If they cannot, baton knows only what the kernel reports. */
export function canTestPorts({ cluster }: NodeEnvironment, net: string, { observed }: BondState): boolean {
  return !observed.isUntestable && !isRoutedNet(cluster, net);
}
