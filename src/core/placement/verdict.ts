/** What is decided of one package, and what that is decided from. */
import type { PlacementAlarm, PlacementCause } from '../cause.js';
import type { Package } from '../config/cluster.js';
import type { Orders } from '../membership/document.js';
import { netsOf, type Placements } from './candidate.js';
import * as group from './group.js';
import type { Picture } from './state.js';

export type Cause = PlacementCause;

/** `why`: in words, for people. */
export type Verdict = { cause: Cause; why: string[]; alarm?: PlacementAlarm } & (
  | { to: 'node'; node: string }
  | { to: 'rest' }
  /** As it stands in the document. */
  | { to: 'as-is' }
);

/** Causes of which `movesMax` are allowed in `movesWindow`. */
const BY_ITSELF: readonly Cause[] = [
  'node-lost',
  'node-left',
  'net-down',
  'check-failed',
  'program-failed',
  'not-started',
  'cannot-store',
  'no-answer',
  'loses-lease',
  'failback',
  'gives-way',
  'rallies',
];

export function countsAsMove(cause: Cause): boolean {
  return BY_ITSELF.includes(cause);
}

/** What an operator wants, and not what a node is found to be. */
const ASKED: readonly Cause[] = [
  'operator',
  'node-halted',
  'node-removed',
  'cluster-halted',
  'package-halted',
  'disabled',
];

export function isAsked(cause: Cause): boolean {
  return ASKED.includes(cause);
}

export interface Case {
  picture: Picture;
  orders: Orders;
  placements: Placements;
  candidate: Package;
  yields: Record<string, group.Yield>;
  /** Where it may be: its nodes, or the one on which what it depends on runs. */
  allowed: string[];
}

export function goesByItself({ candidate, orders }: Case): boolean {
  return group.goesByItself(candidate, orders);
}

/** `spare`: so many moves must be left after this one. */
export function movedTooOften(
  { memory, now }: Picture,
  { name, movesMax, movesWindowMs }: Package,
  spare = 0,
): boolean {
  const lately = (memory.moves[name] ?? []).filter((at) => now - at < movesWindowMs).length;
  return lately >= Math.max(movesMax - spare, 1);
}

export function tooOften({ name, movesMax, movesWindowMs }: Package): string {
  return `it was moved ${movesMax} times within ${Math.round(movesWindowMs / 1000)} s; to move it all the same: baton package move ${name}`;
}

export function isSteady(picture: Picture, candidate: Package, node: string): boolean {
  return netsOf(candidate).every((net) => picture.nodes[node]?.steady.includes(net) === true);
}
