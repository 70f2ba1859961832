/**
 * Runs the state machine of each package on this node. It is level-triggered: the cluster state and the lease give the
 * desired state, and the kernel and the gate give the actual one.
 *
 *            allowed (N3)          addresses there, gate open
 *   halted ──────────────▶ starting ──────────────────────▶ running
 *     ▲                        ▲ │                              │ │
 *     │ neither address        │ └──────────┐ lease over (N6) ◀─┘ │ not placed here any more (N5)
 *     │ nor gate               └──allowed── suspended             ▼
 *     └───────────────────────────────────────────────────── halting
 *
 * The package's programs run their steps while it is starting or halting (see ../program/).
 *
 * Before a package's very first start, `first-claim.ts` probes whether another host already uses its addresses. The
 * branches for relayed moves, and for adopting the addresses of a restarted daemon, play no part in a failover.
 */
import { isRoutedNet } from '../../configured/routed.js';
import type { Cause } from '../../reporting/cause.js';
import { compareVersions, formatStateVersion, type StateVersion } from '../../membership/replication/cluster-state.js';
import type { LocalPackageState } from '../../environment.js';
import { logEvent, recordDecision } from '../alarms.js';
import { startAnnouncementBurst, cancelAnnouncements } from '../announce/announce.js';
import { startAddressVerification } from '../announce/verification.js';
import type { TakeoverContext } from '../context.js';
import { floatingAddressesOfPackage, findFloatingAddress, type FloatingAddress } from './floating-address.js';
import {
  packageEpochIfAllowedToServe,
  hasValidLease,
  isPlacedHere,
  hasShutdownHandoverEnded,
} from './serving-permission.js';
import { activeNicForNet } from '../host/own-nets.js';
import {
  areProgramsUp,
  hasProgramsToStopInOrder,
  mayPackageHaveProgramsRunning,
  mayAnswerClients,
} from '../program/start-order.js';
import { mayAcceptThroughRelay } from '../relay/written-rules.js';
import { isFirstClaimPending } from './first-claim.js';
import { usesGate, isGateOpenFor, mayPassGate } from './gate-request.js';
import { areAddressesInPlace, kernelAddressLookup } from './placing.js';
import { exclusivePackages } from '../../membership/fencing/exclusive.js';

export function initializePackageJobs({ cluster, jobs }: TakeoverContext['env'], now: number): void {
  for (const { name } of cluster.packages) jobs[name] ??= { state: 'halted', epoch: null, since: now, held: true };
}

/**
 * Returns whether the local state of any package matches the predicate. It is called for every frame, so it must be
 * cheap.
 */
export function hasMatchingPackageJob(
  { jobs }: TakeoverContext['env'],
  matches: (job: LocalPackageState) => boolean,
): boolean {
  for (const name in jobs) if (matches(jobs[name]!)) return true;
  return false;
}

export function isJobServing({ state }: LocalPackageState): boolean {
  return state === 'starting' || state === 'running';
}

/** Returns whether a package in this local state needs its floating addresses on this node. */
export function jobNeedsAddresses(job: LocalPackageState): boolean {
  return isJobServing(job) || job.draining !== undefined || job.relay === 'outgoing';
}

/**
 * Starts, suspends or stops each package on this node, according to whether its placement and the lease allow the node
 * to serve it.
 */
export function startOrStopPackagesAsPermitted(context: TakeoverContext): void {
  for (const [name, job] of Object.entries(context.env.jobs)) {
    const epoch = packageEpochIfAllowedToServe(context, name);
    if (epoch !== null && isFirstClaimPending(context, name)) continue;
    // A package that has begun to stop must finish stopping before it starts again (invariant S11).
    if (epoch !== null && job.state !== 'halting') serve(context, name, job, epoch);
    else if (isJobServing(job)) {
      const waits = isPlacedHere(context, name) && !hasShutdownHandoverEnded(context) && job.failure === undefined;
      if (!waits && mayDrain(context, name, job)) job.draining = mayAnswerClients(context, name) ? 'answering' : 'mute';
      for (const { net, prefix } of floatingAddressesOfPackage(context.env.cluster, name))
        cancelAnnouncements(context.state.announcer, net, prefix.address);
      setJobState(context, name, waits ? 'suspended' : 'halting', causeOfEnd(context, name));
    } else if (
      job.state === 'suspended' &&
      (hasShutdownHandoverEnded(context) || !isPlacedHere(context, name) || job.failure)
    ) {
      setJobState(context, name, 'halting', causeOfEnd(context, name));
    } else if (job.draining !== undefined && !mayDrain(context, name, job)) delete job.draining;
  }
}

/**
 * Returns whether a stopping package may keep each address until its turn in the stop order. That is allowed only while
 * this node still has the lease and the placement, so that no other node can have the address (rule R3).
 */
