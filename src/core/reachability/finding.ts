/** Combines the results of all nodes into one finding for each package. */
import type { NodeEnvironment } from '../environment.js';
import type { Ms } from '../input.js';
import type { ReachabilityEvidence } from '../status-details.js';
import { observersOf } from './active-placement.js';
import type { Probe, ProbedPackage } from './plan.js';
import { resultOnNode } from './reports.js';
import type { ActivePlacement, ProbeOutcome, ReachabilityContext } from './state.js';

/** A failure stands for this long while the package runs nowhere, which covers the move that should end it. */
const FAILURE_KEPT_MS: Ms = 10_000;
/** After a move, the former node needs up to this long to release the addresses and become an observer. */
const OBSERVER_WAIT_MS: Ms = 2000;

export type Finding = ReachabilityEvidence & { since: Ms };

export interface JudgedProbe extends ProbeOutcome {
  probe: Probe;
}

export const isUndecided = ({ result }: Pick<ProbeOutcome, 'result'>): boolean =>
  result === 'pending' || result === 'suspect';

/** Returns the outcome of each verified probe under the active placement, and updates the recorded failures. */
export function judgeProbes(context: ReachabilityContext, probed: ProbedPackage): JudgedProbe[] {
  const { state, now } = context;
  const { active, changedAt } = state.packages[probed.pkg.name]!;
  const judged: JudgedProbe[] = [];
  for (const probe of probed.probes) {
    const known = state.probes[probe.index]!;
    if (active === null && now - changedAt >= FAILURE_KEPT_MS) known.failure = null;
    if (active === null || !known.isVerified) continue;
    const outcome = outcomeOf(context, probed, probe, active);
    if (!isUndecided(outcome))
      known.failure = outcome.result === 'fails' || outcome.result === 'doubtful' ? outcome : null;
    judged.push({ ...outcome, probe });
  }
  return judged;
}

function outcomeOf(
  context: ReachabilityContext,
  probed: ProbedPackage,
  probe: Probe,
  active: ActivePlacement,
): ProbeOutcome {
  const known = context.state.probes[probe.index]!;
  const { node } = active;
  const silent: ProbeOutcome = { result: 'inconclusive', since: context.now, active: node, by: [] };
  const own = resultOnNode(context, known, node, active);
  if (probe.kind === 'ping')
    return own && probe.targets[node] ? { ...silent, result: own.result, since: own.since } : silent;
  const seen = observersOf(context, probed, node).flatMap((by) => {
    const result = resultOnNode(context, known, by, active);
    return result === null ? [] : { ...silent, result: result.result, since: result.since, by: [by] };
  });
  if (seen.length === 0 && known.failure !== null && context.now - active.since < OBSERVER_WAIT_MS)
    return { ...silent, result: 'pending' };
  // The loss of the last observer does not end an outage that was confirmed, but nobody can see its end any more.
  if (seen.length === 0)
    return known.failure?.active === node && context.state.packages[probed.pkg.name]!.facts.failedOn.includes(node)
      ? { ...known.failure, result: 'doubtful' }
      : silent;
  const open = seen.find(({ result }) => result === 'passes') ?? seen.find(({ result }) => result !== 'fails');
  if (open !== undefined) return open;
  if (own === null || own.result === 'inconclusive') return silent;
  const result = isUndecided(own) ? 'suspect' : own.result === 'fails' || seen.length > 1 ? 'fails' : 'doubtful';
  return { result, since: Math.max(...seen.map(({ since }) => since)), active: node, by: seen.flatMap(({ by }) => by) };
}

export function findingOf(
  { env, state, now }: ReachabilityContext,
  { pkg, probes }: ProbedPackage,
  judged: readonly JudgedProbe[],
): Finding {
  const failures: JudgedProbe[] = [];
  for (const probe of probes) {
    const { failure } = state.probes[probe.index]!;
    if (failure !== null) failures.push({ ...failure, probe });
  }
  const confirmed = failures.filter(({ result }) => result === 'fails');
  const passing = judged.filter(({ result }) => result === 'passes');
  const worst = confirmed[0] ?? failures[0];
  if (worst !== undefined) {
    const extent = isPartial(confirmed, passing) ? 'partial' : 'unreachable';
    return {
      state: confirmed.length === 0 ? 'doubtful' : extent,
      code: 'probed',
      probes: [evidenceOf(env, worst)],
      since: worst.since,
    };
  }
  const examples = ['check', 'ping'].flatMap((kind) => passing.find(({ probe }) => probe.kind === kind) ?? []);
  if (examples.length > 0)
    return { state: 'reachable', code: 'probed', probes: examples.map((it) => evidenceOf(env, it)), since: now };
  return unverified(whyUnverified(probes, state.packages[pkg.name]!.active, judged), now);
}

export const unverified = (code: Finding['code'], since: Ms): Finding => ({
  state: 'unverified',
  code,
  probes: [],
  since,
});

/** Returns whether only pings fail, and another virtual IP is reachable. */
function isPartial(failing: readonly JudgedProbe[], passing: readonly JudgedProbe[]): boolean {
  const addresses = new Set(failing.map(({ probe }) => (probe.kind === 'ping' ? probe.address : null)));
  return !addresses.has(null) && passing.some(({ probe }) => probe.kind === 'ping' && !addresses.has(probe.address));
}

function evidenceOf({ wording }: NodeEnvironment, { probe, active: node, by }: JudgedProbe): Finding['probes'][number] {
  return probe.kind === 'ping'
    ? { kind: 'ping', node, address: probe.address, target: probe.targets[node] }
    : { kind: 'check', node, check: wording.check(probe.shown), observers: by, repeatsLocalCheck: !!probe.control };
}

function whyUnverified(
  probes: readonly Probe[],
  active: ActivePlacement | null,
  judged: readonly JudgedProbe[],
): Finding['code'] {
  if (probes.length === 0) return 'no-probes';
  if (active === null) return 'not-served';
  if (judged.length === 0) return 'never-passed';
  return judged.some(isUndecided) ? 'in-progress' : 'inconclusive';
}
