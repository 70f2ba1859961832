/**
 * Lists the reasons why the coordinator places a package on a node, or leaves it where it is. A cause exists only by
 * having an entry here, and code that selects a class of causes reads a trait instead of listing them. `leaving.ts` has
 * the policy by which each cause chooses a destination.
 */

import type { MoveOrder } from '../request.js';

export interface CauseTraits {
  /**
   * A `planned` move results from an operator command, an orderly stop or the configuration file. A `for-another` move
   * is made for the benefit of another package.
   */
  kind: 'planned' | 'for-another' | 'failure';
  /** It can take a package from one node to another. */
  isMove: boolean;
  /**
   * The limits on automatic moves that apply. Each level includes the ones above it.
   * - `count`: the move counts toward `movesMax`.
   * - `limit`: it is a failover, which `stopAfterMoves` can forbid.
   * - `node`, `service`: it is delayed by the back-off for that kind of failure.
   */
  damping?: 'count' | 'limit' | 'node' | 'service';
  /** It comes from an operator's command rather than from a node's observed state. */
  isCommand?: true;
  /** The move leaves a working node, and can therefore take its time. */
  isRelayed?: true;
  /** The move is undone if clients cannot reach the package afterwards. */
  isReversible?: true;
  /** The move leaves a node that serves some clients, always or only if a port answers, so it is followed by a trial. */
  optional?: 'always' | 'if-answering';
  /** The move waits for subscribed programs, which are warned with this order. */
  order?: MoveOrder;
  /** A package that does not run for this cause is kept from running by an operator. */
  isHeld?: true;
  /** No failover waits for the package to stop, so a healthy unit may take its time (rule R8). */
  isUnhurried?: true;
}

export const PLACEMENT_CAUSES = {
  operator: {
    kind: 'planned',
    isMove: true,
    isCommand: true,
    isRelayed: true,
    isReversible: true,
    order: 'package-move',
    isUnhurried: true,
  },
  'node-halted': {
    kind: 'planned',
    isMove: true,
    isCommand: true,
    isRelayed: true,
    isReversible: true,
    order: 'node-halt',
    isUnhurried: true,
  },
  'node-removed': { kind: 'planned', isMove: true, isCommand: true, isUnhurried: true },
  'node-leaving': { kind: 'planned', isMove: true, isRelayed: true, order: 'stop', isUnhurried: true },
  'node-left': { kind: 'planned', isMove: true, damping: 'limit' },
  failback: {
    kind: 'planned',
    isMove: true,
    damping: 'count',
    isRelayed: true,
    isReversible: true,
    optional: 'always',
    order: 'failback',
    isUnhurried: true,
  },
  /** The package's node loses frames on a client network, and another node does not. */
  'lossy-link': { kind: 'planned', isMove: true, isRelayed: true, isReversible: true, optional: 'always' },
  /** An operator has locked the package or its node. */
  locked: { kind: 'planned', isMove: true, isHeld: true, isUnhurried: true },

  follows: { kind: 'for-another', isMove: true, isUnhurried: true },
  /** The package moves away so that another package, which is down, can run on its node. */
  'gives-way': { kind: 'for-another', isMove: true, damping: 'service' },
  /** The package moves so that the packages that depend on it can run too. */
  rallies: { kind: 'for-another', isMove: true, damping: 'service' },

  'node-lost': { kind: 'failure', isMove: true, damping: 'node' },
  /** The node sends heartbeats, but does not answer the coordinator, which ends its lease. */
  'no-answer': { kind: 'failure', isMove: true, damping: 'node' },
  /** The node sends heartbeats, but cannot write to its disk, which ends its lease. */
  'cannot-store': { kind: 'failure', isMove: true, damping: 'node' },
  'net-down': { kind: 'failure', isMove: true, damping: 'node' },
  /** The package's node keeps losing its lease. */
  'loses-lease': { kind: 'failure', isMove: true, damping: 'service' },
  /** One of the package's health checks fails on its node and passes on another. */
  'check-failed': { kind: 'failure', isMove: true, damping: 'service' },
  /** One of the package's programs failed to start, stop or keep running on its node. */
  'program-failed': { kind: 'failure', isMove: true, damping: 'service' },
  'not-started': { kind: 'failure', isMove: true, damping: 'service' },
  /** Clients cannot reach the package: at any time (`probe-failed`), or directly after a planned move (`moved-back`). */
  'probe-failed': { kind: 'failure', isMove: true, damping: 'service', optional: 'if-answering' },
  /** IPv6 is disabled on the package's node, so its kernel refuses one of the virtual IPs. */
  'address-refused': { kind: 'failure', isMove: true, optional: 'always' },
  'moved-back': { kind: 'failure', isMove: true },

  'first-placement': { kind: 'planned', isMove: false },
  'never-placed': { kind: 'planned', isMove: false },
  settled: { kind: 'planned', isMove: false },
  resumed: { kind: 'planned', isMove: false },
  'cluster-halted': { kind: 'planned', isMove: false, isCommand: true, isHeld: true, isUnhurried: true },
  'package-halted': { kind: 'planned', isMove: false, isCommand: true, isHeld: true, isUnhurried: true },
  disabled: { kind: 'planned', isMove: false, isCommand: true, isUnhurried: true },
  /** The cluster is in maintenance after `baton cluster halt --keep-packages`, so the package stays where it is. */
  kept: { kind: 'planned', isMove: false, isHeld: true },
  'depends-on': { kind: 'for-another', isMove: false },
  /** Some resource of the package is not confirmed to be stopped on its node. */
  unclean: { kind: 'failure', isMove: false },
} satisfies Record<string, CauseTraits>;

export type PlacementCause = keyof typeof PLACEMENT_CAUSES;

const UNKNOWN_CAUSE: CauseTraits = { kind: 'failure', isMove: true };

/** Returns the traits of a cause. An unknown cause, from another version of baton, counts as a failure. */
export function causeTraits(cause: string): CauseTraits {
  return Object.hasOwn(PLACEMENT_CAUSES, cause) ? PLACEMENT_CAUSES[cause as PlacementCause] : UNKNOWN_CAUSE;
}

/** Returns whether a verdict or a stored reason lets the package's healthy units take their time to stop (rule R8). */
export function isUnhurriedStop({ cause, isUnhurried }: { cause: string; isUnhurried?: true }): boolean {
  return isUnhurried ?? causeTraits(cause).isUnhurried ?? false;
}

export function causesWhere(matches: (traits: CauseTraits) => boolean): PlacementCause[] {
  return (Object.keys(PLACEMENT_CAUSES) as PlacementCause[]).filter((cause) => matches(PLACEMENT_CAUSES[cause]));
}
