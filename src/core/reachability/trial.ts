/**
 * Tracks the trial that follows an optional move. The old node served at least some clients, so during the trial the new
 * node has to show that it does too, and nobody has to confirm that it does not. A node that fails its trial is avoided.
 */

import { nextHold } from '../../base/avoidance.js';
import type { Package } from '../../base/cluster.js';
import { NEVER, type Ms } from '../../base/time.js';
import { storedClusterState, placementReasons } from '../membership/membership.js';
import { necessityOfMove, whatStillAnswers } from './move-necessity.js';
import type { PortState } from './port-state.js';
import { COMPARISON_MS, type PackageReachability, type ReachabilityContext } from './state.js';

/** The avoidance of a node doubles up to this many `movesWindow`s, because each move to it interrupts the service. */
const LONGEST_WINDOWS = 128;

export function avoidNode(known: PackageReachability, { movesWindowMs }: Package, node: string, now: Ms): void {
  known.holds[node] = nextHold(known.holds[node], now, movesWindowMs, LONGEST_WINDOWS * movesWindowMs);
}

/** It must be called after `trackActivePlacement`, and before the facts of the round replace those of the old node. */
export function trackTrial({ state, membership, now }: ReachabilityContext, pkg: Package): void {
  const known = state.packages[pkg.name]!;
  const { trial, facts, active, changedAt } = known;
  const clusterState = storedClusterState(membership);
  const node = clusterState?.placements[pkg.name]?.node ?? null;
  if (facts.failingOn !== null) trial.answered = whatStillAnswers(known);
  if (active !== null && now - changedAt >= COMPARISON_MS) trial.from = null;
  if (clusterState === null || node === trial.placedOn) return;
  const left = trial.placedOn;
  const { cause = '', from } = placementReasons(clusterState, pkg.name).at(-1) ?? {};
  if (left !== null && trial.from !== null && cause === 'moved-back') {
    avoidNode(known, pkg, left, now);
    trial.undoneOn = left;
  }
  const wasFailing = left !== null && facts.failedOn.at(-1) === left;
  const isOptional = necessityOfMove(cause, wasFailing ? trial.answered : 'everything') === 'optional';
  trial.from = isOptional && from === left ? left : null;
  trial.placedOn = node;
  if (trial.from === null) return;
  // A failure from an earlier visit outlasts its repair if the old node has counted no client since.
  for (const port of Object.values(known.clients.ports)) if (port.failure?.node === node) port.failure = null;
}

/** Returns whether the port is on trial, and had clients so recently that its silence is hardly a refusal on purpose. */
export function isExpectedInTrial({ trial, changedAt }: PackageReachability, port: PortState): boolean {
  if (trial.from === null) return false;
  const { servedAt, wasBusy } = port.counts;
  return servedAt === NEVER ? port.isProven && changedAt - port.usedAt < COMPARISON_MS : wasBusy;
}
