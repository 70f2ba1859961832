/**
 * Stores the reason for each package's placement in the cluster state. Reasons are committed with the placement, so
 * that every node can report them even after a restart or the loss of the deciding coordinator. Packages placed for the
 * same reason share one entry, because a lost node may have run hundreds.
 */

import type { Cluster } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { isListed } from '../../../base/lookup.js';
import { clusterStateBytesMax } from './cluster-state-size.js';
import type { ClusterState, Placement, PlacementReason } from './cluster-state.js';

const TEXT_MAX = 200;
/** The evidence for these moves ends when the package stops, so without its reason it would start again on the same node. */
const CAUSES_THAT_CONTINUE_A_MOVE: readonly string[] = ['probe-failed', 'moved-back', 'lossy-link', 'address-refused'];

const roomFor = memoizeByObject((cluster: Cluster) => clusterStateBytesMax(cluster));

/**
 * Returns the reasons for a package's placement, newest first. The last one explains why it moved to its node. The list
 * is empty if there was no room, or if the stored cluster state has no reasons.
 */
export function placementReasons({ placements, reasons = {} }: ClusterState, name: string): PlacementReason[] {
  return (placements[name]?.why ?? []).flatMap((key) => reasons[key] ?? []);
}

/** Returns `next` with reasons added for the placements that changed since `before`, as far as the size limit allows. */
export function withPlacementReasons(
  cluster: Cluster,
  before: ClusterState,
  next: ClusterState,
  given: Readonly<Record<string, PlacementReason>>,
): ClusterState {
  const changed = Object.keys(next.placements).filter((name) => next.placements[name] !== before.placements[name]);
  if (changed.length === 0) return next;
  const known = { ...before.reasons };
  const keyOf = reasonKeys(known);
  const placements = { ...next.placements };
  for (const name of changed) {
    const placement: Placement = { ...placements[name]! };
    delete placement.why;
    const { node } = placement;
    const former = before.placements[name];
    const reason = given[name];
    const arrivalReason = former?.node === node ? (former.why ?? []).slice(-1) : [];
    const why =
      reason === undefined
        ? arrivalReason
        : [...new Set([keyOf(toStoredReason(reason, former, placement)), ...arrivalReason])];
    placements[name] = why.length === 0 ? placement : { ...placement, why };
  }
  const whole = pruneUnusedReasons({ ...next, placements, reasons: known });
  if (fits(cluster, whole)) return whole;
  // If not all reasons fit, keep the newest, because operators ask about them most.
  const isMoving = (name: string): boolean => isStoppingForMove(whole, name);
  const keeping = (clusterState: ClusterState, isKept: (name: string) => boolean): ClusterState =>
    pruneUnusedReasons({ ...clusterState, placements: without(clusterState.placements, (name) => !isKept(name)) });
  const newest = keeping(whole, (name) => isListed(changed, name) || isMoving(name));
  if (fits(cluster, newest)) return newest;
  const brief = withoutTexts(newest, isMoving);
  if (fits(cluster, brief)) return brief;
  const least = keeping(brief, isMoving);
  return fits(cluster, least) ? least : keeping(whole, () => false);
}

function isStoppingForMove(clusterState: ClusterState, name: string): boolean {
  if (clusterState.placements[name]?.state !== 'halt') return false;
  return CAUSES_THAT_CONTINUE_A_MOVE.includes(placementReasons(clusterState, name)[0]?.cause ?? '');
}

/** Removes the texts from the reasons of the chosen packages, so that they can share their entries. */
function withoutTexts(clusterState: ClusterState, isChosen: (name: string) => boolean): ClusterState {
  const reasons = { ...clusterState.reasons };
  const keyOf = reasonKeys(reasons);
  const placements = { ...clusterState.placements };
  for (const name of Object.keys(placements).filter(isChosen)) {
    const why = placementReasons(clusterState, name).map((reason) => keyOf({ ...reason, text: '...' }));
    placements[name] = { ...placements[name]!, why };
  }
  return pruneUnusedReasons({ ...clusterState, placements, reasons });
}

function toStoredReason(
  { cause, text, isUnhurried }: PlacementReason,
  former: Placement | undefined,
  { node }: Placement,
): PlacementReason {
  const from = former?.node ?? null;
  const short = text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX - 3)}...` : text;
  return { cause, text: short, ...(from !== null && from !== node && { from }), ...(isUnhurried && { isUnhurried }) };
}

/** Returns a function that gives the key of a reason in `known`, and adds the reason under a free key if it is new. */
function reasonKeys(known: Record<string, PlacementReason>): (reason: PlacementReason) => string {
  const keys = new Map(Object.entries(known).map(([key, reason]) => [JSON.stringify(reason), key]));
  let free = 0;
  return (reason) => {
    const text = JSON.stringify(reason);
    const found = keys.get(text);
    if (found !== undefined) return found;
    while (String(free) in known) free++;
    known[free] = reason;
    keys.set(text, String(free));
    return String(free);
  };
}

/** Returns the cluster state without the reasons that no placement refers to. */
function pruneUnusedReasons({ reasons = {}, ...clusterState }: ClusterState): ClusterState {
  const named = new Set(Object.values(clusterState.placements).flatMap(({ why = [] }) => why));
  const kept = Object.entries(reasons).filter(([key]) => named.has(key));
  return kept.length === 0 ? clusterState : { ...clusterState, reasons: Object.fromEntries(kept) };
}

function without(
  placements: ClusterState['placements'],
  isLeftOut: (name: string) => boolean,
): ClusterState['placements'] {
  return Object.fromEntries(
    Object.entries(placements).map(([name, { why, ...placement }]) => [
      name,
      why === undefined || isLeftOut(name) ? placement : { ...placement, why },
    ]),
  );
}

/**
 * Returns whether the cluster state fits the size that fixed storage areas were created for. Locks are not counted,
 * because they have a separate reserve.
 */
function fits(cluster: Cluster, clusterState: ClusterState): boolean {
  const overrides = { ...clusterState.orders, locks: undefined };
  return JSON.stringify({ ...clusterState, orders: overrides }).length <= roomFor(cluster);
}
