/** What every part of this stage is handed at each call: the state, the time, what other stages say, and where actions go. */
import type { Action } from '../action.js';
import type { Package } from '../config/cluster.js';
import type { Part } from '../frame/part.js';
import type { Verdict } from '../health/nic-state.js';
import type { Ms } from '../input.js';
import type { Document, Version } from '../membership/document.js';
import type { World } from '../world.js';
import type { TakeoverState } from './state.js';

/** What membership allows, as of this very step. */
export interface Mandate {
  /** Rule N3: packages that this node may serve, with their epoch. */
  may: Readonly<Record<string, Version>>;
  /** On this node's clock; null: no lease. */
  leaseEnd: Ms | null;
  document: Document | null;
  /** Rule K2: what is here stays without a lease, and `leaseEnd` is far away. */
  isKept?: boolean;
  /** Rule U1: this daemon asks for time to restart; until when it was given, null: not yet. Absent: it does not ask. */
  restart?: { until: Ms | null } | undefined;
  /** After `stop-asked`: nobody will take anything from here any more. */
  mayGo: boolean;
}

/** The other nodes. */
export interface Peers {
  /** Alive, and with a NIC of that net that works. */
  askable: (net: string) => string[];
  tell: (node: string, part: Part) => void;
  /** Whose NIC has that MAC, as far as it was heard polling. */
  nodeOf: (mac: string) => string | null;
  /** May one of them serve that package beside this node, as far as is known? */
  mayShare: (one: Package) => boolean;
}

/** What the local switch asks of the health stage. */
type Verdicts = (nic: string) => Verdict;

/** One call of the stage. */
export interface Context {
  readonly world: World;
  readonly state: TakeoverState;
  readonly now: Ms;
  readonly verdict: Verdicts;
  readonly mandate: Mandate;
  readonly peers: Peers;
  readonly out: Action[];
}