function mayDrain(context: TakeoverContext, name: string, { epoch }: LocalPackageState): boolean {
  const placement = context.servingPermission.document?.placements[name];
  const isOurs = placement?.node === context.env.self.name && compareVersions(placement.epoch, epoch!) === 0;
  return isOurs && hasValidLease(context) && hasProgramsToStopInOrder(context, name);
}

/** Returns whether a package may be served although the evaluation has just left it stopped or suspended. */
export function hasPackageAwaitingStart(context: TakeoverContext): boolean {
  const { jobs } = context.env;
  return Object.keys(jobs).some(
    (name) =>
      (jobs[name]!.state === 'halted' || jobs[name]!.state === 'suspended') &&
      packageEpochIfAllowedToServe(context, name) !== null &&
      !isFirstClaimPending(context, name),
  );
}

function serve(context: TakeoverContext, name: string, job: LocalPackageState, epoch: StateVersion): void {
  const isNew = job.epoch === null || compareVersions(job.epoch, epoch) !== 0;
  if (isJobServing(job) && !isNew) return;
  const adopted = context.state.floating.adopting.includes(name);
  const cause = adopted ? 'adopted' : isNew ? 'placed' : 'lease-back';
  job.epoch = epoch;
  if (isJobServing(job))
    logEvent(context, {
      event: 'package',
      package: name,
      to: job.state,
      cause,
      evidence: { epoch: formatStateVersion(epoch) },
    });
  else setJobState(context, name, 'starting', cause);
}

function causeOfEnd(context: TakeoverContext, name: string): Cause {
  if (hasShutdownHandoverEnded(context)) return 'stop';
  if (context.env.jobs[name]?.failure) return 'program-failed';
  if (isPlacedHere(context, name)) return hasValidLease(context) ? 'not-allowed' : 'lease-over';
  const placement = context.servingPermission.document?.placements[name];
  return placement?.node === context.env.self.name ? 'halt' : 'placed-elsewhere';
}

/**
 * The reasons for a start or stop that arise on this node and are passed on to the package's programs. In any other
 * case they get the coordinator's reason, which is more informative.
 */
const OWN_CAUSES: readonly Cause[] = ['stop', 'program-failed', 'lease-over', 'lease-back'];

export function setJobState(
  context: TakeoverContext,
  name: string,
  state: LocalPackageState['state'],
  cause: Cause,
): void {
  const { env, now } = context;
  const job = env.jobs[name];
  if (job === undefined) return;
  const epoch = job.epoch === null ? null : formatStateVersion(job.epoch);
  const evidence = {
    epoch,
    leftMs: context.servingPermission.leaseEnd === null ? null : context.servingPermission.leaseEnd - now,
  };
  logEvent(context, { event: 'package', package: name, from: job.state, to: state, cause, evidence });
  recordDecision(context, name, `${job.state} → ${state}`, cause, evidence, state);
  job.state = state;
  if (job.servedByOther) delete job.servedByOther;
  job.since = now;
  if (state === 'halted' && job.draining) delete job.draining;
  if (state === 'halted' && exclusivePackages(env.cluster).has(name)) context.state.floating.hasUnreportedChange = true;
  const course = context.state.programs[name];
  if (course !== undefined && state !== 'running' && state !== 'halted')
    course.cause = OWN_CAUSES.includes(cause) ? cause : null;
}

/**
 * Updates each package's local state from the addresses that the kernel has and that the gate (baton's nftables rules)
 * allows.
 */
export function updatePackageStatesFromKernel(context: TakeoverContext): void {
  const { env, state } = context;
  const mayKernelHave = kernelAddressLookup(context);
  for (const [name, job] of Object.entries(env.jobs)) {
    // A package that is being served always counts as present on this node, because baton restores its missing
    // addresses, at the latest when their NIC returns.
    const hasAny = isJobServing(job) || isHeld(context, name, mayKernelHave);
    job.held = hasAny || mayPackageHaveProgramsRunning(context, name);
    if (job.held && !hasAny) job.isUnreachable = true;
    else if (job.isUnreachable) delete job.isUnreachable;
    if (job.state === 'halting' && !job.held) setJobState(context, name, 'halted', 'done');
    else if (job.state === 'starting' && isReady(context, name)) {
      const cause = state.floating.adopting.includes(name) ? 'adopted' : 'takeover';
      state.floating.adopting = state.floating.adopting.filter((x) => x !== name);
      setJobState(context, name, 'running', cause);
      announcePackage(context, name, cause);
      startAddressVerification(context, name);
    } else if (isBlockedByClosedGate(context, job)) setJobState(context, name, 'suspended', 'gate-shut');
  }
}

/**
 * Returns whether the node has a lease but the gate (baton's nftables rules) blocks the addresses anyway, because no
 * lease extension was written in time. The package then answers no client, and is given to another node like one that
 * fails to start.
 */
