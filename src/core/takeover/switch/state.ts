/** Defines the state of interface failover: what is known about each network of this node. The state is plain data. */

import type { Ms } from '../../../base/time.js';
import type { KernelNetworkChange } from '../../action.js';
import type { NicObservation } from '../../input.js';
import type { Cause } from '../../reporting/cause.js';
import type { NicHealth } from '../../status.js';
import { emptyNicConfig, type NicConfig } from '../nic-config/nic-config.js';

/**
 * A kernel change that is in progress for one network. With the kind `switch`, another interface becomes active. With
 * `mend`, the active interface stays the same, and missing or misplaced items are repaired.
 */
export interface PendingNetChange {
  kind: 'switch' | 'mend';
  from: string;
  to: string;
  cause: Cause;
  at: Ms;
  steps: KernelNetworkChange[];
  /** The addresses to announce once the change is done. */
  addresses: string[];
  /** The items that the interface `to` already had before the network moved to it. */
  residents: PreexistingNicConfigKeys;
  /** The ID of the operator request that waits for the outcome, or null if there is none. */
  operator: number | null;
  /** Whether the alarm that the change is overdue has been raised. */
  late: boolean;
}

/**
 * The first four fields are shared. Each of the others belongs to one mechanism, and only the file that it names writes
 * it, apart from `adoption.ts`, which fills in the previous daemon's values.
 */
export interface NetState {
  net: string;
  /** The interface that has, or should have, the network's addresses and routes. */
  active: string;
  /** Those addresses and routes. */
  nicConfig: NicConfig;
  /** Whether something has changed that has not been evaluated yet. */
  dirty: boolean;
  /** The result of the last evaluation (`interface-failover.ts`). */
  evaluation: NetEvaluation;
  /** The kernel change that is in progress or owed (`progress.ts`). */
  progress: NetProgress;
  /** What the finished changes have left behind (`net-change.ts`). */
  outcomes: NetChangeOutcomes;
  /** A link loss on the active interface (`link-loss.ts`). It is null once everything that went missing is dealt with. */
  linkLoss: LinkLoss | null;
  /** What the host's `ifdown` and `ifup` are doing (`host-scripts.ts`). */
  hostScripts: HostScriptsState;
  /** When the host began to configure the primary while the network is on a standby (`late-config.ts`). */
  configuredFrom: Ms | null;
  /** The changes that an administrator may have made on purpose (`learning.ts`). */
  learning: LearningState;
  /** The repairs of other programs' changes (`repair.ts`). */
  repairs: RepairState;
  /** The addresses that the configuration gives this node (`own-addresses.ts`). */
  ownAddresses: OwnAddressesState;
  /** The primary's MAC address, if it moves with the IP addresses (`mac-follow.ts`). */
  mac: MacFollowState;
  /** The routes that the kernel has rejected (`refused-routes.ts`). */
  refusedRoutes: RefusedRoute[];
  /** When to repeat duplicate address detection for IPv6 addresses that another host also used (`duplicate.ts`). */
  askAgainAt: Ms | null;
}

export interface NetEvaluation {
  /** The health and reason of the active interface. An empty string means that there was no verdict, or no reason. */
  health: NicHealth | '';
  reason: string;
  /** Whether the active interface has been seen working at some time since the daemon started. */
  wasUp: boolean;
  /** The cause of the last logged failover that was needed but could not be done, or null if none is needed. */
  refused: string | null;
  /** The reason why baton cannot manage this network at all, or null if it can. */
  unsuitable: string | null;
  /** The next time at which the network must be evaluated even without new input, or null if there is none. */
  lookAt: Ms | null;
}

export interface NetProgress {
  /** After a change, nothing is decided until the interfaces that it affected have been observed again. */
  phase: { is: 'idle' } | { is: 'changing'; change: PendingNetChange } | { is: 'observing'; nics: string[]; since: Ms };
  /**
   * The interface that must get the network's whole configuration regardless of its health, because a move to it was
   * interrupted or its hardware was replaced. It is null if there is none.
   */
  unfinished: string | null;
}

export interface NetChangeOutcomes {
  switches: number;
  /**
   * Whether an operator moved the network to its current interface, which it then leaves only for a failure. On the
   * primary, this lasts only as long as the loss that the operator has accepted.
   */
  manual: boolean;
  /** The items that the active interface already had before the network moved to it, if it is a standby. */
  residents: PreexistingNicConfigKeys;
  /** The target of a change that was not fully rolled back. Anything left on it was put there by baton. */
  leftOn: string | null;
  /** The earliest time to retry after a failed change that was not the standby interface's fault. */
  retryAt: Ms;
  retries: number;
}

/** The link returns at `backAt`. Its interface is then observed once more, before its routes are restored. */
export type LinkLoss = { is: 'down' } | { is: 'back' | 'observed'; backAt: Ms };

export interface HostScriptsState {
  /** The time since which the primary interface, while active, has lacked some of the network's permanent addresses. */
  strippedAt?: Ms;
  /** The addresses that baton last restored after something else removed them. */
  restored?: { at: Ms; addresses: string[] };
  /** Whether the primary interface was set down, in which case a network script may configure it again. */
  expectsIfup?: true;
}

