/**
 * What this node does with each package, level-triggered: the document and the lease say what should be, kernel and gate
 * what is.
 *
 *            allowed (N3)          addresses there, gate open
 *   halted ──────────────▶ starting ──────────────────────▶ running
 *     ▲                        ▲ │                              │ │
 *     │ neither address        │ └──────────┐ lease over (N6) ◀─┘ │ not placed here any more (N5)
 *     │ nor gate               └──allowed── suspended             ▼
 *     └───────────────────────────────────────────────────── halting
 *
 * Programs take their turns while it starts and halts (../program/).
 */
import type { Cause } from '../../cause.js';
import { compareVersions, showVersion, type Version } from '../../membership/document.js';
import type { Job } from '../../world.js';
import { journal, record } from '../account.js';
import { announce, withdraw } from '../announce/announce.js';
import { verifyPackage } from '../announce/verification.js';
import type { Context } from '../context.js';
import { addressesOf, floatingOf, type FloatingAddress } from '../floating-address.js';
import { allowed, hasLease, isPlacedHere, isSurrendering } from '../mandate.js';
import { nicFor } from '../net-nic.js';
import { areProgramsUp, haltsInOrder, holdsPrograms, mayAnswer } from '../program/turns.js';
import { hasGate, isOpenFor, mayPass } from './gate-order.js';
import { areThere, mayBeThere } from './placing.js';

export function startJobs({ cluster, jobs }: Context['world'], now: number): void {
  for (const { name } of cluster.packages) jobs[name] ??= { state: 'halted', epoch: null, since: now, held: true };
}

/** Is there one like that? Asked for every frame, too. */
export function hasJob({ jobs }: Context['world'], isSo: (job: Job) => boolean): boolean {
  for (const name in jobs) if (isSo(jobs[name]!)) return true;
  return false;
}

export function isServed({ state }: Job): boolean {
  return state === 'starting' || state === 'running';
}

/** Do addresses of it belong on this node? */
export function hasAddresses(job: Job): boolean {
  return isServed(job) || job.draining !== undefined;
}

/** What each job should do now. */
export function followMandate(context: Context): void {
  for (const [name, job] of Object.entries(context.world.jobs)) {
    const epoch = allowed(context, name);
    // S11: what was begun to be halted is halted first.
    if (epoch !== null && job.state !== 'halting') serve(context, name, job, epoch);
    else if (isServed(job)) {
      const waits = isPlacedHere(context, name) && !isSurrendering(context) && job.failure === undefined;
      if (!waits && mayDrain(context, name, job)) job.draining = mayAnswer(context, name) ? 'answering' : 'mute';
      for (const { net, prefix } of addressesOf(context.world.cluster, name))
        withdraw(context.state.announcer, net, prefix.address);
      become(context, name, waits ? 'suspended' : 'halting', causeOfEnd(context, name));
    } else if (job.state === 'suspended' && (isSurrendering(context) || !isPlacedHere(context, name) || job.failure)) {
      become(context, name, 'halting', causeOfEnd(context, name));
    } else if (job.draining !== undefined && !mayDrain(context, name, job)) delete job.draining;
  }
}

/** R3: addresses wait for their turn in a halt only while no other node can have them. */
function mayDrain(context: Context, name: string, { epoch }: Job): boolean {
  const placement = context.mandate.document?.placements[name];
  const isOurs = placement?.node === context.world.self.name && compareVersions(placement.epoch, epoch!) === 0;
  return isOurs && hasLease(context) && haltsInOrder(context, name);
}

/** It was allowed again while it was being halted. */
export function awaitsStart(context: Context): boolean {
  const { jobs } = context.world;
  return Object.keys(jobs).some((name) => jobs[name]!.state === 'halted' && allowed(context, name) !== null);
}

function serve(context: Context, name: string, job: Job, epoch: Version): void {
  const isNew = job.epoch === null || compareVersions(job.epoch, epoch) !== 0;
  if (isServed(job) && !isNew) return;
  const adopted = context.state.floating.adopting.includes(name);
  const cause = adopted ? 'adopted' : isNew ? 'placed' : 'lease-back';
  job.epoch = epoch;
  if (isServed(job))
    journal(context, {
      event: 'package',
      package: name,
      to: job.state,
      cause,
      evidence: { epoch: showVersion(epoch) },
    });
  else become(context, name, 'starting', cause);
}

function causeOfEnd(context: Context, name: string): Cause {
  if (isSurrendering(context)) return 'stop';
  if (context.world.jobs[name]?.failure) return 'program-failed';
  if (isPlacedHere(context, name)) return hasLease(context) ? 'not-allowed' : 'lease-over';
  const placement = context.mandate.document?.placements[name];
  return placement?.node === context.world.self.name ? 'halt' : 'placed-elsewhere';
}

/** What programs are told as their reason. For all else the coordinator's reason says more. */
const OWN_CAUSES: readonly Cause[] = ['stop', 'program-failed', 'lease-over', 'lease-back'];

