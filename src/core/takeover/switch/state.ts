/** State of the local switch: what is known of each net of this node. Plain data. */
import type { Cause } from '../../cause.js';
import type { Step } from '../../action.js';
import type { Ms, NicObservation } from '../../input.js';
import type { NicHealth } from '../../status.js';
import { emptyPortfolio, type Portfolio } from '../portfolio.js';

/** `switch`: another NIC becomes the active one. `mend`: it stays, and what is missing or astray is put right. */
export interface Change {
  kind: 'switch' | 'mend';
  from: string;
  to: string;
  cause: Cause;
  at: Ms;
  steps: Step[];
  /** Addresses to announce once it is done. */
  addresses: string[];
  /** Of `to`. */
  residents: Residents;
  /** The operator who waits for the outcome. */
  operator: number | null;
  /** Has its lateness been told? */
  late: boolean;
}

export interface Mending {
  /** In a row, without a quiet time between. */
  times: number;
  lastAt: Ms;
  /** Not again before. */
  holdUntil: Ms;
}

export interface NetState {
  net: string;
  /** NIC that has, or should have, the portfolio. */
  active: string;
  portfolio: Portfolio;
  /** Of the active NIC, if that is a standby. */
  residents: Residents;
  /** Thing of the portfolio → since when it is missing on the active NIC. */
  missingSince: Record<string, Ms>;
  /**
   * The active NIC lost its link; `backAt`: since when it has that again; `looked`: it was looked at since. Null: what is missing since
   * was settled.
   */
  linkLost: { backAt: Ms | null; looked: boolean } | null;
  /** Away from home: since when the host's own configuration comes to the primary for the first time. */
  configuredFrom: Ms | null;
  change: Change | null;
  /** A change is done, and these NICs were not looked at since. */
  unseen: string[];
  unseenSince: Ms;
  /** NIC that must get the whole portfolio whatever the health: a plan to it was cut short, or it is a new card. */
  unfinished: string | null;
  /** `mac: follow`: the cards' own MACs. */
  macs: Record<string, CardMac>;
  /** `mac: follow`: a switch that waits for its MAC. */
  following: Following | null;
  /** MAC that the last change gave the active NIC, until that was looked at; null: none. */
  macSet: string | null;
  /** The operator put it where it is: no switch back by itself. */
  manual: boolean;
  switches: number;
  /** The last refusal journalled, null if there is no reason to switch. */
  refused: string | null;
  /** Why this net is not served at all. */
  unsuitable: string | null;
  /** What is on the active NIC and does not move, as last named. */
  notMoved: string;
  mending: Mending;
  /** NIC to which a change failed half-way, and was not taken back whole: what lies there is baton's own doing. */
  leftOn?: string | null;
  /** After a failure that was not the standby's. */
  retryAt: Ms;
  retries: number;
  refusedRoutes: RefusedRoute[];
  /** When to ask again for IPv6 addresses that another machine had, too; null: there is none. */
  askAgainAt: Ms | null;
  /** All defended addresses were on the active NIC at some moment of this run. */
  served: boolean;
  /** The active NIC was seen working at some moment of this run. */
  wasUp: boolean;
  /** A NIC of the net changed and that was not looked into yet. */
  dirty: boolean;
  /** Verdict of the active NIC at the last look; empty texts: there was none, or no reason. */
  health: NicHealth | '';
  reason: string;
  /** When time alone may change something; null: never. */
  lookAt: Ms | null;
}

export function startNet(net: string, active: string, now: Ms): NetState {
  return {
    net,
    active,
    portfolio: emptyPortfolio(now),
    residents: NO_RESIDENTS,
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
    mending: { times: 0, lastAt: 0, holdUntil: 0 },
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

export interface Wish {
  kind: Change['kind'];
  to: NicObservation;
  cause: Cause;
  portfolio: Portfolio;
  evidence: Record<string, unknown>;
  operator: number | null;
  /** `mac: follow`: may the MAC move? Absent: not known yet. */
  mac?: 'mac' | 'plain';
}

/** A switch that waits for its MAC. */
export interface Following {
  wish: Omit<Wish, 'to'>;
  to: string;
  /** The kernel was asked to move the MAC, or to put it back, and has not answered yet. */
  isMoving: boolean;
  movedAt: Ms;
  /** The standby was fit at some moment since. */
  wasFit: boolean;
  /** What puts all MACs back, in this order. */
  back: MacChange[];
  /** They are being put back: the switch is off. */
  isOff: boolean;
}

/** A card's own MAC. `ifindex` tells a new card of the same name. */
export interface CardMac {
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
  /** As it would be there. */
  route: string;
  destination: string;
  why: string;
  /** Not again before. */
  until: Ms;
  times: number;
}

/** By their keys. */
export type Residents = Record<'addresses' | 'routes' | 'neighbours' | 'groups', string[]>;
export const NO_RESIDENTS: Residents = { addresses: [], routes: [], neighbours: [], groups: [] };