export interface LearningState {
  /** The time since which each recorded address, route or other item has been missing from the active interface. */
  missingSince: Record<string, Ms>;
  /** The kinds of routes and devices on the active interface that a failover would not move, as last logged. */
  notMoved: string;
}

export interface RepairState {
  /** Whether all managed addresses have been on the active interface at some time since the daemon started. */
  wasComplete: boolean;
  /** The number of consecutive repairs without a quiet period between them. */
  times: number;
  lastAt: Ms;
  /** The time before which no further repair is made. */
  holdUntil: Ms;
  /** The time of the last removal of an idle interface's competing routes. */
  competingRemovedAt?: Ms;
  /** Set from when IPv6 is disabled on the active interface until its IPv6 addresses and routes are back. */
  lackedIpv6?: true;
}

export interface OwnAddressesState {
  /** The addresses that this daemon has added, because the host lacked them. */
  supplied?: string[];
  /** The probe for the addresses that the host lacked at startup. They are not added until it has ended. */
  probe?: { addresses: string[]; sent: number; dueAt: Ms };
  /** Maps each address for which another host has answered that probe to the host's MAC address. */
  taken?: Record<string, string>;
  /** The recent claims of other hosts, by address. */
  claims?: Record<string, { mac: string; reportAt: Ms; lastAt: Ms }>;
  /** The time since which the host has not provided an address that baton does not add. */
  lackingSince?: Ms;
  /** Whether baton has taken addresses off an interface that is no longer configured, and has yet to put them back. */
  areOwed?: true;
}

export interface MacFollowState {
  /** The original MAC address of each interface. */
  originals: Record<string, OriginalMac>;
  /** The interface failover that is waiting for its MAC address to be moved and tested, or null. */
  move: PendingMacMove | null;
  /** The MAC address that the last change gave the active interface, which counts until that has been observed. */
  lastSet: string | null;
}

export function initialNetState(net: string, active: string, now: Ms): NetState {
  return {
    net,
    active,
    nicConfig: emptyNicConfig(now),
    dirty: true,
    evaluation: { health: '', reason: '', wasUp: false, refused: null, unsuitable: null, lookAt: null },
    progress: { phase: { is: 'idle' }, unfinished: null },
    outcomes: {
      switches: 0,
      manual: false,
      residents: NO_PREEXISTING_NIC_CONFIG,
      leftOn: null,
      retryAt: 0,
      retries: 0,
    },
    linkLoss: null,
    hostScripts: {},
    configuredFrom: null,
    learning: { missingSince: {}, notMoved: '' },
    repairs: { wasComplete: false, times: 0, lastAt: 0, holdUntil: 0 },
    ownAddresses: {},
    mac: { originals: {}, move: null, lastSet: null },
    refusedRoutes: [],
    askAgainAt: null,
  };
}

/** Discards what the mechanisms knew about the interface that was active before a failover. */
export function forgetPreviousInterface(net: NetState): void {
  net.linkLoss = null;
  net.configuredFrom = null;
  net.hostScripts = net.hostScripts.expectsIfup ? { expectsIfup: true } : {};
  net.evaluation.refused = null;
}

export interface NetChangeRequest {
  kind: PendingNetChange['kind'];
  to: NicObservation;
  cause: Cause;
  nicConfig: NicConfig;
  evidence: Record<string, unknown>;
  operator: number | null;
  /**
   * The result of testing whether the primary's MAC can move with the IP addresses: `mac` if it can, and `plain` if the
   * standby must keep its own. It is absent while the result is not known.
   */
  mac?: 'mac' | 'plain';
}

/** An interface failover that is waiting for the primary's MAC address to be moved to the standby and tested. */
export interface PendingMacMove {
  request: Omit<NetChangeRequest, 'to'>;
  to: string;
  /** Whether the kernel has been asked to move or restore the MAC address and has not answered yet. */
  isMoving: boolean;
  movedAt: Ms;
  /** Whether the standby interface has been usable at some time since the MAC address was moved. */
  wasFit: boolean;
  /** The changes that restore all MAC addresses, in the order in which to apply them. */
  back: MacChange[];
  /** Whether the failover has been canceled and the MAC addresses are being restored. */
  isOff: boolean;
}

/** The original MAC address of an interface. `ifindex` distinguishes a replacement interface that has the same name. */
export interface OriginalMac {
  mac: string;
  ifindex: number;
}

export interface MacChange {
  nic: string;
  from: string;
  to: string;
}

export interface RefusedRoute {
  nic: string;
  /** The text of the route as it would be on the interface `nic`. */
  route: string;
  destination: string;
  why: string;
  /** The time before which the route is not retried. */
  until: Ms;
  times: number;
}

/**
 * The keys of the addresses, routes, neighbor entries and multicast groups that a standby interface had before a
 * network moved to it.
 */
export type PreexistingNicConfigKeys = Record<'addresses' | 'routes' | 'neighbours' | 'groups', string[]>;
export const NO_PREEXISTING_NIC_CONFIG: PreexistingNicConfigKeys = {
  addresses: [],
  routes: [],
  neighbours: [],
  groups: [],
};