function become(context: Context, name: string, state: Job['state'], cause: Cause): void {
  const { world, now } = context;
  const job = world.jobs[name];
  if (job === undefined) return;
  const epoch = job.epoch === null ? null : showVersion(job.epoch);
  const evidence = { epoch, leftMs: context.mandate.leaseEnd === null ? null : context.mandate.leaseEnd - now };
  journal(context, { event: 'package', package: name, from: job.state, to: state, cause, evidence });
  record(context, name, `${job.state} → ${state}`, cause, evidence);
  job.state = state;
  job.since = now;
  if (state === 'halted' && job.draining) delete job.draining;
  const course = context.state.programs[name];
  if (course !== undefined && state !== 'running' && state !== 'halted')
    course.cause = OWN_CAUSES.includes(cause) ? cause : null;
}

/** What kernel and gate say by now. */
export function followKernel(context: Context): void {
  const { world, state } = context;
  for (const [name, job] of Object.entries(world.jobs)) {
    // What is served comes back by itself, with its NIC if with nothing else.
    const hasAny = isServed(job) || isHeld(context, name);
    job.held = hasAny || holdsPrograms(context, name);
    if (job.held && !hasAny) job.isDark = true;
    else if (job.isDark) delete job.isDark;
    if (job.state === 'halting' && !job.held) become(context, name, 'halted', 'done');
    else if (job.state === 'starting' && isReady(context, name)) {
      const cause = state.floating.adopting.includes(name) ? 'adopted' : 'takeover';
      state.floating.adopting = state.floating.adopting.filter((x) => x !== name);
      become(context, name, 'running', cause);
      tell(context, name, cause);
      verifyPackage(context, name);
    } else if (isShutOut(context, job)) become(context, name, 'suspended', 'gate-shut');
  }
}

/**
 * There is a lease, but no write of the gate gets through in time, so it has closed by itself: the package runs in name only. As one
 * that does not start it is given to another node.
 */
export function isShutOut({ world, state, now, mandate }: Context, job: Job): boolean {
  const { known } = state.floating.gate;
  if (job.state !== 'running' || !hasGate(world.cluster) || known === null || known.leaseEnd === null) return false;
  const hasLonger = mandate.leaseEnd !== null && mandate.leaseEnd > now;
  return hasLonger && now - known.leaseEnd >= world.cluster.timing.nodeTimeoutMs / 2;
}

/** Rule N5: by what the kernel shows and the gate was told, not by what was meant. */
function isHeld(context: Context, name: string): boolean {
  const { world, state } = context;
  if (!state.ready || mayBeThere(context, addressesOf(world.cluster, name))) return true;
  return (
    hasGate(world.cluster) &&
    addressesOf(world.cluster, name).some(({ prefix }) => mayPass(state.floating.gate, prefix.address))
  );
}

function isReady(context: Context, name: string): boolean {
  const mine = addressesOf(context.world.cluster, name);
  return hasLease(context) && areProgramsUp(context, name) && areReady(context, name, mine);
}

/** Do these addresses of the package lie where they belong, with the gate open if its start is to open it by now? */
export function areReady(context: Context, name: string, addresses: readonly FloatingAddress[]): boolean {
  const { world, state, now } = context;
  if (!areThere(context, addresses)) return false;
  const opens = world.jobs[name]!.state === 'starting' && mayAnswer(context, name);
  if (!opens || !hasGate(world.cluster) || addresses.length === 0) return true;
  const texts = addresses.map(({ prefix }) => prefix.address);
  return isOpenFor(state.floating.gate, now, texts);
}

/** Announces all addresses of the package where they lie. */
function tell(context: Context, name: string, cause: Cause): void {
  const { world, state, now } = context;
  for (const { net, prefix } of addressesOf(world.cluster, name)) {
    const nic = nicFor(context, net);
    if (nic !== null) announce(state.announcer, now, { net, nic, address: prefix.address, cause });
    if (nic !== null && context.verdict(nic).health === 'down') world.jobs[name]!.isUntold = true;
  }
}

/** Announces the addresses that a new cluster file has given to running packages, each once it is there and the gate lets it speak. */
export function tellNewcomers(context: Context, newcomers: readonly string[]): void {
  const { world, state, now } = context;
  const waiting = newcomers.filter((address) => {
    const floating = floatingOf(world.cluster, address)!;
    // A package that starts anew announces all.
    if (world.jobs[floating.package]!.state !== 'running') return false;
    if (!areThere(context, [floating]) || (hasGate(world.cluster) && !isOpenFor(state.floating.gate, now, [address])))
      return true;
    announce(state.announcer, now, {
      net: floating.net,
      nic: nicFor(context, floating.net)!,
      address,
      cause: 'new-file',
    });
    return false;
  });
  if (waiting.length > 0) state.floating.newcomers = waiting;
  else delete state.floating.newcomers;
}

/** Announces again what nobody could hear, once its NICs are up: clients still send to the holder before. */
export function tellWhenUp(context: Context): void {
  const { cluster, jobs } = context.world;
  const isUp = (nic: string | null): boolean => nic === null || context.verdict(nic).health === 'up';
  for (const name in jobs) {
    const job = jobs[name]!;
    if (!job.isUntold || !addressesOf(cluster, name).every(({ net }) => isUp(nicFor(context, net)))) continue;
    delete job.isUntold;
    if (job.state === 'running') tell(context, name, 'takeover');
  }
}
