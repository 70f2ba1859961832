/**
 * Detects two conditions that make this node unsuitable for packages and that only the node itself can see. A node that
 * cannot write to disk cannot follow any order. A node that keeps losing its lease, because of slow messages or stalls,
 * serves only intermittently. Both conditions are reported in every heartbeat, as are the failing readiness tests.
 */
import { tolerantNodeTimeoutMs } from '../leases/lease-duration.js';
import type { HealthPort } from '../../health/membership-port.js';
import type { NodeHealthFlags, ReadinessTest, ReportedRefusal } from '../../wire/health-flags.js';
import type { Ms } from '../../input.js';
import type { NodeEnvironment } from '../../environment.js';
import { canArbiterVote } from '../arbiter/arbiter.js';
import { mayOwnGateStayOpenPastLease } from '../leases/maintenance.js';
import type { MembershipState, MembershipContext, MembershipContextWithoutActions } from '../state.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';

/** The number of lease losses that marks a node as slow. One may be due to an election, and two to a brief disturbance. */
const LEASE_LOSS_LIMIT = 3;
/**
 * The window in which lease losses are counted, in multiples of `nodeTimeout`. The node must keep its lease for the
 * same time to count as healthy again.
 */
const WINDOW_TIMEOUTS = 10;

function windowMs({ cluster }: NodeEnvironment): Ms {
  return WINDOW_TIMEOUTS * cluster.timing.nodeTimeoutMs;
}

/** Records that this node's lease has just expired. */
export function recordLeaseLoss({ env, state, now }: MembershipContextWithoutActions): void {
  const counted = losesLease(env, state) ? state.lapses : state.lapses.filter((at) => now - at < windowMs(env));
  state.lapses = [...counted, now].slice(-LEASE_LOSS_LIMIT);
}

/** Remembers the longest recent stall of this daemon that can have cost it a lease. */
export function recordStall({ env, state, now }: MembershipContextWithoutActions, forMs: Ms): void {
  if (forMs < env.cluster.timing.nodeTimeoutMs / 2) return;
  state.stall = { at: now, forMs: Math.max(Math.round(forMs), recentStallMs(env, state, now)) };
}

function recentStallMs(env: NodeEnvironment, { stall }: MembershipState, at: Ms): Ms {
  return stall !== undefined && at - stall.at < windowMs(env) ? stall.forMs : 0;
}

/** Returns whether this node keeps losing its lease. It counts as healthy again after a whole window without a loss. */
function losesLease(env: NodeEnvironment, { lapses, now }: MembershipState): boolean {
  return lapses.length === LEASE_LOSS_LIMIT && now - lapses.at(-1)! < windowMs(env);
}

/** Returns whether this node cannot write its durable record. A write that hangs counts as a failure. */
function cannotStore({ cluster }: NodeEnvironment, { hasLastWriteFailed, storing, now }: MembershipState): boolean {
  if (hasLastWriteFailed) return true;
  return storing.length > 0 && now - storing[0]!.at >= cluster.timing.nodeTimeoutMs / 2;
}

export function localHealthFlags(env: NodeEnvironment, state: MembershipState): NodeHealthFlags {
  const flags: NodeHealthFlags = { cannotStore: cannotStore(env, state), losesLease: losesLease(env, state) };
  if (mayOwnGateStayOpenPastLease(env, state)) flags.outlastsLease = true;
  if (state.restart !== undefined) flags.asksForTime = true;
  if (state.seeksRole) flags.seeksRole = true;
  if (state.election.role === 'coordinator' && state.election.needsDepartingVotes) flags.needsDepartingVotes = true;
  if (state.cannotNotify) flags.cannotNotify = true;
  if (state.failedTests) flags.failedTests = state.failedTests;
  if (state.strandedNets) flags.strandedNets = state.strandedNets;
  if (state.newcomer) flags.newcomerForS = Math.floor((state.now - state.newcomer.since) / 1000);
  if (state.missingRoutes) flags.missingRoutes = state.missingRoutes;
  if (state.refusals) flags.refusals = state.refusals;
  if (state.isolation?.degree) flags.isolation = state.isolation.degree;
  return flags;
}

/** These limits keep the report within one heartbeat. */
const REFUSALS_MAX = { perPackage: 4, total: 32 };

function collectRefusals({ cluster, jobs }: NodeEnvironment): ReportedRefusal[] {
  const refusals: ReportedRefusal[] = [];
  cluster.packages.forEach(({ name }, index) => {
    const refused = jobs[name]?.refused;
    if (refused) refusals.push(...refused.slice(0, REFUSALS_MAX.perPackage).map((it) => ({ package: index, ...it })));
  });
  return refusals.slice(0, REFUSALS_MAX.total);
}

export function collectFailedTests({ env, state }: MembershipContextWithoutActions, health: HealthPort): void {
  if (health.missingRoutes) state.missingRoutes = health.missingRoutes;
  else if (state.missingRoutes) delete state.missingRoutes;
  const refusals = collectRefusals(env);
  if (refusals.length > 0) state.refusals = refusals;
  else if (state.refusals) delete state.refusals;
  if (state.diskTest === undefined) return;
  const failed: ReadinessTest[] = [];
  if (state.diskTest.hasFailed) failed.push('disk');
  if (!canArbiterVote(state)) failed.push('arbiter');
  if (health.hasLostDefaultRoute(4)) failed.push('ipv4-route');
  if (health.hasLostDefaultRoute(6)) failed.push('ipv6-route');
  if (env.cluster.packages.some((pkg) => pkg.providerAddresses && env.jobs[pkg.name]?.failsProviderTest))
    failed.push('provider');
  if (env.cluster.packages.some(({ name }) => env.jobs[name]?.lacksIpv6)) failed.push('ipv6');
  if (failed.length > 0) state.failedTests = failed;
  else if (state.failedTests) delete state.failedTests;
}

/** Returns the failing readiness tests of this node and of the peers that are online. Nodes without any are left out. */
export function failedTestsByNode(env: NodeEnvironment, state: MembershipState): Record<string, ReadinessTest[]> {
  const found = state.failedTests ? { [env.self.name]: state.failedTests } : {};
  for (const [node, { health, healthFlags }] of Object.entries(state.peers))
    if (health === 'alive' && healthFlags.failedTests) found[node] = healthFlags.failedTests;
  return found;
}

export function updateSlowNodeAlarm(context: MembershipContext): void {
  const { env, state } = context;
  if (!losesLease(env, state)) return clearAlarm(context, 'node-slow');
  const forMs = recentStallMs(env, state, state.lapses.at(-1)!);
  const { timing } = env.cluster;
  const nodeTimeoutMs = tolerantNodeTimeoutMs(Math.max(timing.nodeTimeoutMs, forMs + timing.heartbeatMs));
  raiseAlarm(context, 'node-slow', 'node-slow', {
    times: LEASE_LOSS_LIMIT,
    windowMs: windowMs(env),
    renewalMs: state.grantTookMs,
    ...(forMs > 0 && { stall: { forMs, nodeTimeoutMs } }),
  });
}

/** Returns the times at which the health flags can change without any input. */
export function healthFlagDeadlines(env: NodeEnvironment, { lapses, storing }: MembershipState): Ms[] {
  const deadlines: Ms[] = [];
  if (lapses.length === LEASE_LOSS_LIMIT) deadlines.push(lapses.at(-1)! + windowMs(env));
  if (storing.length > 0) deadlines.push(storing[0]!.at + env.cluster.timing.nodeTimeoutMs / 2);
  return deadlines;
}