export function isBlockedByClosedGate(context: TakeoverContext, job: LocalPackageState): boolean {
  return job.state === 'running' && context.now >= gateBlocksPackagesAt(context) && hasValidLease(context);
}

/** Returns when the running packages count as blocked, unless a lease extension is written to the gate before then. */
export function gateBlocksPackagesAt({ env: { cluster }, state }: TakeoverContext): number {
  const closesAt = usesGate(cluster) ? state.floating.gate.known?.leaseEnd : null;
  return (closesAt ?? Infinity) + cluster.timing.nodeTimeoutMs / 2;
}

/**
 * Returns whether anything of the package may still be on this node. Rule N5 requires judging this from the kernel's
 * addresses and the nftables writes that were sent, rather than from what was intended.
 */
function isHeld(
  context: TakeoverContext,
  name: string,
  mayKernelHave: ReturnType<typeof kernelAddressLookup>,
): boolean {
  const { env, state } = context;
  if (state.ready && env.jobs[name]!.servedByOther === 'here') return false;
  if (!state.ready || mayKernelHave(floatingAddressesOfPackage(env.cluster, name))) return true;
  if (mayAcceptThroughRelay(state.floating.gate, name)) return true;
  return (
    usesGate(env.cluster) &&
    floatingAddressesOfPackage(env.cluster, name).some(({ id }) => mayPassGate(state.floating.gate, id))
  );
}

function isReady(context: TakeoverContext, name: string): boolean {
  const mine = floatingAddressesOfPackage(context.env.cluster, name);
  // Rule M3: the destination node of a relayed move does not hold or announce the addresses before the switch.
  if (context.env.jobs[name]!.relay !== undefined) return false;
  return hasValidLease(context) && areProgramsUp(context, name) && areAddressesReady(context, name, mine);
}

/**
 * Returns whether these addresses of the package are on their interfaces and, if the starting package should answer
 * clients by now, whether the gate (baton's nftables rules) lets them through.
 */
export function areAddressesReady(
  context: TakeoverContext,
  name: string,
  addresses: readonly FloatingAddress[],
): boolean {
  const { env, state, now } = context;
  if (!areAddressesInPlace(context, addresses)) return false;
  const opens = env.jobs[name]!.state === 'starting' && mayAnswerClients(context, name);
  if (!opens || !usesGate(env.cluster) || addresses.length === 0) return true;
  const texts = addresses.map(({ id }) => id);
  return isGateOpenFor(state.floating.gate, now, texts);
}

/** Announces all of the package's addresses on their active NICs. */
function announcePackage(context: TakeoverContext, name: string, cause: Cause): void {
  const { env, state, now } = context;
  for (const { net, prefix } of floatingAddressesOfPackage(env.cluster, name)) {
    if (isRoutedNet(env.cluster, net)) state.floating.hasUnreportedChange = true;
    const nic = activeNicForNet(context, net);
    if (nic !== null) startAnnouncementBurst(state.announcer, now, { net, nic, address: prefix.address, cause });
    if (nic !== null && context.verdict(nic).health === 'down') env.jobs[name]!.isUntold = true;
  }
}

/**
 * Announces the addresses that a new configuration has added to running packages, each once it is on its interface and
 * baton's nftables rules let it through.
 */
export function announceNewAddresses(context: TakeoverContext, addresses: readonly string[]): void {
  const { env, state, now } = context;
  const waiting = addresses.filter((address) => {
    const floating = findFloatingAddress(env.cluster, address)!;
    // Skip a package that is not running, because it announces all of its addresses when it starts.
    if (env.jobs[floating.package]!.state !== 'running') return false;
    if (
      !areAddressesInPlace(context, [floating]) ||
      (usesGate(env.cluster) && !isGateOpenFor(state.floating.gate, now, [address]))
    )
      return true;
    startAnnouncementBurst(state.announcer, now, {
      net: floating.net,
      nic: activeNicForNet(context, floating.net)!,
      address: floating.prefix.address,
      cause: 'new-file',
    });
    return false;
  });
  if (waiting.length > 0) state.floating.newcomers = waiting;
  else delete state.floating.newcomers;
}

/**
 * Repeats the announcements that were sent on a NIC that was down, once it is up, because clients still send to the
 * previous owner.
 */
export function reannounceWhenNicsUp(context: TakeoverContext): void {
  const { cluster, jobs } = context.env;
  const isUp = (nic: string | null): boolean => nic === null || context.verdict(nic).health === 'up';
  for (const name in jobs) {
    const job = jobs[name]!;
    if (
      !job.isUntold ||
      !floatingAddressesOfPackage(cluster, name).every(({ net }) => isUp(activeNicForNet(context, net)))
    )
      continue;
    delete job.isUntold;
    if (job.state === 'running') announcePackage(context, name, 'takeover');
  }
}
