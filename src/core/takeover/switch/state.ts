/** Defines the state of interface failover: what is known about each network of this node. The state is plain data. */
import type { Cause } from '../../reporting/cause.js';
import type { KernelNetworkChange } from '../../action.js';
import type { Ms, NicObservation } from '../../input.js';
import type { NicHealth } from '../../status.js';
import { emptyNicConfig, type NicConfig } from '../nic-config.js';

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

export interface RepairBackOffState {
  /** The number of consecutive repairs without a quiet period between them. */
  times: number;
  lastAt: Ms;
  /** The time before which no further repair is made. */
  holdUntil: Ms;
}

export interface NetState {
  net: string;
  /** The interface that has, or should have, the network's addresses and routes. */
  active: string;
  portfolio: NicConfig;
  /** The items that the active interface already had before the network moved to it, if it is a standby. */
  residents: PreexistingNicConfigKeys;
  /**
   * Maps each recorded address, route or other item that is missing from the active interface to the time since which
   * it has been missing.
   */
  missingSince: Record<string, Ms>;
  /**
   * The state of a link loss on the active interface. `backAt` is the time at which the link returned, and `looked` is
   * whether the interface has been observed since. It is null once everything that went missing has been dealt with.
   */
  linkLost: { backAt: Ms | null; looked: boolean } | null;
  /**
   * The time at which the host began to configure the primary interface for the first time, while the network is on a
   * standby.
   */
  configuredFrom: Ms | null;
  /** The time since which the primary interface, while active, has lacked some of the network's permanent addresses. */
  strippedAt?: Ms;
  /** The addresses that baton last restored after something else removed them. */
  restored?: { at: Ms; addresses: string[] };
  /** The configured addresses that this daemon has added, because the host lacked them. */
  supplied?: string[];
  /** The probe for the configured addresses that the host lacked at startup. They are not added until it has ended. */
  probe?: { addresses: string[]; sent: number; dueAt: Ms };
  /** Maps each address for which another host has answered that probe to the host's MAC address. */
  taken?: Record<string, string>;
  /** The recent claims of other hosts to the configured addresses, by address. */
  claims?: Record<string, { mac: string; reportAt: Ms; lastAt: Ms }>;
  /** The time since which the host has not provided a configured address that baton does not add. */
  lackingSince?: Ms;
  /** Whether baton has taken addresses off an interface that is no longer configured, and has yet to put them back. */
  owesAddresses?: true;
  /** Whether the primary interface was set down, in which case a network script may configure it again. */
  expectsIfup?: true;
  change: PendingNetChange | null;
  /** The interfaces that a completed change affected and that have not been observed since. */
  unseen: string[];
  unseenSince: Ms;
  /**
   * The interface that must get the network's whole configuration regardless of its health, because a move to it was
   * interrupted or its hardware was replaced. It is null if there is none.
   */
  unfinished: string | null;
  /**
   * The original MAC address of each interface, recorded if the primary's MAC moves with the addresses in a failover
   * (`mac: follow`).
   */
  macs: Record<string, OriginalMac>;
  /** The interface failover that is waiting for its MAC address to be moved and tested (`mac: follow`), or null. */
  following: PendingMacMove | null;
  /**
   * The MAC address that the last change gave the active interface. It is kept until that interface has been observed,
   * and is null otherwise.
   */
  macSet: string | null;
  /**
   * Whether an operator moved the network to its current interface, which it then leaves only for a failure. On the
   * primary, this lasts only as long as the loss that the operator has accepted.
   */
  manual: boolean;
  switches: number;
  /**
   * The cause of the last logged failover that was needed but could not be done. It is null if there is no reason to
   * fail over.
   */
  refused: string | null;
  /** The reason why baton cannot manage this network at all, or null if it can. */
  unsuitable: string | null;
  /** The kinds of routes and devices on the active interface that a failover would not move, as last logged. */
  notMoved: string;
  repairs: RepairBackOffState;
  /**
   * The target interface of a change that failed halfway and was not fully rolled back. Anything left on it was put
   * there by baton, not by another program.
   */
  leftOn?: string | null;
  /** The earliest time to retry after a failed change that was not the standby interface's fault. */
  retryAt: Ms;
  retries: number;
  refusedRoutes: RefusedRoute[];
  /**
   * The time at which to repeat duplicate address detection for IPv6 addresses that another host also used. It is null
   * if there is no such address.
   */
  askAgainAt: Ms | null;
  /** Whether all managed addresses have been on the active interface at some time since the daemon started. */
  served: boolean;
  /** Whether the active interface has been seen working at some time since the daemon started. */
  wasUp: boolean;
  /** Whether an interface of the network has changed and the change has not been evaluated yet. */
  dirty: boolean;
  /**
   * The health and reason of the active interface at the last evaluation. An empty string means that there was no
   * verdict, or no reason.
   */
  health: NicHealth | '';
  reason: string;
  /** The next time at which the network must be evaluated even without new input, or null if there is none. */
  lookAt: Ms | null;
}

export function initialNetState(net: string, active: string, now: Ms): NetState {
  return {
    net,
    active,
    portfolio: emptyNicConfig(now),
    residents: NO_PREEXISTING_NIC_CONFIG,
    missingSince: {},
    linkLost: null,
    configuredFrom: null,
    change: null,
    unseen: [],
    unseenSince: 0,
    unfinished: null,
    macs: {},
    following: null,
    macSet: null,
    manual: false,
    switches: 0,
    refused: null,
    unsuitable: null,
    notMoved: '',
    repairs: { times: 0, lastAt: 0, holdUntil: 0 },
    retryAt: 0,
    retries: 0,
    refusedRoutes: [],
    askAgainAt: null,
    served: false,
    wasUp: false,
    dirty: true,
    health: '',
    reason: '',
    lookAt: null,
  };
}

export interface NetChangeRequest {
  kind: PendingNetChange['kind'];
  to: NicObservation;
  cause: Cause;
  portfolio: NicConfig;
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
