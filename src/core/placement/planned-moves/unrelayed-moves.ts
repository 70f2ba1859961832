/** Tells the operator which moves of a request were not relayed, because the test of their path failed. */
import { findPackage } from '../../base/lookup.js';
import { lastRelayPathFailure } from '../../membership/moves/relay-paths.js';
import type { OperatorRequestTask, PlacementStageContext } from '../state.js';

/** Returns one sentence for each reason, because a path affects many packages at once. */
export function describeUnrelayedMoves(
  { env, membership }: PlacementStageContext,
  { targets, awaits, since }: OperatorRequestTask,
): string[] {
  const failures = [...Object.keys(targets), ...awaits].flatMap((name) => {
    const pkg = findPackage(env.cluster, name);
    // The result of the previous move, in the other direction, may still be repeated.
    const to = membership.record.document?.placements[name]?.node;
    return (pkg && lastRelayPathFailure(membership.relays, pkg, { to, since })?.failure) ?? [];
  });
  return [...new Set(failures)].map((failure) => `The move was not relayed or drained, because ${failure}`);
}
