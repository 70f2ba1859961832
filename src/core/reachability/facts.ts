/** Follows a package's reachability across its moves, for the placement stage. */
import { isHeld, nextHold } from '../avoidance.js';
import type { Ms } from '../input.js';
import { clusterState, placementReasons, type MembershipState } from '../membership/member.js';
import { isUndecided, type JudgedProbe } from './finding.js';
import type { ProbedPackage } from './plan.js';
import type { ReachabilityContext, ReachabilityFacts } from './state.js';

/** A command does not wait longer than this for a first attempt, which the rate limits delay in a large cluster. */
const FIRST_ATTEMPT_WAIT_MS: Ms = 2000;
/** The avoidance of a node doubles up to this many `movesWindow`s, because each failback to it interrupts the service. */
const LONGEST_WINDOWS = 128;
/** The back-off has reached its limit after this many moves. */
const FAILED_NODES_KEPT = 8;

export const NO_FACTS: ReachabilityFacts = {
  failingOn: null,
  lostPorts: [],
  missingListeners: {},
  servedOn: null,
  isVerifying: false,
  failedOn: [],
  avoided: [],
};

/** A dependent package stops before its group can move, and its failure must remain the reason for that move. */
function isStoppedForDependency(membership: MembershipState, name: string): boolean {
  const document = clusterState(membership);
  return document?.placements[name]?.state === 'halt' && placementReasons(document, name)[0]?.cause === 'depends-on';
}

export function nextFacts(
  { state, membership, now }: ReachabilityContext,
  { pkg, probes }: ProbedPackage,
  judged: readonly JudgedProbe[],
): ReachabilityFacts {
  const known = state.packages[pkg.name]!;
  const { active } = known;
  let { servedOn, failedOn } = known.facts;
  const resets = clusterState(membership)?.orders.packages[pkg.name]?.resets ?? 0;
  if (resets !== known.resets) {
    Object.assign(known, { resets, holds: {} });
    failedOn = [];
  }
  const failingOn = isStoppedForDependency(membership, pkg.name)
    ? known.facts.failingOn
    : (judged.find(({ result }) => result === 'fails')?.active ?? null);
  if (failingOn !== null) {
    if (servedOn === failingOn) servedOn = null;
    if (failedOn.at(-1) !== failingOn) failedOn = [...failedOn, failingOn].slice(-FAILED_NODES_KEPT);
  } else if (active?.relay === null && !judged.some(isUndecided)) {
    servedOn = active.node;
    if (known.finding.state === 'reachable') {
      // A fault that followed the package to this node says nothing against the other nodes.
      for (const node of failedOn.includes(servedOn) ? [] : new Set(failedOn))
        known.holds[node] = nextHold(known.holds[node], now, pkg.movesWindowMs, LONGEST_WINDOWS * pkg.movesWindowMs);
      delete known.holds[servedOn];
      failedOn = [];
    }
  }
  const isAwaited = ({ result, probe }: JudgedProbe): boolean =>
    result === 'suspect' ||
    (result === 'pending' &&
      now - known.changedAt < FIRST_ATTEMPT_WAIT_MS + ('timeoutMs' in probe ? probe.timeoutMs : 0));
  // A drain without connections ends at once, but any other may take too long to wait for.
  const isRelayEnding =
    active?.relay === 'forwarding' || (active?.relay === 'draining' && now - known.changedAt < 1000);
  const isVerifying =
    active === null || isRelayEnding
      ? probes.some(({ index }) => state.probes[index]!.isVerified)
      : judged.some(isAwaited);
  const avoided = pkg.nodes.filter((node) => isHeld(known.holds[node], now));
  return { ...NO_FACTS, failingOn, servedOn, isVerifying, failedOn, avoided };
}
